package io.raftqueue.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns unused memory to the operating system. The JVM keeps what it allocated for startup, JIT compilation and peak
 * load, so an idle node would use 50% more than it needs. Confined to one thread.
 */
final class IdleMemoryTrimmer {
    private static final Logger LOG = LoggerFactory.getLogger(IdleMemoryTrimmer.class);

    /** Long enough for startup allocation and JIT compilation to settle. */
    private static final long INITIAL_DELAY_SECONDS = 3;

    private static final long INTERVAL_SECONDS = 15;

    /** A full collection of this heap takes about 20 ms. Larger heaps are left to G1's concurrent collection. */
    private static final long SMALL_HEAP = 64L << 20;

    private static final long LARGE_HEAP_SECONDS = 60;

    /** The GC count at the last check; -1 before the first. */
    private long collections = -1;

    void schedule(ScheduledExecutorService scheduler) {
        setIfUnset("G1PeriodicGCInterval", TimeUnit.SECONDS.toMillis(LARGE_HEAP_SECONDS));
        var unused =
                scheduler.scheduleWithFixedDelay(this::trim, INITIAL_DELAY_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    private static void setIfUnset(String flag, long value) {
        try {
            var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            if (jvm.getVMOption(flag).getOrigin() == VMOption.Origin.DEFAULT) {
                jvm.setVMOption(flag, Long.toString(value));
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("this JVM has no {}", flag, e);
        }
    }

    private void trim() {
        boolean small = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() < SMALL_HEAP;
        boolean idle = collections < 0 || collections == collections(); // otherwise the node is busy
        if (small && idle) {
            System.gc();
        }
        collections = collections();
        trimNativeHeap();
    }

    private static long collections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    /** The C library keeps memory that the JIT compilers have freed. Later updates of Java 17 can trim it. */
    private static void trimNativeHeap() {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "systemTrimNativeHeap",
                            new Object[0],
                            new String[0]);
        } catch (JMException e) {
            LOG.debug("this JVM cannot trim the native heap", e);
        }
    }
}
