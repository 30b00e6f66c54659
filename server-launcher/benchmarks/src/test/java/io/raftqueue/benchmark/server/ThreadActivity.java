package io.raftqueue.benchmark.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** What Linux has counted for each thread of a process up to one moment, including the JVM's own threads. */
final class ThreadActivity {
    private record Counters(long cpuNanos, long wakeUps) {}

    private static final Counters NEW_THREAD = new Counters(0, 0);

    private final Map<Path, Counters> threads = new HashMap<>();
    private final long readAtNanos = System.nanoTime();

    ThreadActivity(long pid) throws IOException {
        try (Stream<Path> tasks = Files.list(Path.of("/proc/" + pid + "/task"))) {
            for (Path task : tasks.toList()) {
                try {
                    threads.put(task, read(task));
                } catch (IOException e) {
                    if (Files.exists(task)) { // otherwise the thread has just ended
                        throw e;
                    }
                }
            }
        }
    }

    private static Counters read(Path task) throws IOException {
        String cpuNanos = Files.readString(task.resolve("schedstat")).split(" ")[0];
        String switches = Files.readAllLines(task.resolve("status")).stream()
                .filter(line -> line.startsWith("voluntary_ctxt_switches"))
                .findFirst()
                .orElseThrow();
        return new Counters(Long.parseLong(cpuNanos), Long.parseLong(switches.replaceAll("\\D", "")));
    }

    double percentOfCoreSince(ThreadActivity earlier) {
        return 100 * perSecondSince(earlier, Counters::cpuNanos) / 1e9;
    }

    double wakeUpsPerSecondSince(ThreadActivity earlier) {
        return perSecondSince(earlier, Counters::wakeUps);
    }

    private double perSecondSince(ThreadActivity earlier, ToLongFunction<Counters> counter) {
        long increase = threads.entrySet().stream()
                .mapToLong(thread -> counter.applyAsLong(thread.getValue())
                        - counter.applyAsLong(earlier.threads.getOrDefault(thread.getKey(), NEW_THREAD)))
                .sum();
        return increase * 1e9 / (readAtNanos - earlier.readAtNanos);
    }
}
