package io.raftqueue.stock;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.slf4j.LoggerFactory;

/** Captures the errors that jgroups-raft prints instead of throwing. */
final class StderrCapture {
    private StderrCapture() {}

    private static Logger logger(String name) {
        return (Logger) LoggerFactory.getLogger(name);
    }

    /** Runs the work and returns what it printed to standard error. */
    static String run(Proof.Check work) throws Exception {
        Logger[] loggers = {logger("org.jgroups"), logger("io.raftqueue.stock"), logger("com.tngtech")};
        for (Logger logger : loggers) {
            logger.setLevel(Level.OFF);
        }
        PrintStream before = System.err;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try {
            work.run();
        } finally {
            System.setErr(before);
            for (Logger logger : loggers) {
                logger.setLevel(null); // inherits the parent's level
            }
        }
        return printed.toString(StandardCharsets.UTF_8);
    }
}
