package io.raftqueue.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Halts the server at a {@link LinkageError} that no code has handled, so that its service manager starts it again. The JVM never
 * retries a failed link, so the node would neither serve nor exit. The usual cause is a jar that was overwritten in place.
 *
 * <p>Such an error either ends a thread, or is logged by a thread that survives every failure, as those of the library, JGroups and
 * Undertow do. Both are watched here, because the library must not halt the JVM of an application.
 *
 * <p>A graceful shutdown would need further classes. For the same reason, this class uses only loaded ones and those of the JDK.
 */
final class LinkageFailures extends TurboFilter implements Thread.UncaughtExceptionHandler {
    private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);

    /** A chain of causes may be circular. */
    private static final int MAX_CAUSES = 20;

    private LinkageFailures() {}

    /** Watches the rest of this process. */
    static void install() {
        var watcher = new LinkageFailures();
        Thread.setDefaultUncaughtExceptionHandler(watcher);
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logback) {
            watcher.start();
            logback.addTurboFilter(watcher);
        }
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        haltIfUnlinked(failure);
        System.err.print("Exception in thread \"" + thread.getName() + "\" "); // as the JVM does without a handler
        failure.printStackTrace(System.err);
    }

    /** Ignores the levels below warnings, at which libraries report that an optional class is absent. */
    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        if (level.isGreaterOrEqual(Level.WARN)) {
            haltIfUnlinked(failure);
            if (arguments != null
                    && arguments.length > 0
                    && arguments[arguments.length - 1] instanceof Throwable last) {
                haltIfUnlinked(last);
            }
        }
        return FilterReply.NEUTRAL;
    }

    /** Returns only if neither the failure nor one of its causes is a {@link LinkageError}. */
    static void haltIfUnlinked(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
            if (cause instanceof LinkageError error) {
                halt(error);
            }
        }
    }

    private static synchronized void halt(LinkageError error) {
        try {
            error.printStackTrace(System.err);
            System.err.println(
                    "the node cannot load its code (" + error + ") and exits, which loses no data: start it again."
                            + " If the jar was overwritten while it ran, replace it with \"install\" or \"mv\" next time");
            BufferedConsole.flushBeforeExit(LOG_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            Runtime.getRuntime().halt(CommandFailure.RUNTIME);
        }
    }
}
