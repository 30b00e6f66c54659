package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.queue.StateInvariants;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Senders, pipelined workers and an operator of a queue whose messages often fail and are redriven, while delayed ones keep
 * the cleaner busy. {@link StateInvariants} checks each entry. This class checks that each message is acknowledged exactly
 * once in the end, that every member has its body, and that the cleaner frees the garbage and then stops.
 */
final class RedriveWorkers extends CommandWorkers implements CommittedHistory.CommandListener {
    private static final String QUEUE = "orders";
    private static final String DEAD_LETTERS = "orders-dead";
    private static final long HOUR_MILLIS = 3_600_000;
    private static final int LARGE_BYTES = 300_000;
    private static final List<String> ERRORS = List.of("timeout", "refused");
    private static final String TOO_LARGE = "too large";

    /** Which of the real limits the messages reach. */
    enum Shape {
        /** Those of fetches, and the capacity of the dead-letter queue. */
        MIXED(12, 10),
        /** Those on the bytes that a redrive, the mover of dead letters and the cleaner handle in a step. */
        LARGE(7, 12),
        /** Those on the number of messages in such a step. */
        MANY(4, 600),
        /** Those of each tenant. */
        TENANTS(12, 10);

        final int batches;
        final int batchSize;

        Shape(int batches, int batchSize) {
            this.batches = batches;
            this.batchSize = batchSize;
        }
    }

    /** What the schedules must reach to prove anything, beside each {@link Shape}. */
    enum Event {
        COMPLETED_UNDER_FAULTS,
        REWRITTEN
    }

    private record Held(Delivery delivery, MessageBody body) {}

    private final StateInvariants invariants;
    private final Shape shape;
    private final boolean hasDeadLetterQueue;

    /** The committed leases that no worker has settled or given up. */
    private final List<List<Held>> responses = new ArrayList<>();

    private final Map<Delivery, Long> valueByDelivery = new HashMap<>();
    private final Set<Long> sent = new TreeSet<>();
    private final Map<Long, Long> ackedIdByValue = new TreeMap<>();
    private final Set<Long> bodyQueues = new TreeSet<>();
    private long queueUid;
    private long nextValue = 1;
    private int redrives;

    /** Until the first redrive has started, no message is acknowledged, so that it finds many dead letters. */
    private boolean redriven;

    /** After this many more actions the first redrive starts, even if messages have yet to fail. */
    private int patience;

    private boolean cleaned;

    RedriveWorkers(SimulatedNodes nodes) {
        super(nodes);
        this.invariants = nodes.committed.invariants;
        this.shape = Shape.values()[oneOf(0, 0, 0, 1, 2, 3)];
        this.hasDeadLetterQueue = nodes.random.nextInt(4) > 0;
        // Little patience leaves time for redrives among the faults, whereas the others reach the limits.
        this.patience = nodes.random.nextBoolean() ? 15 : Integer.MAX_VALUE;
        nodes.committed.listeners.add(this);
    }

    @Override
    public boolean owns(String queue) {
        return queue.equals(QUEUE) || queue.equals(DEAD_LETTERS);
    }

    @Override
    public void call(SimulatedMember at) {
        note(Event.COMPLETED_UNDER_FAULTS, invariants.completedRedrives() > 0);
        act(at);
    }

    private void act(SimulatedMember at) {
        ReplicatedQueueStats stats = at.core.state().stats(QUEUE);
        if (stats == null) {
            configure(at);
            return;
        }
        int batches = sent.size() / shape.batchSize;
        long sending = calls.stream()
                .filter(call -> call.command() instanceof SendingCommand.SendEach)
                .count();
        if (batches + sending < shape.batches) {
            send(at);
        }
        while (!responses.isEmpty() && nodes.random.nextInt(4) > 0) {
            settle(at, responses.remove(nodes.random.nextInt(responses.size())));
        }
        lease(at);
        lease(at);
        boolean allFailed = batches >= shape.batches
                && stats.depth() + stats.deliveries().leased() == 0
                && (shape != Shape.LARGE
                        || !hasDeadLetterQueue
                        || stats.deliveries().dead() == 0);
        if (redriven ? nodes.random.nextInt(8) == 0 : allFailed || --patience <= 0) {
            redrive(at);
        } else if (redrives > 1 && nodes.random.nextInt(30) == 0) {
            submit(at, new CancelRedrive(QUEUE, 1 + nodes.random.nextInt(redrives)));
        }
    }

    private void configure(SimulatedMember at) {
        long capacity = shape == Shape.MIXED ? 20L * nodes.random.nextInt(2) : 0;
        Map<Setting, Long> settings = new EnumMap<>(Map.of(Setting.MAX_DELIVERIES, 3L));
        if (shape == Shape.TENANTS) {
            settings.put(Setting.TENANT_MAX_LEASED, 6L);
            settings.put(Setting.TENANT_RATE_MESSAGES, 20L);
            settings.put(Setting.TENANT_MAX_MESSAGES, 25L);
        }
        submit(at, new Command.Configure(DEAD_LETTERS, capacity, 0));
        submit(
                at,
                new Command.Configure(
                        QUEUE,
                        settings,
                        new ConfigureOptions(
                                ConfigureOptions.Precondition.ABSENT,
                                hasDeadLetterQueue ? DEAD_LETTERS : null,
                                Map.of(),
                                Set.of(),
                                0)));
    }

    private void send(SimulatedMember at) {
        int groups = oneOf(0, 0, 1, 3, shape.batchSize / 4);
        int tenant = shape == Shape.TENANTS ? oneOf(0, 1, 1, 2, 3) : 0;
        List<SendingCommand.OutgoingMessage> messages = new ArrayList<>();
        for (int i = 0; i < shape.batchSize; i++) {
            boolean delayed = nodes.random.nextInt(6) == 0;
            Map<String, String> headers = new HashMap<>();
            if (tenant > 0) {
                headers.put(ReservedHeaders.TENANT, "t" + tenant);
            }
            if (groups > 0 && !delayed) {
                headers.put(ReservedHeaders.GROUP, "g" + i % groups);
            }
            if (shape != Shape.MANY && nodes.random.nextInt(3) == 0) {
                headers.put("padding", "x".repeat(nodes.random.nextInt(1 << nodes.random.nextInt(13))));
            }
            int size = shape == Shape.LARGE && i % 3 == 1
                    ? LARGE_BYTES + nodes.random.nextInt(LARGE_BYTES / 2)
                    : nodes.random.nextInt(1 << nodes.random.nextInt(shape == Shape.MANY ? 8 : 13));
            MessageBody body = nodes.marked(numbered(8 + size, nextValue++)).withHeaders(headers);
            messages.add(new SendingCommand.OutgoingMessage(body, delayed ? HOUR_MILLIS : -1, -1));
        }
        submit(at, new SendingCommand.SendEach(QUEUE, messages));
    }

    private void lease(SimulatedMember at) {
        int max = oneOf(2, shape.batchSize, DeliveryCommand.MAX_DELIVERIES);
        int maxBytes = oneOf(0, 3_000, 20_000, 2 * LARGE_BYTES);
        Pipelining pipelining = nodes.random.nextInt(4) == 0
                ? Pipelining.NONE
                : new Pipelining(oneOf(2, 5, DeliveryCommand.MAX_DELIVERIES), nodes.random.nextBoolean());
        submit(at, new DeliveryCommand.Lease(QUEUE, max, maxBytes, 2_000, 7, null, true, 0, true, pipelining));
    }

    private void settle(SimulatedMember at, List<Held> response) {
        int roll = nodes.random.nextInt(20);
        if (roll < 4) {
            Held one = response.get(nodes.random.nextInt(response.size()));
            List<Held> returned = switch (nodes.random.nextInt(3)) {
                case 0 -> response;
                case 1 -> List.of(one);
                default ->
                    response.stream()
                            .filter(each -> Objects.equals(
                                    each.body().group(), one.body().group()))
                            .toList();
            };
            nack(at, returned, roll < 2 ? NackType.RETRY : NackType.RELEASE, roll < 2 ? ERRORS.get(1) : null);
        } else if (roll < 10 || !redriven) {
            Map<String, List<Held>> byError = new TreeMap<>();
            for (Held held : response) {
                String error = held.body().size() > LARGE_BYTES ? TOO_LARGE : ERRORS.get(nodes.random.nextInt(6) / 5);
                byError.computeIfAbsent(error, none -> new ArrayList<>()).add(held);
            }
            byError.forEach((error, rejected) -> nack(at, rejected, NackType.REJECT, error));
        } else if (roll < 19) {
            ack(at, response);
        } // otherwise the worker dies
    }

    private void ack(SimulatedMember at, List<Held> held) {
        submit(at, new DeliveryCommand.Ack(QUEUE, queueUid, deliveries(held)));
    }

    private void nack(SimulatedMember at, List<Held> held, NackType type, @Nullable String error) {
        MessageBody text = error == null
                ? null
                : new MessageBody(
                        error.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), nodes.newMarker(), null);
        submit(at, new DeliveryCommand.Nack(QUEUE, queueUid, deliveries(held), type, 0, text));
    }

    private static List<Delivery> deliveries(List<Held> held) {
        return held.stream().map(Held::delivery).toList();
    }

    /** The first redrive passes over the large letters, which it must read all the same. */
    private void redrive(SimulatedMember at) {
        int roll = redriven ? nodes.random.nextInt(5) : 0;
        boolean own = !hasDeadLetterQueue || (roll != 2 && nodes.random.nextInt(3) > 0);
        List<Long> ids =
                roll == 2 ? nodes.random.longs(30, 1, nextValue).boxed().toList() : List.of();
        startRedrive(
                at,
                own,
                ids,
                roll < 2 ? ErrorPattern.of(ERRORS.get(roll)).id() : null,
                redriven ? oneOf(0, 5) * shape.batchSize : 0);
    }

    private void startRedrive(SimulatedMember at, boolean own, List<Long> ids, @Nullable String error, int rate) {
        String holder = hasDeadLetterQueue ? DEAD_LETTERS : null;
        submit(at, new StartRedrive(QUEUE, own, holder, true, List.of(QUEUE), ids, error, rate, ++redrives));
    }

    private int oneOf(int... values) {
        return values[nodes.random.nextInt(values.length)];
    }

    /** The whole command would print thousands of messages. */
    @Override
    String describe(Command command) {
        return command.tag().toString();
    }

    @Override
    public void applied(long time, Command command, Result result) {
        if (!command.queue().equals(QUEUE) || result instanceof Result.Refused) {
            return;
        }
        if (command instanceof SendingCommand.SendEach send) {
            send.sendings().forEach(each -> sent.add(NodeWorkers.value(each.message())));
        } else if (command instanceof DeliveryCommand.Lease) {
            onLeased(result);
        } else if (command instanceof StartRedrive) {
            redriven = true;
        } else if (command instanceof Rewrite) {
            note(Event.REWRITTEN, true);
        } else if (command instanceof DeliveryCommand.Ack ack) {
            List<Integer> stale = ((Result.Settled) result).stale();
            for (int i = 0; i < ack.deliveries().size(); i++) {
                Delivery delivery = ack.deliveries().get(i);
                Long earlier =
                        stale.contains(i) ? null : ackedIdByValue.put(valueByDelivery.get(delivery), delivery.id());
                if (earlier != null) {
                    nodes.reportViolation("duplicate: one message was acknowledged as " + earlier + " and " + delivery);
                }
            }
        }
    }

    private void onLeased(Result result) {
        List<Held> response = new ArrayList<>();
        for (Result part : result.parts()) {
            var run = (Result.Leased) part;
            for (int i = 0; i < run.count(); i++) {
                var held = new Held(
                        new Delivery(run.firstId() + i, run.entry()),
                        invariants.body(run.bodyQueue(), run.firstBody() + i));
                queueUid = run.queueUid();
                bodyQueues.add(run.bodyQueue());
                valueByDelivery.put(held.delivery(), NodeWorkers.value(held.body()));
                response.add(held);
            }
        }
        if (!response.isEmpty()) {
            responses.add(response);
        }
    }

    /** Redrives and acknowledges all but the delayed messages, waits for the cleaner, and then acknowledges those too. */
    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        QueueState state = leader.core.state();
        ReplicatedQueueStats stats = state.stats(QUEUE);
        if (stats == null || !redriven) {
            act(leader);
            return false;
        }
        responses.forEach(response -> ack(leader, response));
        responses.clear();
        ReplicatedQueueStats holder = state.stats(DEAD_LETTERS);
        long dead = stats.deliveries().dead() + (holder == null ? 0 : holder.totalMessages());
        boolean redriving =
                stats.redrives().stream().anyMatch(each -> !each.state().hasEnded());
        if (dead > 0 && !redriving) {
            startRedrive(leader, true, List.of(), null, 0);
        }
        for (int i = 0; i < 8 && i < stats.available(true); i++) {
            int max = DeliveryCommand.MAX_DELIVERIES;
            submit(
                    leader,
                    new DeliveryCommand.Lease(
                            QUEUE, max, 0, 5_000, 7, null, true, 0, true, new Pipelining(max, false)));
        }
        if (dead + stats.depth() + stats.deliveries().leased() == 0) {
            List<StoredMessage> delayed = state.messages(QUEUE, EnumSet.of(StoredState.DELAYED), 0, Integer.MAX_VALUE);
            cleaned |=
                    state.findPinningBodies(nodes.logOptions.segmentBytes(), 1).isEmpty();
            if (cleaned) {
                checkGarbage(stats, delayed);
                activeMembers.forEach(at -> checkBodies(at, QUEUE, EnumSet.allOf(StoredState.class)));
                delayed.forEach(message -> submit(leader, new DeliveryCommand.MakeReady(QUEUE, message.id())));
            }
        }
        return !redriving && stats.totalMessages() + dead == 0;
    }

    /** The cleaner may leave as much garbage as it would have to rewrite, and a segment. */
    private void checkGarbage(ReplicatedQueueStats stats, List<StoredMessage> live) {
        long liveBytes = live.stream()
                .mapToLong(each -> MessageCodec.encodedSize(invariants.body(each.bodyQueue(), each.body())))
                .sum();
        long retained = Stream.concat(
                        Stream.of(stats.uid()),
                        Stream.concat(bodyQueues.stream(), live.stream().map(StoredMessage::bodyQueue)))
                .distinct()
                .mapToLong(invariants::retainedBytes)
                .sum();
        if (retained > 2 * liveBytes + 100L * live.size() + nodes.logOptions.segmentBytes()) {
            nodes.reportViolation("cleaner: " + live.size() + " messages of " + liveBytes + " bytes keep " + retained);
        }
    }

    /**
     * The records of acknowledged and moved messages are kept for twenty minutes, and those of ended redrives
     * permanently.
     */
    @Override
    public long recordBytes() {
        return 2_000 + 10L * valueByDelivery.size();
    }

    @Override
    public void verify() {
        note(shape, redriven);
        if (!ackedIdByValue.keySet().equals(sent)) {
            nodes.reportViolation(
                    "lost: " + sent.size() + " were sent, and " + ackedIdByValue.size() + " acknowledged");
        }
    }
}
