package io.raftqueue.system.capacity.probe;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import java.util.List;

/** Adds up what a server believes that it holds: its heap budget without the allowance for snapshots, and its bounded caches. */
final class HeapAccounts {
    private final Object capacity;
    private final Object reader;
    private final List<Object> caches;

    HeapAccounts(ServerParts parts) {
        capacity = parts.named("\\.HeapCapacity").get(0);
        reader = parts.named("\\.LogReader").get(0);
        caches = parts.named("\\.log\\.\\w+Cache");
    }

    long budgetBytes() throws ReflectiveOperationException {
        HeapBudget budget = HeapBudget.ofThisProcess();
        return budget.limits().budget() - budget.free() - snapshotAllowance();
    }

    long snapshotAllowance() throws ReflectiveOperationException {
        try {
            return (long) ServerParts.call(capacity, "snapshotAllowance");
        } catch (NoSuchMethodException olderServer) { // it adds a half to all of its state
            return ((HeapShare) ServerParts.read(capacity, "state")).used() / 3;
        }
    }

    long cacheBytes() throws ReflectiveOperationException {
        long bytes = (long) ServerParts.read(reader, "recentBytes");
        for (Object cache : caches) {
            boolean chunked = cache.getClass().getSimpleName().equals("BodyReadAheadCache");
            for (Object counted : chunked ? (List<?>) ServerParts.read(cache, "chunks") : List.of(cache)) {
                bytes += (long) ServerParts.read(counted, "bytes");
            }
        }
        return bytes;
    }
}
