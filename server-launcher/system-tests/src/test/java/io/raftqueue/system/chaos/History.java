package io.raftqueue.system.chaos;

import io.raftqueue.system.traffic.InterruptedTakes;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The combined history files of a run, with the checker's findings and the stats for the report. */
final class History {
    /** A take times out after 60 s, and its client waits longer than that. */
    private static final Duration TAKE_APPEND_WINDOW = Duration.ofSeconds(65);

    private final InterruptedTakes interrupted = new InterruptedTakes(TAKE_APPEND_WINDOW);
    /** Violations that the clients detected themselves. */
    private final List<String> violations = new ArrayList<>();

    private final Map<String, Long> stats = new TreeMap<>();
    private final List<Long> acknowledgedAt = new ArrayList<>();
    private long calls;
    private long acknowledged;
    private long taken;
    private long empty;
    private long unknownSends;
    private long unknownTakes;

    static History of(List<Path> files) throws IOException {
        var history = new History();
        for (Path file : files) {
            history.read(file);
        }
        return history;
    }

    private void read(Path file) throws IOException {
        Map<Long, Long> sends = new HashMap<>();
        Map<Long, Long> takes = new HashMap<>();
        try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.US_ASCII)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.endsWith(" .")) {
                    continue; // torn by a kill, so its call stays incomplete
                }
                String[] words = line.split(" ", -1);
                long key = Long.parseLong(words[1]);
                switch (words[0]) {
                    case "S" -> sends.put(key, Long.parseLong(words[2]));
                    case "T" -> takes.put(key, Long.parseLong(words[2]));
                    case "s" -> recordSend(key, sends.remove(key), words[2], Long.parseLong(words[3]));
                    case "t" -> recordTake(takes.remove(key), words[2], Long.parseLong(words[3]));
                    case "#" -> stats.merge(line.split(" ", 3)[2].replace(" .", ""), key, Long::sum);
                    case "!" -> violations.add(file.getFileName() + ": " + line);
                    default -> throw new IOException(file + " has a line '" + line + "'");
                }
            }
        }
        // Incomplete calls were in flight when the process was killed.
        sends.forEach((value, called) -> recordSend(value, called, "u", 0));
        takes.values().forEach(called -> recordTake(called, "c", 0));
    }

    private void recordSend(long value, long called, String outcome, long returned) {
        calls++;
        switch (outcome) {
            case "a" -> {
                acknowledged++;
                interrupted.recordSent(value, called, returned);
                acknowledgedAt.add(returned);
            }
            case "u" -> {
                unknownSends++;
                interrupted.recordMaybeSent(value, called);
            }
            default -> {} // if it is delivered anyway, the checker reports it as never sent
        }
    }

    private void recordTake(long called, String outcome, long returned) {
        calls++;
        switch (outcome) {
            case "e" -> {
                empty++;
                interrupted.recordEmpty(called, returned);
            }
            case "u", "c" -> {
                unknownTakes += outcome.equals("u") ? 1 : 0;
                interrupted.recordInterrupted(called);
            }
            case "x" -> {} // not applied
            case "n" -> interrupted.recordAbandoned(called, returned);
            default -> {
                taken++;
                long value = Long.parseLong(outcome.substring(1));
                interrupted.recordTaken(value, called, returned);
            }
        }
    }

    /**
     * Returns the violations. Each acknowledged message that was never delivered needs its own take that may have
     * removed it; a matching number of interrupted takes is not enough. That check applies only if the queue was
     * drained at the end.
     */
    List<String> violations(boolean drained) {
        List<String> all = new ArrayList<>(violations);
        all.addAll(drained ? interrupted.violations() : interrupted.violationsWithoutDrain());
        return all;
    }

    /** Returns the stats that the clients recorded. */
    Map<String, Long> stats() {
        return stats;
    }

    long acknowledged() {
        return acknowledged;
    }

    long taken() {
        return taken;
    }

    /**
     * Returns the number of takes whose process or connection died, so that any message they removed reached no one.
     */
    long interruptedTakes() {
        return interrupted.count() - unknownTakes;
    }

    /** Returns the number of takes that ended with "outcome unknown" or without a response. */
    long unknownTakes() {
        return unknownTakes;
    }

    long unknownSends() {
        return unknownSends;
    }

    long empty() {
        return empty;
    }

    /**
     * Returns the number of acknowledged messages never delivered. Each needs a take with an unknown outcome that may
     * have removed it.
     */
    long missing() {
        return interrupted.missing();
    }

    double successPercent() {
        return calls == 0 ? 0 : 100.0 * (acknowledged + taken + empty) / calls;
    }

    double missingPercent() {
        return percentOfTaken(missing());
    }

    double unknownTakesPercent() {
        return percentOfTaken(unknownTakes);
    }

    private double percentOfTaken(long count) {
        return taken == 0 ? 0 : 100.0 * count / taken;
    }

    long longestGapMillis() {
        return longestGapMillis(Long.MIN_VALUE, Long.MAX_VALUE);
    }

    /** Returns the longest time in this interval in which no send was acknowledged. */
    long longestGapMillis(long from, long to) {
        long[] times = acknowledgedAt.stream()
                .mapToLong(Long::longValue)
                .filter(at -> at >= from && at <= to)
                .sorted()
                .toArray();
        long longest = 0;
        for (int i = 1; i < times.length; i++) {
            longest = Math.max(longest, times[i] - times[i - 1]);
        }
        return TimeUnit.NANOSECONDS.toMillis(longest);
    }
}
