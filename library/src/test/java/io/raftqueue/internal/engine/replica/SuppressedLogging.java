package io.raftqueue.internal.engine.replica;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.slf4j.LoggerFactory;

/** Turns off the library's logging until closed, because simulated faults would flood the log. */
final class SuppressedLogging implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.raftqueue");
    private final Level before = logger.getLevel();

    SuppressedLogging() {
        logger.setLevel(Level.OFF);
    }

    @Override
    public void close() {
        logger.setLevel(before);
    }
}
