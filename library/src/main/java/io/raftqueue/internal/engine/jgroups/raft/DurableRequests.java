package io.raftqueue.internal.engine.jgroups.raft;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jgroups.raft.Options;
import org.jgroups.raft.util.ArrayRingBuffer;
import org.jgroups.raft.util.RequestTable;
import org.jspecify.annotations.Nullable;

/**
 * Counts the replicas of a leader's uncommitted entries. The original counts the leader's copy from the start, although
 * it is not durable yet, and even if the leader has been removed.
 */
final class DurableRequests extends RequestTable<String> {

    private @Nullable Throwable failure;

    DurableRequests(long firstIndex) {
        requests = new ArrayRingBuffer<>(firstIndex);
    }

    @Override
    public void create(
            long index,
            String leader,
            @Nullable CompletableFuture<byte[]> caller,
            Supplier<Integer> majority,
            @Nullable Options options) {
        try {
            requests.set(index, new Entry<>(caller, options));
        } catch (RuntimeException | Error e) {
            failure = e;
        }
    }

    /** Throws the failure of {@link #create}. {@code RAFT} would append the entry anyway, and never commit it. */
    void checkCreated() {
        NodeRaft.rethrow(failure);
    }

    /** The last entry that a majority has, or 0. {@link #add} reports only whether the acknowledged one is such. */
    long lastOnMajority() {
        long index = requests.getHeadSequence();
        while (isCommitted(index)) {
            index++;
        }
        return index == requests.getHeadSequence() ? 0 : index - 1;
    }

    void removeUpTo(long index) {
        requests.dropHeadUntil(index + 1);
    }

    /** An entry has left the table by the time it is applied. Its caller is answered by the node's session. */
    @Override
    public @Nullable Entry<String> remove(long index) {
        return null;
    }

    /** Does not scan the table, because JMX calls it from another thread. */
    @Override
    public int size() {
        return requests.size();
    }
}
