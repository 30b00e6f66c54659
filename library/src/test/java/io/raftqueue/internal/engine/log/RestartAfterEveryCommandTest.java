package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.queue.TestCommands.several;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.DeadLetterMoves;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.queue.RedrivePage;
import io.raftqueue.internal.engine.queue.TestCommands;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.EncodedBatches;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.AckAndSend;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * After any sequence of commands, a snapshot's body index can be restored and locates every body. Run more seeds with
 * -Dseeds=N.
 */
@Tag("deterministic")
class RestartAfterEveryCommandTest {
    private static final UUID NODE = new UUID(1, 1);

    /** The command types that were applied without rejection in some run. */
    private final Set<Class<?>> applied = new HashSet<>();

    @Test
    @Tag("slow")
    void everyBodyIsFoundAfterRestart() {
        for (long seed = 1; seed <= Integer.getInteger("seeds", 6); seed++) {
            Run run = new Run(seed);
            for (int step = 0; step < 320; step++) {
                try {
                    run.step();
                } catch (RuntimeException | AssertionError e) {
                    throw new AssertionError("seed " + seed + ", step " + step + ": " + e.getMessage(), e);
                }
            }
        }
        assertThat(applied)
                .containsAll(Stream.of(Command.class, DeliveryCommand.class, SendingCommand.class)
                        .flatMap(kind -> Stream.of(kind.getPermittedSubclasses()))
                        .filter(Class::isRecord)
                        .toList());
    }

    /** One run of a node that is killed repeatedly. */
    private final class Run implements Changes {
        private final Random random;
        private final Map<Long, List<Delivery>> deliveries = new HashMap<>();
        private final Map<List<Long>, byte[]> bodies = new HashMap<>();
        private SimulatedDisk disk = new SimulatedDisk();
        private SegmentedLog log = open();
        private QueueState state = new QueueState(4);
        private int messageCounter;
        private long sessions;

        Run(long seed) {
            random = new Random(seed);
        }

        private SegmentedLog open() {
            return LogFixture.open(disk, LogFixture.SMALL, CommandCodec::locate).log;
        }

        void step() {
            List<Command> commands = several(1 + random.nextInt(3), this::command);
            CommandBatch batch = new CommandBatch(NODE, 1, state.lastSerial(NODE, 1) + 1, commands);
            long index = log.lastIndex() + 1;
            log.append(List.of(new Entry(index, 1, false, index * 100, CommandCodec.encode(batch))));
            List<Result> results = apply(index);
            for (int i = 0; i < results.size(); i++) {
                for (Result part : results.get(i).parts()) {
                    recordResult(commands.get(i), part);
                }
            }
            int action = random.nextInt(8);
            if (action < 4) {
                log.publish(log.draftSnapshot(
                        new StoredSnapshot(index, 1, state.time(), EncodedState.of(state.snapshot()), new byte[] {9})));
            }
            if (action == 2 || action == 3) {
                log.reclaim();
            }
            if (action < 3 || action == 7) {
                restart();
            }
            checkBodies();
        }

        private List<Result> apply(long index) {
            Entry entry = log.entry(index);
            BatchResult outcome = state.apply(index, entry.time(), CommandCodec.decode(entry.payload()), this);
            return ((BatchResult.Applied) outcome).results();
        }

        /** Kills and restarts the node. Unsynced entries may be lost; they were never acknowledged. */
        private void restart() {
            long durable = log.durableIndex();
            disk = disk.killed();
            log = open();
            assertThat(log.lastIndex()).isGreaterThanOrEqualTo(durable);
            StoredSnapshot snapshot = log.snapshot();
            state = snapshot == null ? new QueueState(4) : snapshot.state().decode(QueueState::restore);
            for (long index = state.appliedIndex() + 1; index <= log.lastIndex(); index++) {
                apply(index);
            }
        }

        private void checkBodies() {
            for (ReplicatedQueueStats queue : state.allStats()) {
                for (StoredMessage message : messages(queue.name())) {
                    checkBody(message.bodyQueue(), message.body());
                    if (message.errorQueue() > 0) {
                        checkBody(message.errorQueue(), message.errorBody());
                    }
                }
            }
        }

        private void checkBody(long queue, long number) {
            assertThat(log.body(queue, number))
                    .as("body %d of %d", number, queue)
                    .isNotNull()
                    .isEqualTo(bodies.get(List.of(queue, number)));
        }

        private List<StoredMessage> messages(String queue) {
            return state.messages(queue, EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE);
        }

        private void recordResult(Command command, Result result) {
            if (!(result instanceof Result.Refused)) {
                applied.add(command.getClass());
            }
            if (result instanceof Result.Leased leased && leased.count() > 0) {
                deliveries
                        .computeIfAbsent(leased.queueUid(), uid -> new ArrayList<>())
                        .addAll(TestCommands.deliveries(leased));
            }
        }

        /**
         * Returns a random command. Client commands each use a new session, because a restart may lose earlier ones.
         */
        private Command command() {
            if (random.nextInt(12) == 0) {
                return redriveTask();
            } else if (random.nextInt(6) == 0) {
                return sharingCommand();
            }
            return random.nextInt(8) > 0 ? plainCommand() : new ClientCommand(++sessions, 1, 0, plainCommand());
        }

        /** Returns a command for tenants, outcomes, or the topic t, whose subscribers are s0 and s1. */
        private Command sharingCommand() {
            String subscriber = "s" + random.nextInt(2);
            String queue = random.nextBoolean() ? subscriber : anyQueue();
            ReplicatedQueueStats stats = state.stats(queue);
            long uid = stats == null ? 1 : stats.uid();
            return switch (random.nextInt(16)) {
                case 0, 1 -> new Subscribe("t", List.of(new Subscriber(subscriber, HeaderFilter.ALL, false)), true, 0);
                case 2 -> new Unsubscribe("t", subscriber);
                case 3, 4, 5 -> new Command.SendAll("t", List.of(message(), message()));
                case 6, 7 ->
                    new SendEach(
                            random.nextBoolean() ? "t" : queue,
                            List.of(new OutgoingMessage(
                                    message().withHeaders(Map.of(ReservedHeaders.TENANT, "a")),
                                    -1,
                                    -1,
                                    Scheduling.TENANT)));
                case 8 -> new PurgeTenant(queue, "a", Long.MAX_VALUE, 2);
                case 9 -> new Command.Configure(queue, Map.of(Setting.KEEP_OUTCOMES, 5_000L));
                case 10 -> new LimitOutcomes(queue, random.nextBoolean() ? 200 : 1 << 20);
                case 11 -> rewrite(queue, uid);
                case 12, 13 -> new Lease(queue, 3, 0, 2_000, 7, null, true, 0);
                default ->
                    new AckWithResults(
                            new DeliveryCommand.Ack(queue, uid, recentDeliveries(uid)), List.of(0), List.of(message()));
            };
        }

        private Command redriveTask() {
            int number = random.nextInt(3);
            String queue = "q" + number;
            RedrivePage page = state.findRedrivePage(number, state.time(), 3);
            if (random.nextInt(5) == 0) {
                return new CancelRedrive(queue, 1 + random.nextInt(3));
            } else if (page != null) {
                return page.prepare((bodyQueue, body) -> MessageCodec.decode(log.body(bodyQueue, body)));
            }
            boolean own = random.nextBoolean();
            return new StartRedrive(
                    queue, own, own ? null : queue, false, List.of("q" + (number + 1) % 3), List.of(), null, 0, 0);
        }

        private Command redrive(String queue, long uid) {
            boolean dead = random.nextInt(3) == 0;
            String target = anyQueue();
            Set<StoredState> states = dead ? StoredState.DEAD : Set.of(StoredState.READY, StoredState.DELAYED);
            List<Rewritten> messages = state.messages(queue, states, anyId(queue) / 2, 3).stream()
                    .map(found -> new Rewritten(found.id(), found.bodyQueue(), found.body(), message()))
                    .toList();
            return messages.isEmpty() || target.equals(queue)
                    ? new DeliveryCommand.Delete(queue, anyId(queue))
                    : new Redrive(queue, uid, dead, target, messages);
        }

        private Command plainCommand() {
            String queue = anyQueue();
            ReplicatedQueueStats stats = state.stats(queue);
            long uid = stats == null ? 1 : stats.uid();
            return switch (random.nextInt(55)) {
                case 0 -> random.nextInt(3) == 0 ? new Command.DeleteQueue(queue) : new Command.Purge(queue);
                case 1 -> new DeliveryCommand.PurgeDead(queue);
                case 2 -> {
                    long maxDeliveries = random.nextInt(4);
                    long ttl = random.nextInt(2) * 2_000L;
                    yield new Command.Configure(
                            queue, Map.of(Setting.MAX_DELIVERIES, maxDeliveries, Setting.TIME_TO_LIVE, ttl));
                }
                case 3 ->
                    random.nextBoolean()
                            ? new DeliveryCommand.PassTime(queue)
                            : new ShortenDelays(queue, 1_000, 0, anyId(queue), Long.MAX_VALUE);
                case 4 -> new DeliveryCommand.Requeue(queue, 0, 1 + random.nextInt(4));
                case 5 ->
                    random.nextInt(3) == 0
                            ? new ExtendExpiry(queue, 1_000, 3_000, 0)
                            : new DeliveryCommand.Delete(queue, anyId(queue));
                case 6 -> redrive(queue, uid);
                case 7 -> new DeliveryCommand.Extend(queue, uid, recentDeliveries(uid), 2_000);
                case 8, 9, 10 -> new Command.Take(queue, 1 + random.nextInt(4), 0, random.nextBoolean());
                case 11, 12, 13 -> putBack(queue, uid, stats == null ? 2 : stats.nextId());
                case 14, 15, 16, 17, 18, 19 ->
                    new Lease(
                            queue,
                            1 + random.nextInt(6),
                            0,
                            1_000 + random.nextInt(3_000),
                            7,
                            null,
                            random.nextBoolean(),
                            0);
                case 20, 21, 22 -> new DeliveryCommand.Ack(queue, uid, recentDeliveries(uid));
                case 23, 24, 25, 26, 27 ->
                    new Nack(
                            queue,
                            uid,
                            recentDeliveries(uid),
                            NackType.values()[random.nextInt(3)],
                            random.nextInt(3) * 200L,
                            random.nextInt(4) == 0 ? null : message());
                case 28, 29 ->
                    new AckAndSend(
                            queue,
                            uid,
                            recentDeliveries(uid).get(0),
                            several(1 + random.nextInt(4), () -> new TargetedSend(anyQueue(), message())));
                case 30, 31, 32 -> rewrite(queue, uid);
                case 33, 34, 35 ->
                    new SendEach(
                            queue,
                            several(
                                    1 + random.nextInt(4),
                                    () -> new OutgoingMessage(
                                            keyed(random.nextInt(12)), random.nextInt(3) * 300L, -1)));
                case 36, 37 -> new Command.SendAll(queue, List.of(message(), message(), message()));
                case 38, 39 -> new DeliveryCommand.RequeueEdited(queue, anyId(queue), message());
                case 40 -> new DeliveryCommand.MakeReady(queue, anyId(queue));
                case 43, 44, 45 -> new SendEach(queue, List.of(job(), job(), job()));
                case 46, 47 ->
                    new SendingCommand.SendMany(
                            queue, List.of(new TargetedSend(queue, job()), new TargetedSend(anyQueue(), job())));
                case 48 ->
                    random.nextBoolean()
                            ? new SendingCommand.Cancel(queue, "n" + random.nextInt(2))
                            : random.nextBoolean()
                                    ? new CancelMessage(queue, anyId(queue))
                                    : random.nextBoolean()
                                            ? new ForgetRecords(queue, 2, 1)
                                            : new MergeBuckets(queue, 4);
                case 49, 50 -> TestCommands.deadLetterQueue(queue, anyQueue());
                case 51, 52, 53 -> move(queue);
                case 54 -> new DeliveryCommand.Extend(queue, uid, recentDeliveries(uid), 0, true);
                default -> new Command.Send(queue, message());
            };
        }

        private OutgoingMessage job() {
            var scheduling = new Scheduling(random.nextInt(3), Scheduling.OnName.values()[random.nextInt(3)], false);
            Map<String, String> headers =
                    scheduling.isNamed() ? Map.of(ReservedHeaders.NAME, "n" + random.nextInt(2)) : Map.of();
            return new OutgoingMessage(message().withHeaders(headers), -1, -1, scheduling);
        }

        private Command move(String after) {
            DeadLetterMoves.Candidates found = state.findMovableDeadLetters(after, 3);
            return found == null
                    ? new Command.Send(after, message())
                    : found.command(found.messages().stream()
                            .map(message -> found.prepare(
                                    message,
                                    MessageCodec.decode(log.body(message.bodyQueue(), message.body())),
                                    "error"))
                            .toList());
        }

        /** Returns a unique message. */
        private MessageBody message() {
            return new MessageBody(new byte[random.nextInt(60)], "text/plain", Map.of(), ++messageCounter, null);
        }

        private MessageBody keyed(int key) {
            return key > 5
                    ? message()
                    : new MessageBody(new byte[key], "text/plain", Map.of(), ++messageCounter, "k" + key);
        }

        private String anyQueue() {
            return "q" + random.nextInt(3);
        }

        private long anyId(String queue) {
            List<StoredMessage> all = messages(queue);
            return all.isEmpty() ? 1 : all.get(random.nextInt(all.size())).id();
        }

        /** Returns some of the newest deliveries, often several of one lease. */
        private List<Delivery> recentDeliveries(long uid) {
            List<Delivery> all = deliveries.getOrDefault(uid, List.of(new Delivery(1, 1)));
            int to = Math.max(1, all.size() - random.nextInt(4));
            return List.copyOf(all.subList(Math.max(0, to - 1 - random.nextInt(6)), to));
        }

        private Command putBack(String queue, long uid, long nextId) {
            TreeMap<Long, MessageBody> returned = new TreeMap<>(Map.of(Math.max(1, nextId - 1), message()));
            for (int i = random.nextInt(4); i > 0; i--) {
                returned.put(Math.max(1, nextId - 1 - random.nextInt(12)), message());
            }
            return TestCommands.putBack(queue, uid, returned);
        }

        private Command rewrite(String queue, long uid) {
            List<Rewritten> rewritten = new ArrayList<>();
            for (StoredMessage message : messages(queue)) {
                boolean error = message.errorQueue() > 0 && random.nextBoolean();
                long bodyQueue = error ? message.errorQueue() : message.bodyQueue();
                long body = error ? message.errorBody() : message.body();
                if (random.nextInt(3) == 0) {
                    MessageBody content = MessageCodec.decode(bodies.get(List.of(bodyQueue, body)));
                    rewritten.add(new Rewritten(message.id(), bodyQueue, body, content));
                }
            }
            return rewritten.isEmpty() ? new Command.Send(queue, message()) : new Rewrite(queue, uid, rewritten);
        }

        @Override
        public void stored(long bodyQueue, long firstBody, int count, long index, int firstSlot) {
            log.messages().stored(bodyQueue, firstBody, count, index, firstSlot);
            byte[] batch = log.entry(index).payload();
            for (int i = 0; i < count; i++) {
                bodies.put(List.of(bodyQueue, firstBody + i), EncodedBatches.message(batch, firstSlot + i));
            }
        }

        @Override
        public void removed(long bodyQueue, long firstBody, long count) {
            log.messages().removed(bodyQueue, firstBody, count);
        }

        @Override
        public void queueDropped(long queueUid, String queue) {
            log.messages().dropQueue(queueUid);
        }

        @Override
        public void bodiesDropped(long bodyQueue) {
            log.messages().dropQueue(bodyQueue);
        }
    }
}
