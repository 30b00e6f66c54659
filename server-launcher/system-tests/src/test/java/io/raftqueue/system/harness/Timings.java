package io.raftqueue.system.harness;

import java.util.ArrayList;
import java.util.List;

/** The durations measured in the rounds of a test, in milliseconds. */
public final class Timings {
    private final List<Long> millis = new ArrayList<>();

    public void addSince(long startNanos) {
        add((System.nanoTime() - startNanos) / 1_000_000);
    }

    public void add(long milliseconds) {
        millis.add(milliseconds);
        millis.sort(null);
    }

    public long median() {
        return millis.get(millis.size() / 2);
    }

    public long max() {
        return millis.get(millis.size() - 1);
    }

    @Override
    public String toString() {
        return "min %d / median %d / max %d ms in %d rounds".formatted(millis.get(0), median(), max(), millis.size());
    }
}
