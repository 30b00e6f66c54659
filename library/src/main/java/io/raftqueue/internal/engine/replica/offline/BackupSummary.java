package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireWriter.ChunkSink;
import io.raftqueue.internal.engine.log.BackupOrigin;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What an operator is told about a valid backup.
 *
 * @param messages the messages of all queues, in any state. Null if counting them could exhaust the heap, or if a newer release wrote
 *     the state: neither is a reason to fail a backup
 * @param bytes its length
 */
public record BackupSummary(BackupOrigin origin, @Nullable Long messages, long bytes) {
    /** Verifies a backup without changing anything. */
    public static BackupSummary check(InputStream backup) throws IOException {
        var counter = new Counter(Runtime.getRuntime().maxMemory());
        return counter.summarize(BackupReader.check(backup, counter));
    }

    /** Like {@link BackupRestore#restore(InputStream, Path)}. */
    public static BackupSummary restore(InputStream backup, Path directory) throws IOException {
        var counter = new Counter(Runtime.getRuntime().maxMemory());
        return counter.summarize(BackupRestore.restore(backup, directory, counter));
    }

    /** Collects the encoded state, and counts its messages once the backup is verified. */
    static final class Counter implements ChunkSink {
        /** A decoded state takes up to this many times the heap of its encoding, with room for the garbage collector. */
        private static final int EXPANSION = 64;

        /** The heap that the command needs whether or not it counts. */
        private static final long RESERVED_BYTES = 16 << 20;

        private final long maxStateBytes;
        private @Nullable ByteArrayOutputStream state = new ByteArrayOutputStream();

        Counter(long heapBytes) {
            this.maxStateBytes = Math.min((heapBytes - RESERVED_BYTES) / EXPANSION, Integer.MAX_VALUE / 2);
        }

        @Override
        public void accept(byte[] bytes, int count) {
            if (state != null && state.size() + count <= maxStateBytes) {
                state.write(bytes, 0, count);
            } else {
                state = null;
            }
        }

        BackupSummary summarize(BackupReader.Content content) {
            return new BackupSummary(content.origin(), messages(), content.bytes());
        }

        private @Nullable Long messages() {
            if (state == null) {
                return null;
            }
            try {
                return QueueState.restore(state.toByteArray()).allStats().stream()
                        .mapToLong(ReplicatedQueueStats::totalMessages)
                        .sum();
            } catch (MalformedBytesException ofNewerRelease) {
                return null;
            }
        }
    }
}
