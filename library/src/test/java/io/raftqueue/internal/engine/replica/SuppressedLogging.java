package io.raftqueue.internal.engine.replica;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.slf4j.LoggerFactory;

/** Turns off a logger until closed, because simulated faults would flood the log. */
public final class SuppressedLogging implements AutoCloseable {
    private final Logger logger;
    private final Level before;

    /** Turns off the library's logging. */
    SuppressedLogging() {
        this("io.raftqueue");
    }

    public SuppressedLogging(String name) {
        logger = (Logger) LoggerFactory.getLogger(name);
        before = logger.getLevel();
        logger.setLevel(Level.OFF);
    }

    @Override
    public void close() {
        logger.setLevel(before);
    }
}
