package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.model.command.Subscriptions.subscriber;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishers that repeat their keyed batches on any member, subscribers that come and go, one that is often full, and one
 * that is stalled until the end. It derives from the committed log what each queue must deliver, and in which order.
 */
final class TopicWorkers extends CommandWorkers implements CommittedHistory.CommandListener {
    private static final String TOPIC = "events";
    private static final String SMALL = "events-small";
    private static final String STALLED = "events-stalled";
    private static final List<String> QUEUES = List.of(TOPIC, "events-a", "events-b", SMALL, STALLED);
    private static final long SMALL_CAPACITY = 6;

    /** What the schedules must reach to prove anything. */
    enum Event {
        SHARED,
        REPEATED,
        REFUSED,
        DROPPED,
        UNSUBSCRIBED
    }

    private final List<Command> published = new ArrayList<>();
    private final Map<String, Subscriber> subscribers = new TreeMap<>();
    private final Map<String, ArrayDeque<MessageBody>> expected = new TreeMap<>();

    /** The cluster time at which each key was stored. */
    private final Map<String, Long> keys = new HashMap<>();

    /** A member that lags is the most likely to miss this one. */
    private @Nullable Command lastStored;

    private boolean limited;
    private long nextValue = 1;

    TopicWorkers(SimulatedNodes nodes) {
        super(nodes);
        QUEUES.forEach(queue -> expected.put(queue, new ArrayDeque<>()));
        nodes.committed.listeners.add(this);
    }

    @Override
    public boolean owns(String queue) {
        return QUEUES.contains(queue);
    }

    @Override
    public void call(SimulatedMember at) {
        if (at.core.state().stats(STALLED) == null) {
            submit(at, new Command.Configure(SMALL, SMALL_CAPACITY, 0));
            submit(at, subscribe(subscriber(STALLED, false, "kind=0"), subscriber(SMALL, false)));
        }
        for (int i = 0; i < 3; i++) {
            act(at, nodes.random.nextInt(100), QUEUES.get(1 + nodes.random.nextInt(3)));
        }
        checkBodies(at);
    }

    private static Command subscribe(Subscriber... all) {
        return new Subscribe(TOPIC, List.of(all), true, 1);
    }

    private void act(SimulatedMember at, int roll, String queue) {
        if (roll < 35) {
            published.add(batch());
            submit(at, published.get(published.size() - 1));
        } else if (roll < 45 && !published.isEmpty()) {
            repeat(at, published.get(nodes.random.nextInt(published.size())));
        } else if (roll < 50 && lastStored != null) {
            repeat(at, lastStored);
        } else if (roll < 60) {
            String filter = nodes.random.nextBoolean() ? "kind=*" : "kind=1,2";
            submit(at, subscribe(subscriber(queue, nodes.random.nextBoolean(), filter)));
        } else if (roll < 65) {
            submit(at, new Unsubscribe(TOPIC, queue));
        } else {
            submit(at, new Command.Take(queue, 1 + nodes.random.nextInt(8)));
        }
    }

    private void repeat(SimulatedMember at, Command send) {
        Long storedAt = keys.get(send.body(0).key());
        if (storedAt != null && nodes.committed.time() - storedAt < Setting.DEDUPLICATION_WINDOW.initial() / 2) {
            submitRetry(at, send);
        } else {
            submit(at, send);
        }
    }

    private Command batch() {
        List<SendingCommand.OutgoingMessage> messages = new ArrayList<>();
        for (int left = 1 + nodes.random.nextInt(4); left > 0; left--) {
            long value = nextValue++;
            byte[] payload = ByteBuffer.allocate(8 + nodes.random.nextInt(400))
                    .putLong(value)
                    .array();
            var body = new MessageBody(
                    payload, "", Map.of("kind", "" + nodes.random.nextInt(4)), nodes.newMarker(), "k" + value);
            messages.add(new SendingCommand.OutgoingMessage(body, -1, -1));
        }
        return new SendingCommand.SendEach(TOPIC, messages);
    }

    @Override
    public void applied(long time, Command command, Result result) {
        if (!owns(command.queue())) {
            return;
        }
        if (command instanceof Subscribe subscribe) {
            subscribe.subscribers().forEach(each -> subscribers.put(each.queue(), each));
        } else if (command instanceof Unsubscribe unsubscribe) {
            note(Event.UNSUBSCRIBED, subscribers.remove(unsubscribe.subscriber()) != null);
        } else if (command instanceof Command.Configure) {
            limited = true;
        } else if (command instanceof SendingCommand.SendEach send) {
            onPublished(time, send, result);
        }
        for (Result.Taken run : result.takes()) {
            for (int i = 0; i < run.count(); i++) {
                MessageBody taken = nodes.committed.invariants.body(run.bodyQueue(), run.firstBody() + i);
                MessageBody next = expected.get(command.queue()).poll();
                if (!Objects.equals(taken, next)) {
                    nodes.reportViolation("topic: " + command.queue() + " delivers " + taken + " instead of " + next);
                }
            }
        }
    }

    private void onPublished(long time, SendingCommand.SendEach send, Result result) {
        List<MessageBody> bodies = send.sendings().stream()
                .map(SendingCommand.OutgoingMessage::message)
                .toList();
        Long storedAt = keys.get(bodies.get(0).key());
        if (note(Event.REPEATED, storedAt != null && time < storedAt + Setting.DEDUPLICATION_WINDOW.initial())) {
            return;
        }
        Map<String, List<MessageBody>> copies = new TreeMap<>(subscribers.isEmpty() ? Map.of(TOPIC, bodies) : Map.of());
        subscribers.forEach((queue, each) -> copies.put(
                queue,
                bodies.stream()
                        .filter(body -> each.filter().matches(body.headers()))
                        .toList()));
        int added = copies.getOrDefault(SMALL, List.of()).size();
        boolean full = limited && added > 0 && expected.get(SMALL).size() + added > SMALL_CAPACITY;
        if (note(Event.DROPPED, full && subscribers.get(SMALL).dropWhenFull())) {
            copies.remove(SMALL);
        }
        boolean refused = note(Event.REFUSED, full && copies.containsKey(SMALL));
        if (refused != (result instanceof Result.Refused)) {
            nodes.reportViolation(
                    "topic: " + result + " with " + expected.get(SMALL).size() + " in " + SMALL);
        } else if (!refused) {
            note(Event.SHARED, copies.size() > 2);
            keys.put(bodies.get(0).key(), time);
            lastStored = send;
            copies.forEach((queue, own) -> expected.get(queue).addAll(own));
        }
    }

    private void checkBodies(SimulatedMember at) {
        QUEUES.forEach(queue -> checkBodies(at, queue, EnumSet.of(StoredState.READY)));
    }

    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        activeMembers.forEach(this::checkBodies);
        List<ReplicatedQueueStats> waiting = leader.core.state().allStats().stream()
                .filter(queue -> owns(queue.name()) && queue.depth() > 0)
                .toList();
        waiting.forEach(queue -> submit(leader, new Command.Take(queue.name(), 1_000)));
        return waiting.isEmpty();
    }

    /** The queues, their subscriptions, and the keys, which are kept for ten minutes. */
    @Override
    public long recordBytes() {
        return 1_000 + 40 * nextValue;
    }

    @Override
    public void verify() {
        expected.forEach((queue, missing) -> {
            if (!missing.isEmpty()) {
                nodes.reportViolation("lost: " + queue + " never delivered " + missing.size() + " messages");
            }
        });
    }
}
