package io.raftqueue.internal.replica;

import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.log.BackupOrigin;
import io.raftqueue.internal.log.LogException;
import io.raftqueue.internal.log.OutgoingBackup;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Writes the latest snapshot and its messages on the calling thread. While the node is serving traffic, it pauses after
 * each chunk for longer than the read took, to leave disk bandwidth for that traffic.
 */
final class BackupWriting {
    private static final int REST = 2;
    private static final long LONGEST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ReplicaCore core;
    private final Supplier<RaftQueueException> ended;

    /**
     * @param closedException supplies the exception to throw if the node closes during the backup
     */
    BackupWriting(ReplicaCore core, Supplier<RaftQueueException> ended) {
        this.core = core;
        this.ended = ended;
    }

    void write(OutputStream to) throws IOException, InterruptedException {
        BackupOrigin origin = new BackupOrigin(core.world.wallMillis().getAsLong(), core.wallClock.latest());
        try (OutgoingBackup backup = OutgoingBackup.begin(core.log, origin)) {
            if (backup == null) {
                throw new IllegalStateException("a node that applied something has a snapshot");
            }
            for (byte[] piece = next(backup); piece.length > 0; piece = next(backup)) {
                to.write(piece);
            }
            if (!backup.isWhole()) {
                throw new OverloadedException("the backup is incomplete: node "
                        + core.world.self().name()
                        + " could not retain its messages, because its disk is nearly full or it had to "
                        + "catch up with the others; retry, or try another node");
            }
            to.flush();
        } catch (LogException closed) {
            RaftQueueException why = ended.get();
            why.addSuppressed(closed);
            throw why;
        }
    }

    private byte[] next(OutgoingBackup backup) throws InterruptedException {
        long logEnd = core.log.lastIndex();
        long begun = System.nanoTime();
        byte[] piece = backup.next();
        if (core.log.lastIndex() != logEnd) {
            TimeUnit.NANOSECONDS.sleep(Math.min(LONGEST_REST_NANOS, REST * (System.nanoTime() - begun)));
        }
        return piece;
    }
}
