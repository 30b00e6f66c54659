package io.raftqueue.simulation;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints each failure with its causes, and says where the test's log is. A quiet Maven build would only list the
 * message, after the last test of the module. JUnit loads this class as a service.
 */
public final class FailureNotice implements TestExecutionListener {
    /** Surefire redirects {@code System.err} to the log, but passes the stream of the process on to the console. */
    private static final PrintStream CONSOLE =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, Charset.defaultCharset());

    private static final Pattern RUNNER_FRAME = Pattern.compile("\\s+at (org\\.junit|org\\.apache\\.maven)\\..*");

    /** The unique IDs of the failures that were printed, because Surefire runs a failed test again. */
    private static final Set<String> PRINTED = ConcurrentHashMap.newKeySet();

    private boolean quiet;

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        quiet = plan.getConfigurationParameters().getBoolean("test.quiet").orElse(false);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        var segments = test.getUniqueIdObject().getSegments(); // the engine, the class, and what is nested in it
        if (result.getStatus() != TestExecutionResult.Status.FAILED
                || !quiet
                || segments.size() < 2
                || !PRINTED.add(test.getUniqueId())) {
            return;
        }
        String testClass = segments.get(1).getValue();
        CONSOLE.printf(
                "FAILED: %s %s%n%s%nIts log, if it wrote any: %s/%s-output.txt%n",
                testClass,
                test.getLegacyReportingName(),
                result.getThrowable().map(FailureNotice::stackTrace).orElse(""),
                System.getProperty("test.reports"),
                testClass);
    }

    private static String stackTrace(Throwable failure) {
        var text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return text.toString()
                .lines()
                .filter(RUNNER_FRAME.asMatchPredicate().negate())
                .collect(Collectors.joining(System.lineSeparator()));
    }
}
