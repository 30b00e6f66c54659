package io.raftqueue.internal.engine.replica;

import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.log.BackupOrigin;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.log.OutgoingBackup;
import io.raftqueue.internal.engine.log.SegmentedLog;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Writes the latest snapshot and its messages on the calling thread. While the node is serving traffic, it pauses after
 * each chunk for longer than the read took, to leave disk bandwidth for that traffic.
 */
final class ThrottledBackup {
    private static final int PAUSE_FACTOR = 2;
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Environment env;
    private final SegmentedLog log;
    private final ClusterWallClock wallClock;
    private final Clock clock;
    private final Supplier<RaftQueueException> closedException;

    /**
     * @param closedException supplies the exception to throw if the node closes during the backup
     */
    ThrottledBackup(
            Environment env, ClusterWallClock wallClock, Clock clock, Supplier<RaftQueueException> closedException) {
        this.env = env;
        this.log = env.log();
        this.wallClock = wallClock;
        this.clock = clock;
        this.closedException = closedException;
    }

    void write(OutputStream out) throws IOException, InterruptedException {
        BackupOrigin origin = new BackupOrigin(env.wallMillis().getAsLong(), wallClock.latest());
        try (OutgoingBackup backup = OutgoingBackup.begin(log, origin)) {
            if (backup == null) {
                throw new IllegalStateException("a node that applied something has a snapshot");
            }
            for (byte[] chunk = next(backup); chunk.length > 0; chunk = next(backup)) {
                out.write(chunk);
            }
            if (!backup.isIntact()) {
                throw new OverloadedException("the backup is incomplete: node "
                        + env.self().name()
                        + " could not retain its messages, because its disk is nearly full or it had to "
                        + "catch up with the others; retry, or try another node");
            }
            out.flush();
        } catch (MissingBodiesException missing) {
            throw new OverloadedException(
                    "the backup is incomplete: node " + env.self().name() + " is repairing its files ("
                            + missing.getMessage() + "); retry, or try another node");
        } catch (LogException closed) {
            RaftQueueException failure = closedException.get();
            failure.addSuppressed(closed);
            throw failure;
        }
    }

    private byte[] next(OutgoingBackup backup) throws InterruptedException {
        long logEnd = log.lastIndex();
        long startedAt = clock.nanoTime();
        byte[] chunk = backup.next();
        if (log.lastIndex() != logEnd) {
            long now = clock.nanoTime();
            clock.sleepUntil(now + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (now - startedAt)));
        }
        return chunk;
    }
}
