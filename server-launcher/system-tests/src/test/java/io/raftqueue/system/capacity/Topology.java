package io.raftqueue.system.capacity;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The queues of a workload: plain ones, or topics with their subscribers. */
final class Topology {
    static final String PREFIX = "load-";
    static final String BUSY_QUEUE = PREFIX + "busy";
    static final String DEAD_LETTER_QUEUE = PREFIX + "dead";
    static final String TYPE = "type";

    /**
     * A queue or topic to which the workload sends.
     *
     * @param receivers for each type of message, the queues that store it
     */
    record Target(String name, List<List<String>> receivers) {}

    private final Shape shape;
    private final RaftQueueClient client;

    private Topology(Shape shape, RaftQueueClient client) {
        this.shape = shape;
        this.client = client;
    }

    static int targets(Shape shape) {
        return Math.max(1, shape.get(Size.QUEUES) / (shape.get(Size.SUBSCRIBERS) + 1));
    }

    /** Every type has a subscriber. */
    static int types(Shape shape) {
        return Math.max(1, Math.min(shape.get(Size.TYPES), shape.get(Size.SUBSCRIBERS)));
    }

    /**
     * Creates the queues, and returns the targets of which no part was refused.
     *
     * @param onFirst gets the first target before the others exist, because their filters alone may fill the heap
     */
    static List<Target> create(Shape shape, RaftQueueClient client, Refusals refusals, Consumer<Target> onFirst) {
        var topology = new Topology(shape, client);
        var created = new ConcurrentSkipListMap<Integer, Target>();

        if (shape.has(Setup.DEAD_LETTER_QUEUE)) {
            client.queue(DEAD_LETTER_QUEUE, PayloadCodec.bytes()).changeSettings(Map.of("lease", "1h"));
        }
        created.put(0, topology.createTarget(0));
        onFirst.accept(created.get(0));
        Parallel.forEach(IntStream.range(1, targets(shape)).boxed().toList(), n -> {
            try {
                created.put(n, topology.createTarget(n));
            } catch (RaftQueueException e) {
                refusals.judge(e);
            }
        });
        return List.copyOf(created.values());
    }

    private Target createTarget(int n) {
        String name = shape.name(PREFIX, n);
        if (!shape.has(Size.SUBSCRIBERS)) {
            configure(name, n);
            return new Target(name, List.of(List.of(name)));
        }
        List<List<String>> receivers = Stream.<List<String>>generate(ArrayList::new)
                .limit(types(shape))
                .toList();
        var subscriptions = new ArrayList<Subscription>();
        for (int s = 0; s < shape.get(Size.SUBSCRIBERS); s++) {
            String subscriber = shape.name(PREFIX + n + "-", s);
            configure(subscriber, n * shape.get(Size.SUBSCRIBERS) + s);
            receivers.get(s % receivers.size()).add(subscriber);
            subscriptions.add(subscription(subscriber, s % receivers.size()));
        }
        client.queue(name, PayloadCodec.bytes()).convertToTopic(subscriptions);
        return new Target(name, receivers);
    }

    private Subscription subscription(String subscriber, int type) {
        String[] unused = IntStream.range(1, shape.get(Size.FILTER_VALUES))
                .mapToObj(i -> "unused" + i)
                .toArray(String[]::new);
        Subscription all = Subscription.of(subscriber);
        return types(shape) == 1 && unused.length == 0 ? all : all.where(TYPE, Integer.toString(type), unused);
    }

    private void configure(String queue, int number) {
        client.queue(queue, PayloadCodec.bytes())
                .changeSettings(Map.of(
                        "lease",
                        "1h",
                        "maxBytes",
                        shape.has(Setup.STRICT_QUEUES) ? "100000000000" : "0",
                        "keepExpired",
                        Boolean.toString(shape.has(Setup.STRICT_QUEUES)),
                        "deadLetterQueue",
                        number < shape.get(Setup.DEAD_LETTER_QUEUE) ? DEAD_LETTER_QUEUE : "",
                        "keepOutcomes",
                        shape.has(WorkerBehavior.STORES_RESULTS) ? "1h" : "0"));
    }
}
