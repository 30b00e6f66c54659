package io.raftqueue.simulation;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Makes every failure final except a {@link SetupTimeoutException}. Surefire reruns all failed tests in the same JVM and
 * cannot filter by cause, so a test that lost a message could pass on its second run. This class records failures as a
 * listener, and refuses the rerun as an extension. JUnit loads both as services.
 */
public final class RerunPolicy implements TestExecutionListener, BeforeAllCallback {
    /** The first final failure of each test class, by the unique id of the class. */
    private static final Map<String, Throwable> FAILURES = new ConcurrentHashMap<>();

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            Throwable failure = result.getThrowable().orElseGet(AssertionError::new);
            if (!(failure instanceof SetupTimeoutException)) {
                FAILURES.putIfAbsent(classOf(test.getUniqueIdObject()), failure);
            }
        }
    }

    private static String classOf(UniqueId test) {
        return test.getSegments().size() > 2 ? classOf(test.removeLastSegment()) : test.toString();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        Throwable failure = FAILURES.get(context.getUniqueId());
        if (failure != null) {
            throw new AssertionError("not rerun, because the failure was not a setup timeout", failure);
        }
    }
}
