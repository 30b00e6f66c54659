package io.raftqueue.server.chaos;

import io.raftqueue.server.chaos.Cluster.NotRecoveredException;
import io.raftqueue.server.faults.Command;
import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Checks that members use few resources once the queues are empty and no clients are active, whatever happened before.
 * Uses the stats of Linux; on other systems the process stats from /proc are skipped.
 */
final class IdleMembers {
    /** Time within which each member must release the resources of consumed messages. */
    private static final Duration GIVEN_BACK = Duration.ofMinutes(2);

    /** The upper bound of each metric. Rates are per second. */
    private enum Figure {
        DIRECTORY_BYTES(128L << 20),
        FILES(20),
        DESCRIPTORS(128),
        THREADS(80),
        HEAP_BYTES(64L << 20),
        SENT_BYTES_PER_SECOND(20_000),
        WRITTEN_BYTES_PER_SECOND(20_000),
        ENTRIES(1),
        LINES(1);

        private final long most;

        Figure(long most) {
            this.most = most;
        }
    }

    private final Cluster cluster;
    private final NetworkLab lab;
    private final ChaosLog log;
    private final int idleSeconds;

    IdleMembers(Cluster cluster, NetworkLab lab, ChaosLog log, ChaosRun.Settings settings) {
        this.cluster = cluster;
        this.lab = lab;
        this.log = log;
        this.idleSeconds = settings.brief() ? 10 : 60;
    }

    /**
     * Measures repeatedly until the members are idle, because the last messages' resources are released with a delay.
     *
     * @throws NotRecoveredException listing every metric that stays above its bound
     */
    void check() throws IOException, InterruptedException {
        long began = System.nanoTime();
        List<String> tooMuch = tooMuch();
        while (!tooMuch.isEmpty() && System.nanoTime() - began < GIVEN_BACK.toNanos()) {
            log.say("  not idle yet: " + tooMuch);
            tooMuch = tooMuch();
        }
        if (!tooMuch.isEmpty()) {
            throw new NotRecoveredException("idle members use too many resources: " + tooMuch);
        }
    }

    private List<String> tooMuch() throws IOException, InterruptedException {
        Map<Place, Map<Figure, Long>> before = counters();
        TimeUnit.SECONDS.sleep(idleSeconds);
        Map<Place, Map<Figure, Long>> after = counters();
        List<String> tooMuch = new ArrayList<>();
        for (Place place : cluster.members()) {
            Map<Figure, Long> figures = held(place);
            after.get(place).forEach((figure, count) -> {
                long more = count - before.get(place).get(figure);
                figures.put(figure, figure.name().endsWith("_PER_SECOND") ? more / idleSeconds : more);
            });
            log.say("  idle: " + place + " " + figures);
            figures.forEach((figure, value) -> {
                if (value > figure.most) {
                    tooMuch.add(place + ": " + figure + " is " + value + ", limit " + figure.most);
                }
            });
        }
        return tooMuch;
    }

    private static long size(Path directory) throws IOException {
        long bytes = 0;
        for (Path file : files(directory)) {
            try {
                bytes += Files.size(file);
            } catch (NoSuchFileException justDeleted) {
                // A deleted file uses no space.
            }
        }
        return bytes;
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static Map<Figure, Long> held(Place place) throws IOException {
        Map<Figure, Long> figures = new LinkedHashMap<>();
        figures.put(Figure.DIRECTORY_BYTES, size(place.directory()));
        figures.put(Figure.FILES, (long) files(place.directory()).size());
        Path process = process(place);
        if (Files.exists(process)) {
            try (Stream<Path> open = Files.list(process.resolve("fd"))) {
                figures.put(Figure.DESCRIPTORS, open.count());
            }
            figures.put(Figure.THREADS, field(process.resolve("status"), "Threads:", 1));
        }
        figures.put(Figure.HEAP_BYTES, heap(place));
        return figures;
    }

    /** Returns the live heap size; the class histogram forces a garbage collection first. */
    private static long heap(Place place) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String histogram =
                Command.run(List.of(jcmd, Long.toString(place.process().pid()), "GC.class_histogram"));
        String total = histogram
                .lines()
                .filter(line -> line.startsWith("Total"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(total.strip().split(" +")[2]);
    }

    private Map<Place, Map<Figure, Long>> counters() throws IOException {
        Map<Place, Map<Figure, Long>> counters = new HashMap<>();
        for (Place place : cluster.members()) {
            Map<Figure, Long> figures = new LinkedHashMap<>();
            figures.put(Figure.ENTRIES, place.stats().path("last_log_index").asLong());
            figures.put(
                    Figure.LINES,
                    (long) place.process().out().size() + place.process().err().size());
            if (Files.exists(process(place))) {
                figures.put(
                        Figure.WRITTEN_BYTES_PER_SECOND, field(process(place).resolve("io"), "write_bytes:", 1));
            }
            if (lab.canCut()) {
                figures.put(Figure.SENT_BYTES_PER_SECOND, field(process(place).resolve("net/dev"), "eth0:", 9));
            }
            counters.put(place, figures);
        }
        return counters;
    }

    private static Path process(Place place) {
        return Path.of("/proc", Long.toString(place.process().pid()));
    }

    private static long field(Path file, String name, int at) throws IOException {
        for (String line : Files.readAllLines(file)) {
            String[] words = line.strip().split("\\s+");
            if (words[0].equals(name)) {
                return Long.parseLong(words[at]);
            }
        }
        throw new IOException(file + " has no line " + name);
    }
}
