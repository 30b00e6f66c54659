package io.raftqueue.system.capacity;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Draws the shape of a seed. Sizes are spread on a logarithmic scale, and several are near their limits. */
final class RandomShapes {
    private static final int LARGE_AT_ONCE = 3;
    private static final int PLAIN_COPIES = 300_000;

    /** A TLS connection costs about as much work as this many plain ones. */
    private static final int TLS_COST = 8;

    private final SplittableRandom random;
    private final Map<Dimension, Integer> values = new HashMap<>();
    private final Shape shape = new Shape(values);

    private RandomShapes(long seed) {
        random = new SplittableRandom(seed);
    }

    static Shape of(long seed, int nodes) {
        return new RandomShapes(seed).draw(nodes);
    }

    private Shape draw(int nodes) {
        values.put(Setup.NODES, nodes);
        values.put(Setup.HEAP_MB, oneIn(2) && nodes == 1 ? 256 : 128);
        values.put(Setup.G1, oneIn(3) ? 1 : 0);
        values.put(Setup.TLS, oneIn(5) ? 1 : 0);
        values.put(Setup.CROWD_FIRST, random.nextInt(2));
        values.put(Setup.STRICT_QUEUES, oneIn(4) ? 1 : 0);
        drawMessages();
        drawConnections();
        drawDrain();

        switch (random.nextInt(6)) {
            case 0, 1, 2 -> aimAtHeap();
            case 3 -> aimAtDisk();
            case 4 -> embedWithSmallHeap();
            default -> {}
        }
        boundWork();
        // The other widths pass too many bytes to encrypt them, and have too many queues for a small maxHeapBytes.
        Width width = shape.has(Setup.TLS) || shape.has(Setup.MAX_HEAP_MB) ? Width.WIDE_WORKERS : anyOf(Width.values());
        values.put(width, between(width.limit / 4, width.limit));
        // The healthy queue must remain smaller than those that it is compared with.
        values.put(Setup.HEALTHY_KEYS, between(1, 1 + 1_000 / shape.get(Size.QUEUES)));
        return shape;
    }

    private void drawMessages() {
        for (Size size : Size.values()) {
            if (oneIn(2)) {
                values.put(size, between(1, size.limit));
            }
        }
        for (int i = 0; i < LARGE_AT_ONCE; i++) {
            Size size = anyOf(Size.values());
            values.put(size, between(size.limit / 2, size.limit));
        }
        for (MessageOption option : MessageOption.values()) {
            values.put(option, oneIn(4) ? between(1, oneIn(2) ? 2 : 10_000) : 0);
        }
        for (WorkerBehavior behavior : WorkerBehavior.values()) {
            values.put(behavior, oneIn(3) ? between(1, 10) : 0);
        }
        values.put(Setup.CONSUMED, oneIn(2) ? 101 - between(1, 100) : between(1, 100) - 1);
    }

    private void drawConnections() {
        ConnectionKind large = oneIn(3) ? anyOf(ConnectionKind.values()) : null;
        for (ConnectionKind kind : ConnectionKind.values()) {
            int count = kind == large
                    ? between(kind.affordable() / 2, kind.affordable())
                    : oneIn(3) ? between(1, kind.affordable()) : 0;
            values.put(kind, shape.has(Setup.TLS) ? count / TLS_COST : count);
        }
    }

    private void drawDrain() {
        values.put(Setup.DEAD_LETTER_QUEUE, oneIn(3) ? between(1, 20) : 0);
        values.put(Setup.PURGED, oneIn(3) ? between(10, 100) : 0);
        values.put(Setup.UNEVEN_DRAIN, oneIn(2) ? between(50, 99) : 0);
    }

    private void embedWithSmallHeap() {
        if (shape.get(Setup.NODES) == 1) {
            values.putAll(Map.of(Setup.MAX_HEAP_MB, between(16, 48), Setup.TLS, 0));
            Stream.of(ConnectionKind.values()).forEach(values::remove); // the application has no SQS port
        }
    }

    /** Within the bound of work, only small tracked messages can fill what the ballast leaves. */
    private void aimAtHeap() {
        values.put(Setup.BALLAST, shape.get(Setup.HEAP_MB) == 128 ? between(66, 67) : 68);
        MessageOption tracked =
                anyOf(new MessageOption[] {MessageOption.KEYED, MessageOption.NAMED, MessageOption.DELAYED});
        if (!oneIn(4)) { // otherwise, plain messages arrive in a full heap
            values.put(tracked, 1);
        }
        Map.of(
                        Size.MESSAGE_BYTES,
                        200,
                        Size.HEADERS,
                        4,
                        Size.HEADER_BYTES,
                        100,
                        Size.BUSY_FACTOR,
                        2,
                        Setup.CONSUMED,
                        20,
                        Size.QUEUES,
                        9_000)
                .forEach((dimension, max) -> values.put(dimension, Math.min(max, shape.get(dimension))));
        values.put(Size.BATCH, Math.max(20, shape.get(Size.BATCH)));
    }

    /** Gives all shapes about the same processor time. An option costs as much as two plain messages, and a header a sixth. */
    private void boundWork() {
        double options = Stream.of(MessageOption.values())
                        .filter(shape::has)
                        .mapToDouble(option -> 1.0 / shape.get(option))
                        .sum()
                + Stream.of(Size.TENANTS, Size.GROUPS).filter(shape::has).count();
        int divisor = shape.get(Setup.NODES) == 1 ? 1 : 2;
        values.put(
                Setup.MAX_COPIES, (int) (PLAIN_COPIES / (1 + 2 * options + shape.get(Size.HEADERS) / 6.0) / divisor));
        values.put(Setup.MAX_CALLS, Setup.MAX_CALLS.fallback() / divisor);
        if (shape.has(Setup.TLS)) {
            values.put(Setup.MAX_MB, 20 / divisor); // without the optimizing compiler, encryption is slow
        }
    }

    private void aimAtDisk() {
        values.putAll(Map.of(Setup.DISK_MB, between(200, 300), Setup.TLS, 0, Setup.MAX_MB, 400, Size.BUSY_FACTOR, 0));
        values.put(Setup.REJECTED_IN_DRAIN, oneIn(2) ? between(10, 60) : 0);
        values.put(Size.MESSAGE_BYTES, between(16_000, Size.MESSAGE_BYTES.limit));
    }

    private int between(int min, int max) {
        return (int) (min * Math.pow((max + 1.0) / min, random.nextDouble()));
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private <T> T anyOf(T[] choices) {
        return choices[random.nextInt(choices.length)];
    }
}
