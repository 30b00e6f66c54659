package io.raftqueue.system.capacity;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.system.capacity.probe.Probe;
import java.util.Comparator;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The live heap of one server after a full collection, and its accounts at that time. */
record HeapSample(Map<String, Long> figures) {
    long outsideCaches() {
        return figures.get("live") - figures.get("caches");
    }

    long uncounted() {
        return outsideCaches() - figures.get("budget");
    }

    /** Sends are refused when the accounts, with their allowance for snapshots, reach half of the heap. */
    long heapToProvide() {
        return 2 * (figures.get("budget") + figures.get("allowance"));
    }

    /** Returns by how much the queues may still grow together. */
    long room(Shape shape) {
        long heap = shape.has(Setup.MAX_HEAP_MB) ? (long) shape.get(Setup.MAX_HEAP_MB) << 20 : figures.get("max");
        return new MemoryLimits(heap).stateWithReserve() - heapToProvide() / 2;
    }

    /** Describes the growth since an earlier sample, with the classes that have grown most. */
    String since(HeapSample earlier) {
        ToLongFunction<String> growth = name -> figures.get(name) - earlier.figures.getOrDefault(name, 0L);
        Stream<String> classes = figures.keySet().stream()
                .filter(name -> name.startsWith(Probe.CLASS))
                .sorted(Comparator.comparingLong(growth).reversed())
                .limit(8);
        return Stream.concat(Stream.of("live", "budget", "caches"), classes)
                .map(name -> "%s %+d".formatted(name.replaceFirst(".*[ .]", ""), growth.applyAsLong(name) >> 10))
                .collect(Collectors.joining(", ", "in KiB: ", ""));
    }
}
