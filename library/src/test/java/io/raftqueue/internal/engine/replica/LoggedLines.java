package io.raftqueue.internal.engine.replica;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Captures a logger's output, instead of printing it, until closed. */
public final class LoggedLines implements AutoCloseable {
    private final Logger logger;
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    public LoggedLines(Class<?> loggerClass) {
        this(loggerClass.getName());
    }

    /** Captures the logger with this name. */
    public LoggedLines(String name) {
        logger = (Logger) LoggerFactory.getLogger(name);
        lines.start();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(lines);
    }

    /** Returns the lines logged since the last call, each prefixed with its level. */
    public List<String> drain() {
        synchronized (lines) { // the appender uses the same lock, and other threads may be logging
            List<String> drained = peek();
            lines.list.clear();
            return drained;
        }
    }

    /** Like {@link #drain}, but keeps the lines. */
    public List<String> peek() {
        return events().stream()
                .map(line -> line.getLevel() + " " + line.getFormattedMessage())
                .toList();
    }

    /** Returns the messages that {@link #drain} has not returned yet, without their levels. */
    public List<String> messages() {
        return events().stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    /** Returns the exceptions of the lines that {@link #drain} has not returned yet. */
    public List<Throwable> causes() {
        return events().stream()
                .filter(line -> line.getThrowableProxy() != null)
                .map(line -> ((ThrowableProxy) line.getThrowableProxy()).getThrowable())
                .toList();
    }

    private List<ILoggingEvent> events() {
        synchronized (lines) {
            return List.copyOf(lines.list);
        }
    }

    @Override
    public void close() {
        logger.detachAppender(lines);
        logger.setAdditive(true);
        logger.setLevel(null);
    }
}
