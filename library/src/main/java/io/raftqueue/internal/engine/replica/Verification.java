package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.LogVerifier;
import io.raftqueue.internal.engine.log.SegmentedLog;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Verifies the log's files in the background, as the {@link VerificationSchedule} allows. Owned by the Raft thread. */
final class Verification {
    private static final long STEP_BYTES = 1 << 20;

    private final SegmentedLog log;
    private final Executor background;
    private final LongSupplier wallMillis;
    private @Nullable VerificationSchedule schedule;
    private @Nullable LogVerifier pass;
    private boolean stepped;
    private volatile boolean running;
    private volatile long stepBytes;
    private volatile long completedAtMillis;

    Verification(Environment env) {
        this.log = env.log();
        this.background = env.background();
        this.wallMillis = env.wallMillis();
    }

    void tick(long now) {
        if (running) {
            return;
        }
        VerificationSchedule due = schedule == null ? new VerificationSchedule(now) : schedule;
        schedule = due;
        if (stepped) {
            stepped = false;
            due.onStep(stepBytes, now);
            if (pass != null && pass.isComplete()) {
                pass = null;
                completedAtMillis = wallMillis.getAsLong();
                due.onPassComplete(now);
            }
        }
        if (due.isDue(now)) {
            step(pass == null ? log.newVerifier() : pass);
        }
    }

    /** Returns how long no tick is needed. */
    long sleepNanos(long now) {
        return stepped || schedule == null ? 0 : schedule.nanosUntilDue(now);
    }

    private void step(LogVerifier verifier) {
        pass = verifier;
        stepped = true;
        stepBytes = STEP_BYTES; // a step that runs out of memory is not repeated at once
        running = true;
        background.execute(() -> {
            try {
                stepBytes = verifier.verify(STEP_BYTES);
            } finally {
                running = false;
            }
        });
    }

    /** Returns when the last complete pass ended, in milliseconds since the epoch; 0 if none has since the start. Thread-safe. */
    long completedAtMillis() {
        return completedAtMillis;
    }
}
