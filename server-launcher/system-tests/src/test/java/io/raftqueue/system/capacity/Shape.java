package io.raftqueue.system.capacity;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** A workload and its servers. Its text, such as {@code QUEUES=8000 KEYED=1}, can be parsed again. */
record Shape(Map<Dimension, Integer> values) {
    static Shape parse(String text) {
        var values = new HashMap<Dimension, Integer>();
        for (String assignment : text.strip().split("[\\s,]+", -1)) {
            Dimension dimension = Dimension.all()
                    .filter(each -> assignment.startsWith(each.name() + "="))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException("no such dimension: " + assignment));
            values.put(
                    dimension,
                    Integer.valueOf(assignment.substring(dimension.name().length() + 1)));
        }
        return new Shape(values);
    }

    int get(Dimension dimension) {
        return values.getOrDefault(dimension, dimension.fallback());
    }

    boolean has(Dimension dimension) {
        return get(dimension) > 0;
    }

    /** Returns a name that is padded to {@link Size#NAME_LENGTH}. */
    String name(String prefix, long number) {
        String name = prefix + number;
        return name + "_".repeat(Math.max(0, get(Size.NAME_LENGTH) - name.length()));
    }

    String workerName(long worker) {
        return name("worker", worker % get(Size.WORKER_NAMES));
    }

    @Override
    public String toString() {
        return Dimension.all()
                .filter(dimension -> get(dimension) != dimension.fallback())
                .map(dimension -> dimension.name() + "=" + get(dimension))
                .collect(Collectors.joining(" "));
    }
}
