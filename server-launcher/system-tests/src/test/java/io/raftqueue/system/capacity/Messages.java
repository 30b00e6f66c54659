package io.raftqueue.system.capacity;

import io.raftqueue.SendOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Makes the messages of a workload. */
final class Messages {
    /** Up to this many tenants send batches of their own. More share each batch, or most would never get a turn. */
    static final int FEW_TENANTS = 100;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Outgoing(byte[] payload, SendOptions options, int type) {}

    private final Shape shape;
    private final List<MessageOption> options;
    private final List<SendOptions> headersByType = new ArrayList<>();
    private long serial;

    Messages(Shape shape) {
        this.shape = shape;
        options = Stream.of(MessageOption.values()).filter(shape::has).toList();
        SendOptions common = SendOptions.none();
        int count = Math.max(shape.get(Size.HEADERS), shape.has(Size.HEADER_BYTES) ? 1 : 0);
        for (int i = 0; i < count; i++) {
            common = common.header("h" + i, "v".repeat(shape.get(Size.HEADER_BYTES) / count));
        }

        for (int type = 0; type < Topology.types(shape); type++) {
            headersByType.add(
                    shape.has(Size.SUBSCRIBERS) ? common.header(Topology.TYPE, Integer.toString(type)) : common);
        }
    }

    /** Returns the size of the largest payload with its headers, key, name, group and tenant. */
    int bytesEach() {
        long names = Stream.<Dimension>of(MessageOption.KEYED, MessageOption.NAMED, Size.GROUPS, Size.TENANTS)
                .filter(shape::has)
                .count();
        return Math.max(Long.BYTES, shape.get(Size.MESSAGE_BYTES))
                + shape.get(Size.HEADER_BYTES)
                + 6 * shape.get(Size.HEADERS)
                + (int) names * shape.name("message", 1_000_000).length();
    }

    /** @param turn the number of batches that the target has had */
    Outgoing next(long turn) {
        long n = serial++;
        int type = (int) (n % headersByType.size());
        SendOptions result = headersByType.get(type);
        boolean mayVanish = false;
        for (MessageOption option : options) {
            if (n % shape.get(option) == 0) {
                result = option.addTo(result, shape.name("m", n));
                mayVanish |= option.mayVanish();
            }
        }
        if (shape.has(Size.GROUPS) && result.name() == null && result.priority() == 0 && result.delay() == null) {
            result = result.group(shape.name("g", n % shape.get(Size.GROUPS)));
        }
        int tenants = shape.get(Size.TENANTS);
        if (tenants > 0) {
            result = result.tenant(shape.name("t", (tenants <= FEW_TENANTS ? turn : n) % tenants));
        }
        return new Outgoing(Ledger.payload(n, mayVanish, shape.get(Size.MESSAGE_BYTES)), result, type);
    }
}
