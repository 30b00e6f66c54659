package io.raftqueue.stock;

import io.raftqueue.internal.engine.replica.SuppressedLogging;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** Captures the errors that jgroups-raft prints instead of throwing. */
final class StderrCapture {
    private StderrCapture() {}

    /** Runs the work and returns what it printed to standard error. */
    static String run(Proof.Check work) throws Exception {
        PrintStream before = System.err;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try (var jgroups = new SuppressedLogging("org.jgroups");
                var stock = new SuppressedLogging("io.raftqueue.stock");
                var archUnit = new SuppressedLogging("com.tngtech")) {
            work.run();
        } finally {
            System.setErr(before);
        }
        return printed.toString(StandardCharsets.UTF_8);
    }
}
