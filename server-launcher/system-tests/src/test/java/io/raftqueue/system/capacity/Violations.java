package io.raftqueue.system.capacity;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionTimeoutException;

/** Collects what a run finds, so that one violation hides no other. Thread-safe. */
final class Violations {
    /** What the capacity test checks. */
    enum Invariant {
        /** The live heap grows by no more than the accounts. */
        HEAP,
        /** Snapshot, compaction, backup, restart and drain succeed, and every confirmed message arrives. */
        SURVIVAL,
        /** A small queue and tenant go on, and a refusal names the real cause. */
        NEIGHBORS,
        /** The directory and the backup follow the manual's formulas, and a drained node returns to its start. */
        DISK,
        /** With ten times the width, the work for each message at most doubles. */
        WORK
    }

    /** A part of a run. */
    interface Step {
        void run() throws Exception;
    }

    private static final long RETRY_MILLIS = 1_000;

    private final Map<String, String> firstBySubject = new LinkedHashMap<>();

    synchronized void add(Invariant invariant, String subject, Object detail) {
        firstBySubject.putIfAbsent(
                invariant + ", " + subject, String.valueOf(detail).replaceAll("\\s+", " "));
    }

    /** Runs a step, and records its failure as a violation. Returns whether it succeeded. */
    boolean check(Invariant invariant, String subject, Step step) {
        try {
            step.run();
            return true;
        } catch (Exception | AssertionError e) {
            e.printStackTrace();
            add(invariant, subject, e instanceof ConditionTimeoutException && e.getCause() != null ? e.getCause() : e);
            return false;
        }
    }

    /**
     * Like {@link #check}, for a state that a server reaches in the background. On a busy machine, one attempt can take longer
     * than the patience. So the patience starts at the first failure, and an attempt that succeeds late counts.
     */
    void eventually(Invariant invariant, String subject, Duration patience, Step assertion) {
        check(invariant, subject, () -> {
            Instant end = null;
            while (true) {
                try {
                    assertion.run();
                    return;
                } catch (AssertionError e) {
                    end = end == null ? Instant.now().plus(patience) : end;
                    if (!Instant.now().isBefore(end)) {
                        throw e;
                    }
                }
                Thread.sleep(RETRY_MILLIS);
            }
        });
    }

    synchronized List<String> list() {
        return firstBySubject.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .toList();
    }
}
