package io.raftqueue.internal.base.heap;

import java.lang.management.ManagementFactory;

/** Measures this JVM's heap at this moment, whoever uses it. Thread-safe. */
public final class JvmHeap {
    private JvmHeap() {}

    public static long max() {
        return Runtime.getRuntime().maxMemory();
    }

    /** Returns the bytes in use, including garbage. */
    public static long used() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    /**
     * Returns the bytes in use after a full collection, which may pause the whole JVM. Allocates nothing. The result is
     * an upper bound: the JVM skips the collection if it was told to, and JDK 17 also while another thread loads a class.
     */
    public static long live() {
        System.gc();
        return used();
    }

    /** Whether the JVM was told to end when its heap is full, so that no {@link OutOfMemoryError} can be caught. */
    public static boolean endsWhenFull() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .anyMatch(flag -> flag.matches("-XX:\\+(Exit|Crash)OnOutOfMemoryError"));
    }
}
