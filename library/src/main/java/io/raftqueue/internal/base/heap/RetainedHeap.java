package io.raftqueue.internal.base.heap;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;

/** Measures how much of this JVM's heap the latest garbage collection left in use, whoever uses it. Thread-safe. */
final class RetainedHeap {
    /** Loaded lazily, because the management classes slow down the start of a command. */
    private static final class Pools {
        static final List<MemoryPoolMXBean> ALL = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .toList();

        /** Eden and survivor spaces have no threshold. */
        static final boolean HAS_EDEN = ALL.stream().anyMatch(pool -> !pool.isUsageThresholdSupported());
    }

    private RetainedHeap() {}

    static long bytes() {
        long bytes = 0;
        for (MemoryPoolMXBean pool : Pools.ALL) {
            // Young collections fill the old generation, but do not update its usage after collections.
            boolean old = Pools.HAS_EDEN && pool.isUsageThresholdSupported();
            MemoryUsage usage = old ? pool.getUsage() : pool.getCollectionUsage();
            bytes += usage == null ? 0 : usage.getUsed();
        }
        return bytes;
    }
}
