package io.raftqueue.simulation;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Makes every failure final except a {@link SetupTimeoutException}. Surefire reruns all failed tests in the same JVM and
 * cannot filter by cause, so a test that lost a message could pass on its second run. This class records failures as a
 * listener, and refuses the rerun as an extension. JUnit loads both as services.
 */
public final class RerunPolicy implements TestExecutionListener, BeforeAllCallback, BeforeEachCallback {
    /** The first final failure of each test or container, by its unique id. */
    private static final Map<String, Throwable> FAILURES = new ConcurrentHashMap<>();

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            Throwable failure = result.getThrowable().orElseGet(AssertionError::new);
            if (!(failure instanceof SetupTimeoutException)) {
                FAILURES.putIfAbsent(test.getUniqueId(), failure);
            }
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        refuseIfFailed(context.getUniqueId()::equals);
    }

    /** Refuses the test itself, because Surefire reports a refused class as a further failure. */
    @Override
    public void beforeEach(ExtensionContext context) {
        String id = context.getUniqueId();
        refuseIfFailed(failed -> failed.equals(id) || failed.startsWith(id + "/")); // or one of its dynamic tests
    }

    private static void refuseIfFailed(Predicate<String> matches) {
        FAILURES.forEach((id, failure) -> {
            if (matches.test(id)) {
                throw new AssertionError("not rerun, because the failure was not a setup timeout", failure);
            }
        });
    }
}
