package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/** The log for {@code RaftHandle.log()}. Thread-safe, and read-only: {@code RAFT} would not notice a change made here. */
final class ReadOnlyLog extends StorageLog {
    private final SegmentedLog log;

    ReadOnlyLog(SegmentedLog log, LongSupplier commitIndex) {
        super(log, commitIndex);
        this.log = log;
    }

    @Override
    public boolean useFsync() {
        return log.options().fsync();
    }

    @Override
    public @Nullable ByteBuffer getSnapshot() {
        return log.readSnapshotState(EncodedState::toBuffer);
    }

    /** A copy, because the log keeps its newest entries in memory, and sends them from there. */
    @Override
    public @Nullable LogEntry get(long index) {
        Entry entry = index <= 0 ? null : log.entry(index);
        return entry == null
                ? null
                : new LogEntry(entry.term(), entry.payload().clone(), 0, entry.payload().length, entry.internal());
    }

    @Override
    public long sizeInBytes() {
        return log.sizeInBytes();
    }
}
