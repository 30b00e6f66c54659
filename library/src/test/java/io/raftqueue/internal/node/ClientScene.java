package io.raftqueue.internal.node;

import io.raftqueue.DeadLetters;
import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The queues on which one of the {@link ClientOperations} runs, and a client's handles for them, which record their calls. */
final class ClientScene {
    static final long DONE = 1;
    static final long DEAD = 2;
    static final long LEASED = 3;
    static final long READY = 4;
    static final long DELAYED = 5;
    static final long NEXT = 6;
    static final Duration LONG = Duration.ofHours(1);

    private static final AtomicInteger COUNT = new AtomicInteger();

    final String name;
    final Set<Method> called = ConcurrentHashMap.newKeySet();
    final RaftQueueClient client;
    final RaftQueue<String> queue;
    final DeadLetters<String> deadLetters;

    /** A topic to which the queue subscribes. */
    final RaftQueue<String> topic;

    /** The queue without the recording, because {@link io.raftqueue.Sends} accepts only the library's own handles. */
    final RaftQueue<String> target;

    /** The receipt of the leased message in the cluster that was filled last. */
    String receipt;

    ClientScene(RaftQueueClient connected) {
        this(connected, "q" + COUNT.incrementAndGet());
    }

    ClientScene(RaftQueueClient connected, String name) {
        this.name = name;
        client = recording(RaftQueueClient.class, connected);
        target = client.queue(name, PayloadCodec.string());
        queue = recording(RaftQueue.class, target);
        topic = recording(RaftQueue.class, client.queue(name + "-topic", PayloadCodec.string()));
        deadLetters = recording(DeadLetters.class, queue.deadLetters());
    }

    @SuppressWarnings("unchecked") // the proxy implements the interface of the handle
    <T> T recording(Class<? super T> type, T handle) {
        return (T) Proxies.of(type, (proxy, method, arguments) -> {
            called.add(method);
            return Proxies.forward(handle, method, arguments);
        });
    }

    RaftQueue<String> queueOn(RaftNode node) {
        return node.queue(name, PayloadCodec.string());
    }

    /** Creates the queues, with one message in each state. */
    void fill(RaftNode node) throws InterruptedException {
        RaftQueue<String> own = queueOn(node);
        own.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h", "retryDelay", "1m", "timeToLive", "2h"));
        own.send("done", SendOptions.none().key("key"));
        own.sendAll(List.of("dead", "leased"));
        own.lease().ack();
        own.lease().reject("invalid");
        receipt = own.lease().receipt();
        own.send("ready", SendOptions.none().name("name").tenant("tenant"));
        own.send("delayed", SendOptions.none().delay(LONG));
        node.queue(topic.name(), PayloadCodec.string()).addSubscription(Subscription.of(name));
    }

    /** Returns the state of each message by its payload, the settings, and the number of subscriptions. */
    Map<String, String> contents(RaftNode node) {
        Map<String, String> contents = new TreeMap<>(queueOn(node).settings());
        queueOn(node)
                .inspect(EnumSet.allOf(MessageState.class), 0, 100)
                .forEach(status -> contents.merge(
                        status.message().payload(), status.state().name(), String::concat));
        contents.put(
                "subscriptions",
                String.valueOf(node.queue(topic.name(), PayloadCodec.string())
                        .subscriptions()
                        .size()));
        return contents;
    }

    /** Describes how the {@link #contents} have changed: {@code -key} for a removed entry, {@code key=value} for the others. */
    String changesSince(Map<String, String> before, RaftNode node) {
        Map<String, String> after = contents(node);
        return Stream.concat(
                        before.keySet().stream()
                                .filter(key -> !after.containsKey(key))
                                .map(key -> "-" + key),
                        after.entrySet().stream()
                                .filter(entry -> !before.entrySet().contains(entry))
                                .map(Object::toString))
                .collect(Collectors.joining(" "));
    }
}
