package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoppedLog;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.membership.StoredConfiguration;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.LogReplay;
import io.raftqueue.internal.engine.replica.StateLoader;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a stopped replica would have if it continued alone: all log entries are applied, including those not
 * known to be committed. Read-only, and needs no more memory than the replica itself. Not thread-safe.
 */
public final class StoppedReplica implements AutoCloseable {
    private static final int MAX_READ_BYTES = 8 << 20;

    private final StoppedLog stopped;
    private final SegmentedLog log;
    private QueueState state = new QueueState();
    private @Nullable String damage;

    private StoppedReplica(StoppedLog stopped) {
        this.stopped = stopped;
        this.log = stopped.log();
    }

    /**
     * Reads the directory.
     *
     * @param salvage whether to read what remains of a damaged directory, see {@link #damage}
     * @throws IllegalStateException with the cause and the remedy
     */
    public static StoppedReplica open(Path directory, boolean salvage) {
        StoppedReplica replica = null;
        boolean opened = false;
        try {
            replica = new StoppedReplica(StoppedLog.open(directory, CommandCodec::locate, salvage));
            replica.apply(salvage);
            opened = true;
            return replica;
        } catch (LogException e) {
            throw new IllegalStateException(e.getMessage(), e);
        } finally {
            if (replica != null && !opened) {
                replica.close();
            }
        }
    }

    private void apply(boolean salvage) {
        StoredSnapshot snapshot = log.snapshot();
        if (snapshot != null) {
            state = StateLoader.load(snapshot);
        }
        LogReplay replay = new LogReplay(log, state);
        try {
            while (state.appliedIndex() < log.lastIndex()) {
                for (Entry entry : log.entries(state.appliedIndex() + 1, log.lastIndex(), MAX_READ_BYTES)) {
                    replay.apply(entry);
                }
            }
        } catch (LogException e) {
            if (!salvage) {
                throw e;
            }
            damage = e.getMessage();
        }
    }

    /** Returns a description of what cannot be read, or null if no damage is known. */
    public @Nullable String damage() {
        return damage == null ? stopped.corruption() : damage;
    }

    /** This and the next three methods read the {@link QueueState}, on which the callers must not depend. */
    public List<ReplicatedQueueStats> allStats() {
        return state.allStats();
    }

    public @Nullable ReplicatedQueueStats stats(String queue) {
        return state.stats(queue);
    }

    public List<StoredMessage> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        return state.messages(queue, states, fromId, limit);
    }

    public boolean hasOwnTimeToLive(String queue, long id) {
        return state.hasOwnTimeToLive(queue, id);
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /** The term of the last entry. */
    public long lastTerm() {
        return Math.max(0, log.termAt(log.lastIndex()));
    }

    StoppedLog stopped() {
        return stopped;
    }

    @Nullable
    Configuration members() {
        return StoredConfiguration.newest(log);
    }

    /** Returns the current cluster wall clock, as far as this directory knows it. */
    public long clusterWallMillis(long wallMillis) {
        ClockCheckpoint clockRecord = log.clock();
        return clockRecord == null ? state.time() : Math.max(state.time(), wallMillis - clockRecord.wallAhead());
    }

    /** The body, or null if it cannot be read. */
    public @Nullable MessageBody body(long bodyQueue, long body) {
        try {
            byte[] stored = log.body(bodyQueue, body);
            return stored == null ? null : MessageCodec.decode(stored);
        } catch (LogException e) {
            damage = e.getMessage();
            return null;
        }
    }

    @Override
    public void close() {
        stopped.close();
    }
}
