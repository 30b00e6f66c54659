package io.raftqueue.system.capacity.probe;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;
import javax.management.JMException;
import javax.management.ObjectName;

/** What the JVM and Linux have counted for this process. */
final class JvmCounters {
    private static final int LISTED_CLASSES = 300;

    private JvmCounters() {}

    /** Collects the garbage. Returns the bytes of all live objects as "live", and those of the largest classes. */
    static Map<String, Long> liveHeap() throws JMException {
        var histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {null},
                        new String[] {String[].class.getName()});
        var bytes = new HashMap<String, Long>();
        histogram
                .lines()
                .skip(2)
                .limit(LISTED_CLASSES)
                .map(line -> line.strip().split(" +", -1))
                .forEach(columns -> bytes.put(Probe.CLASS + columns[3], Long.parseLong(columns[2])));
        bytes.put(
                "live",
                Long.parseLong(histogram.substring(histogram.lastIndexOf(' ')).strip()));
        return bytes;
    }

    /** Counts the reads from files, cached or not, and from sockets. */
    static long bytesRead() throws IOException {
        return Long.parseLong(
                Files.readAllLines(Path.of("/proc/self/io")).get(0).substring("rchar: ".length()));
    }

    /** Counts the allocations of all running threads but the probe's. */
    static long bytesAllocated() {
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        return LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                        .sum()
                - threads.getCurrentThreadAllocatedBytes();
    }
}
