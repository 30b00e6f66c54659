package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.several;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.engine.queue.ReferenceModel.InjectedBug;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Command.Configure;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.EncodedBatches;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.GoldenCommandsTest;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Mutations;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.AckAndSend;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.Subscriptions;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.command.Unsubscribe;
import io.raftqueue.simulation.Proxies;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the state with a reference model on random batches from three members, with duplicates, gaps and restarts. A
 * second state applies the same entries, is restored from its own snapshot every few steps, and must never diverge. Use
 * -Dseed=N to run a single seed, and -Dseeds=N to set their number.
 */
@Tag("deterministic")
class StateModelTest {
    private static final int MAX_QUEUES = 4;
    private static final int STEPS = 300;
    private static final long NEVER_SENT = 1L << 60;
    private static final UUID TIMER_NODE = new UUID(9, 9);
    private static final int SEEDS = Integer.getInteger("seeds", 24);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 0);
    private static final int STEPS_PER_FOCUS = 30;

    /** Restoring costs more than the rest of a step, and what a snapshot must hold usually lasts for many steps. */
    private static final int STEPS_PER_RESTORE = 5;

    /** A kind of commands. {@link #JOBS} are priorities, names, delivery limits and dead-letter queues. */
    private enum Feature {
        BASICS,
        JOBS,
        REDRIVES,
        TENANTS,
        TOPICS,
        OUTCOMES,
        LONG_JOBS;

        /** Two of three seeds use all features. The others cover the paths that only simpler queues take. */
        static List<Feature> of(long seed) {
            return switch (Math.floorMod(seed, 9)) {
                case 1, 7 -> List.of(BASICS);
                case 5 -> List.of(BASICS, JOBS, REDRIVES);
                default -> List.of(values());
            };
        }
    }

    /** Returns the types of the commands that the scenarios have generated. */
    private static Set<Class<?>> runAll(long first, int count, IntFunction<Rules> rules) {
        Long only = Long.getLong("seed");
        Set<Class<?>> tried = new HashSet<>();
        (only == null ? LongStream.range(first, first + count) : LongStream.of(only)).forEach(seed -> {
            Run run = new Run(seed, InjectedBug.NONE, rules);
            try {
                run.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            tried.addAll(run.tried);
        });
        return tried;
    }

    private static boolean fails(Run run) {
        try {
            run.run();
            return false;
        } catch (AssertionError detected) {
            return true;
        }
    }

    @Test
    void stateMatchesTheModelAndItsOwnSnapshot() {
        Set<Class<?>> tried = runAll(FIRST_SEED, SEEDS, Rules::of);
        if (Long.getLong("seed") == null) {
            assertThat(tried).as("the commands that Run.command() generates").contains(GoldenCommandsTest.commands());
        }
    }

    /** The default seeds would detect each of these bugs if the real state had it. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("slow")
    void injectedBugIsDetected(InjectedBug bug) {
        assertThat(LongStream.range(0, SEEDS)).anyMatch(seed -> fails(new Run(seed, bug)));
    }

    /**
     * The work per entry and the retained records are bounded. The scenarios are too short to reach the default limits,
     * so this uses tiny ones: exceeding them must not be observable.
     */
    @Test
    @Tag("gate")
    void perEntryLimitsAreNotObservable() {
        runAll(FIRST_SEED + SEEDS, SEEDS / 2, TinyLimits.RIGHT);
    }

    /** Uses the level 5 rules, which lose information beyond these limits. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RIGHT")
    @Tag("slow")
    void ruleThatLosesDataBeyondALimitIsDetected(TinyLimits rules) {
        assertThat(LongStream.range(SEEDS, SEEDS + SEEDS / 2))
                .anyMatch(seed -> fails(new Run(seed, InjectedBug.NONE, rules)));
    }

    enum TinyLimits implements IntFunction<Rules> {
        RIGHT(true, true, 65_536),
        EXPIRED_KEYS_REVIVE(false, true, 65_536),
        FEW_PURGE_SURVIVORS_RETURNABLE(true, false, 65_536),
        LATE_RETURN_LOSES_METADATA(true, false, 3);

        private final boolean keysStayExpired;
        private final boolean usesRuns;
        private final int taken;

        TinyLimits(boolean keysStayExpired, boolean usesRuns, int taken) {
            this.keysStayExpired = keysStayExpired;
            this.usesRuns = usesRuns;
            this.taken = taken;
        }

        @Override
        public Rules apply(int level) {
            Set<Rule> enabled = EnumSet.copyOf(Rules.of(level).enabled());
            if (!usesRuns) {
                enabled.remove(Rule.USES_RUNS);
            }
            if (!keysStayExpired) {
                enabled.remove(Rule.KEYS_STAY_EXPIRED);
            }
            return new Rules(enabled, new Rules.Limits(2, 0, 2, taken == 3 ? 5_000 : 0, taken, 3));
        }
    }

    /** One scenario. Batches pass through the wire format. */
    private static final class Run implements Changes {
        private final Random random;
        private final ReferenceModel model;
        private final IntFunction<Rules> rules;
        private final QueueState state;
        private final StateInvariants invariants;
        private QueueState restored;
        private final long[] epochs = {1, 1, 1};
        private final long[] requests = {1, 1, 1};
        private final List<List<Sent>> sent = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());

        /** Built from the reported changes: the live bodies by body queue and number, and the stats by queue name. */
        private final Map<List<Long>, MessageBody> bodies = new HashMap<>();

        private final Map<String, ReplicatedQueueStats> statsByQueue = new TreeMap<>();
        /** All deliveries so far, by queue uid. */
        private final Map<Long, List<Delivery>> deliveriesByQueue = new HashMap<>();

        private byte[] encoded = new byte[0];
        private long index;

        /** Whether the scenario occasionally idles for minutes, to test how long acks are retained. */
        private final boolean idles;

        private long pauses;

        private final List<Feature> features;
        private final boolean jobs;

        /** The feature that has half of the commands for a while, so that its longer sequences occur among the others. */
        private Feature focus = Feature.BASICS;

        /** The rest of a {@link #rareSequence}. Each batch begins with the next of its parts. */
        private final Deque<Supplier<List<Command>>> planned = new ArrayDeque<>();

        /** The queues that a command has named, or that have reported a change, since the last comparison. */
        private final Set<String> changed = new HashSet<>();

        /** The steps of redrives that a leader has prepared. */
        private final List<Command> steps = new ArrayList<>();

        /** The moves that a leader has prepared, which may be proposed much later. */
        private final List<Command> moves = new ArrayList<>();

        private final Set<Class<?>> tried = new HashSet<>();

        @SuppressWarnings("ArrayRecordComponent") // never compared
        private record Sent(long epoch, byte[] batch, List<Result> results) {}

        Run(long seed, InjectedBug bug) {
            this(seed, bug, Rules::of);
        }

        Run(long seed, InjectedBug bug, IntFunction<Rules> rules) {
            this.rules = rules;
            state = new QueueState(MAX_QUEUES, rules);
            invariants = new StateInvariants(state, violation -> {
                throw new AssertionError(violation);
            });
            restored = new QueueState(MAX_QUEUES, rules);
            model = new ReferenceModel(
                    MAX_QUEUES, rules.apply(CommandCodec.LEVEL).limits().maxRecentSends(), bug);
            features = Feature.of(seed);
            jobs = features.contains(Feature.JOBS);
            random = new Random(seed);
            idles = seed % 2 == 1;
        }

        void run() {
            for (int step = 0; step < STEPS; step++) {
                if (step % STEPS_PER_FOCUS == 0) {
                    focus = anyOf(features);
                    planned.addAll(rareSequence(anyQueue()));
                }
                int member = random.nextInt(3);
                if (random.nextInt(100) == 0) {
                    restoreFromBackups();
                }
                pauses += idles && random.nextInt(30) == 0 ? random.nextInt(1_500_000) : 0;
                switch (random.nextInt(12)) {
                    case 0 -> repeat(member);
                    case 1 -> skipAhead(member);
                    case 2 -> restart(member);
                    default -> propose(member);
                }
                if ((step + 1) % STEPS_PER_RESTORE == 0) {
                    restoreTwin();
                    changed.addAll(model.queues.keySet()); // a change may also have gone unreported
                }
                if (!changed.isEmpty()) {
                    compare();
                    changed.clear();
                }
            }
            assertThat(restored.hash()).isEqualTo(state.hash());
        }

        private <T> T anyOf(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }

        private void restoreFromBackups() {
            long epochMillis = index % 3 == 0 ? 0 : 1_800_000_000_000L + time();
            for (QueueState item : List.of(state, restored)) {
                item.advanceWallClock(0);
                item.onRestoredFromBackup(epochMillis);
            }
            model.onRestoredFromBackup(epochMillis);
            state.allStats().forEach(now -> statsByQueue.put(now.name(), now));
        }

        private void propose(int member) {
            CommandBatch batch = batch(member, serial(member) + 1);
            byte[] bytes = CommandCodec.encode(batch);
            index += 1 + random.nextInt(3);
            expireAllDue();
            model.advance(index, time());
            OutcomeModel.compare(model, state, bodies);
            BatchResult outcome = applyNow(bytes);
            batch.commands().forEach(command -> changed.add(command.queue()));
            model.proposer = batch.node();
            List<Result> expected = batch.commands().stream().map(model::apply).toList();
            assertThat(outcome).isEqualTo(new BatchResult.Applied(expected));
            expected.forEach(result -> result.parts().forEach(this::recordDeliveries));
            sent.get(member).add(new Sent(epochs[member], bytes, expected));
        }

        /**
         * Applies entries with the same timestamp until nothing is due, because one entry may not expire everything.
         */
        private void expireAllDue() {
            while (state.findDueQueue(time()) != null) {
                Command pass = new DeliveryCommand.PassTime("none");
                long serial = state.lastSerial(TIMER_NODE, 1) + 1;
                applyNow(CommandCodec.encode(new CommandBatch(TIMER_NODE, 1, serial, List.of(pass))));
                index++;
                pauses -= 10;
            }
        }

        private long time() {
            return index * 10 + pauses;
        }

        private void recordDeliveries(Result result) {
            if (result instanceof Result.Leased leased) {
                deliveriesByQueue
                        .computeIfAbsent(leased.queueUid(), uid -> new ArrayList<>())
                        .addAll(TestCommands.deliveries(leased));
            }
        }

        private void repeat(int member) {
            List<Sent> all = sent.get(member);
            if (all.isEmpty()) {
                return;
            }
            int back = random.nextInt(Math.min(all.size(), 20));
            Sent old = all.get(all.size() - 1 - back);
            BatchResult outcome = apply(old.batch());
            if (old.epoch() < state.sessions().get(node(member)).epoch()) {
                assertThat(outcome).isInstanceOf(BatchResult.Fenced.class);
            } else {
                List<Result> kept = back < Session.MAX_CACHED_RESULTS ? old.results() : null;
                assertThat(outcome).isEqualTo(new BatchResult.Duplicate(kept));
            }
        }

        private void skipAhead(int member) {
            long next = serial(member) + 1;
            byte[] bytes = CommandCodec.encode(batch(member, next + 1 + random.nextInt(3)));
            assertThat(apply(bytes)).isEqualTo(new BatchResult.Gap(next));
        }

        private void restart(int member) {
            epochs[member] += 1 + random.nextInt(2);
        }

        private BatchResult apply(byte[] bytes) {
            index += 1 + random.nextInt(3);
            return applyNow(bytes);
        }

        private BatchResult applyNow(byte[] bytes) {
            encoded = bytes;
            List<Object> calls = new ArrayList<>();
            List<Object> twinCalls = new ArrayList<>();
            BatchResult outcome = invariants.apply(index, time(), CommandCodec.decode(bytes), recording(calls, this));
            BatchResult twin =
                    restored.apply(index, time(), CommandCodec.decode(bytes), recording(twinCalls, Changes.NONE));
            assertThat(twin).isEqualTo(outcome);
            assertThat(twinCalls).isEqualTo(calls);
            assertThat(restored.nextDue()).isEqualTo(state.nextDue());
            return outcome;
        }

        /** Returns a proxy that records all calls and forwards them. */
        private static Changes recording(List<Object> calls, Changes to) {
            return Proxies.of(Changes.class, (proxy, method, arguments) -> {
                calls.add(List.of(method.getName(), Arrays.asList(arguments)));
                return Proxies.forward(to, method, arguments);
            });
        }

        private void restoreTwin() {
            restored = StateSnapshot.read(restored.snapshot(), rules);
            assertThat(restored.snapshot()).isEqualTo(state.snapshot());
            assertThat(restored.outcomeBudget().countedBytes())
                    .isEqualTo(state.outcomeBudget().countedBytes());
            for (String name : model.queues.keySet()) {
                assertThat(restored.tenants(name, TenantStats.MAX_LISTED))
                        .isEqualTo(state.tenants(name, TenantStats.MAX_LISTED));
            }
        }

        private void compare() {
            assertThat(restored.allStats()).isEqualTo(state.allStats());
            assertThat(state.allStats()).isEqualTo(List.copyOf(statsByQueue.values()));
            assertThat(statsByQueue.keySet()).isEqualTo(model.queues.keySet());
            model.queues.forEach((name, queue) -> assertThat(statsByQueue.get(name))
                    .isEqualTo(expectedStats(
                            name, queue, tokens(name), statsByQueue.get(name).outcomes())));
            model.queues.forEach((name, queue) -> {
                if (changed.contains(name)) {
                    compare(name, queue);
                }
            });
            OutcomeModel.compare(model, state, bodies);
            if (state.nextDue() == 0) {
                return; // a purge has not released all bodies yet
            }
            Map<Long, Long> first = new HashMap<>();
            bodies.keySet().forEach(body -> first.merge(body.get(0), body.get(1), Math::min));
            assertThat(liveBodies())
                    .as("the head of each body queue is released as soon as it is unused")
                    .containsAll(first.entrySet().stream()
                            .map(item -> List.of(item.getKey(), item.getValue()))
                            .toList());
        }

        private void compare(String name, ModelQueue queue) {
            assertThat(statsByQueue.get(name))
                    .extracting(ReplicatedQueueStats::sent)
                    .isEqualTo(queue.sent);
            List<StoredMessage> all = state.messages(name, EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE);
            assertThat(all.stream().map(StoredMessage::id).toList()).isEqualTo(List.copyOf(queue.messages.keySet()));
            if (jobs) {
                compareSelections(name, queue);
            }
            assertThat(state.tenants(name, TenantStats.MAX_LISTED)).isEqualTo(queue.tenants.list());
            for (StoredMessage message : all) {
                ReferenceModel.Message plain = queue.messages.get(message.id());
                assertThat(message.state()).isEqualTo(plain.state);
                assertThat(message.until()).isEqualTo(plain.until);
                assertThat(message.diedAt()).isEqualTo(plain.state.isDead() ? plain.diedAt : 0);
                assertThat(message.blockedBy()).isEqualTo(queue.blockedBy(plain));
                assertThat(message.consumer()).isEqualTo(plain.state == StoredState.LEASED ? plain.consumer : null);
                assertThat(message.priority()).isEqualTo(plain.priority);
                assertThat(message.lostName()).isEqualTo(plain.lostName);
                assertThat(message.deliveries()).isEqualTo(plain.deliveries);
                assertThat(message.holder() == null).isEqualTo(plain.deliveries == 0);
                assertThat(bodies.get(List.of(message.bodyQueue(), message.body())))
                        .isEqualTo(plain.content);
                assertThat(bodies.get(List.of(message.errorQueue(), message.errorBody())))
                        .isEqualTo(plain.error);
                if (plain.state == StoredState.LEASED) {
                    assertThat(state.queues().find(name).tracked.find(plain.id).purged)
                            .as("whether the message is dropped when its lease ends")
                            .isEqualTo(plain.purged);
                }
            }
        }

        private void compareSelections(String name, ModelQueue queue) {
            for (String messageName : List.of("n0", "n1")) {
                ReferenceModel.Message waiting = queue.waiting(messageName);
                assertThat(state.select(name, new Selection.Named(messageName)).stream()
                                .mapToLong(StoredMessage::id)
                                .sum())
                        .isEqualTo(waiting != null ? waiting.id : queue.leasedId(messageName));
            }
            assertThat(state.select(name, new Selection.InDeliveryOrder(9, 0, Integer.MAX_VALUE)).stream()
                            .map(StoredMessage::id)
                            .toList())
                    .isEqualTo(queue.in(each -> each == StoredState.READY).stream()
                            .sorted(Comparator.comparingInt((ReferenceModel.Message message) -> -message.priority))
                            .map(message -> message.id)
                            .toList());
        }

        private Set<List<Long>> liveBodies() {
            Set<List<Long>> liveBodies = new HashSet<>();
            for (ModelQueue queue : model.queues.values()) {
                for (ReferenceModel.Message message : queue.messages.values()) {
                    liveBodies.add(List.of(message.bodyQueue, message.body));
                    liveBodies.add(List.of(queue.secondaryUid, message.errorBody));
                    liveBodies.add(List.of(queue.secondaryUid, message.progressBody));
                }
                queue.outcomes.bodies().forEach(each -> liveBodies.add(List.of(each.bodyQueue(), each.body())));
            }
            return liveBodies;
        }

        /** The state reports a lower bound, which is 0 only if there is no token. */
        private int tokens(String name) {
            ModelQueue queue = model.queues.get(name);
            long exact = queue.setting(Setting.RATE_MESSAGES) == 0 ? 0 : queue.tokens();
            int reported = statsByQueue.get(name).deliveries().tokens();
            assertThat((long) reported).as("tokens").isBetween(Math.min(1, exact), exact);
            return reported;
        }

        /** The backlog is short enough here for bytes and times to be exact. {@link OutcomeModel} checks the outcomes. */
        private static ReplicatedQueueStats expectedStats(
                String name, ModelQueue queue, int tokens, OutcomeStats outcomes) {
            List<ReferenceModel.Message> ready = queue.in(state -> state == StoredState.READY);
            List<ReferenceModel.Message> available = queue.ready();
            ReferenceModel.Message head =
                    queue.tenants.deliverable().stream().findFirst().orElse(null);
            return new ReplicatedQueueStats(
                    name,
                    queue.uid,
                    ready.size(),
                    queue.bytes(),
                    queue.tenants.deliverable(DeliveryMode.TAKE).stream()
                            .map(next -> next.id)
                            .findFirst()
                            .orElse(queue.firstUntracked()),
                    queue.nextId,
                    ready.isEmpty() ? 0 : ready.get(0).content.sentAtMillis(),
                    queue.taken,
                    queue.purged,
                    queue.putBack,
                    queue.refused,
                    new ReplicatedQueueStats.Deliveries(
                            queue.in(state -> state == StoredState.LEASED).size(),
                            queue.in(state -> state == StoredState.DELAYED).size(),
                            queue.in(StoredState::isDead).size(),
                            ready.size() - available.size(),
                            queue.acked.size(),
                            queue.redelivered,
                            queue.deadLettered,
                            queue.expired,
                            head != null && head.tracked,
                            queue.failed,
                            (int) ready.stream()
                                    .filter(message -> message.priority > 0)
                                    .count(),
                            tokens,
                            queue.tenants.count(),
                            head == null && !available.isEmpty(),
                            queue.tenants.count() > 0
                                    && !queue.tenants
                                            .deliverable(DeliveryMode.TRACKED_LEASE)
                                            .isEmpty()),
                    ReplicatedQueueStats.Settings.of(queue::setting).withDeadLetterQueue(queue.deadLetterQueue),
                    queue.metadata,
                    queue.redrives.progress(),
                    queue.topic.stats(),
                    outcomes);
        }

        @Override
        public void stored(long bodyQueue, long firstBody, int count, long at, int firstSlot) {
            assertThat(at).isEqualTo(index);
            for (int i = 0; i < count; i++) {
                bodies.put(
                        List.of(bodyQueue, firstBody + i),
                        MessageCodec.decode(EncodedBatches.message(encoded, firstSlot + i)));
            }
        }

        @Override
        public void removed(long bodyQueue, long firstBody, long count) {
            assertThat(bodies.keySet())
                    .as("the log frees bodies in their order")
                    .noneMatch(body -> body.get(0) == bodyQueue && body.get(1) < firstBody);
            for (long body = firstBody; body < firstBody + count; body++) {
                assertThat(bodies.remove(List.of(bodyQueue, body))).isNotNull();
            }
        }

        @Override
        public void bodiesDropped(long bodyQueue) {
            bodies.keySet().removeIf(body -> body.get(0) == bodyQueue);
        }

        @Override
        public void queueDropped(long queueUid, String queue) {
            bodies.keySet().removeIf(body -> body.get(0) == queueUid);
            statsByQueue.remove(queue);
        }

        @Override
        public void stats(ReplicatedQueueStats now) {
            statsByQueue.put(now.name(), now);
            changed.add(now.name());
        }

        private CommandBatch batch(int member, long serial) {
            List<Command> commands = new ArrayList<>();
            if (!planned.isEmpty() && serial == serial(member) + 1) {
                commands.addAll(planned.remove().get());
            }
            for (int i = random.nextInt(5); i >= 0; i--) {
                Command next = command();
                // The model does not know which of two equally old retry ids a full table forgets first.
                if (!(rules instanceof TinyLimits
                        && hasRetryId(next)
                        && commands.stream().anyMatch(Run::hasRetryId))) {
                    commands.add(next);
                }
            }
            commands.forEach(command -> tried.add(command.getClass()));
            return new CommandBatch(node(member), epochs[member], serial, commands);
        }

        /** Returns commands that independent choices would seldom put in this order. */
        private List<Supplier<List<Command>>> rareSequence(String queue) {
            Command lease = new Lease(queue, 9, 0, 1_000, 7);
            Supplier<List<Command>> deliver =
                    () -> List.of(new Command.SendAll(queue, List.of(message(), message(), message())), lease);
            Supplier<List<Command>> reject = () -> List.of(nackLeased(queue, NackType.REJECT));
            return switch (random.nextInt(jobs ? 5 : 3)) {
                case 0 -> { // a send is repeated after its keys have expired and the window has grown again
                    Command keyed = sendEach(queue);
                    yield List.of(
                            () -> List.of(keyed, new Configure(queue, Map.of(Setting.DEDUPLICATION_WINDOW, 1L))),
                            () -> List.of(new Configure(queue, Map.of(Setting.DEDUPLICATION_WINDOW, 2_000L)), keyed));
                }
                case 1 -> // dead letters survive a purge, and are then taken and returned
                    List.of(
                            deliver,
                            reject,
                            () -> List.of(new Command.Purge(queue), new DeliveryCommand.Requeue(queue, 0, 3)),
                            () -> List.of(new Command.Take(queue, 3)),
                            () -> List.of(putBack(queue)));
                case 2 -> { // a message outlives its TTL while it is leased, and returns just before a lease
                    var shortLived = new OutgoingMessage(message(), 0, 5);
                    yield List.of(
                            () -> List.of(new SendEach(queue, List.of(shortLived)), lease),
                            () -> List.of(nackLeased(queue, NackType.RETRY), lease));
                }
                default -> { // a dead-letter queue gets a limit after a move was prepared, and is then redriven
                    String holder = "q" + (1 + random.nextInt(MAX_QUEUES));
                    var options = new ConfigureOptions(
                            ConfigureOptions.Precondition.NONE, holder, Map.of(), Set.of(), time());
                    Command unlimited = new Configure(holder, 0, 0);
                    yield List.of(
                            () -> List.of(unlimited, new Configure(queue, Map.of(), options)),
                            deliver,
                            reject,
                            () -> List.of(new Configure(holder, random.nextInt(3), 0), move(queue), unlimited),
                            () -> List.of(startRedrive(queue)),
                            () -> List.of(redriveCommand(queue)));
                }
            };
        }

        private Command nackLeased(String name, NackType type) {
            List<Delivery> all = leased(name).stream()
                    .map(message -> new Delivery(message.id, message.entry))
                    .toList();
            return all.isEmpty() ? nack(name) : new Nack(name, uid(name), all, type, 0, message());
        }

        private List<ReferenceModel.Message> leased(String name) {
            ModelQueue queue = model.queues.get(name);
            return queue == null ? List.of() : queue.in(each -> each == StoredState.LEASED);
        }

        private static boolean hasRetryId(Command command) {
            return command.unwrap() instanceof SendEach send
                    && send.mode() != null
                    && send.mode().retryId() != null;
        }

        /** Returns a random command. Some are client commands, and some of those are retries. */
        private Command command() {
            if (random.nextInt(6) > 0) {
                return plainCommand();
            }
            int session = random.nextInt(requests.length);
            requests[session] += random.nextInt(4) / 3;
            long request = Math.max(1, requests[session] - random.nextInt(10) / 9);
            return new ClientCommand(1 + session, request, random.nextInt(4), plainCommand());
        }

        private Command plainCommand() {
            String queue = anyQueue();
            return switch (random.nextBoolean() ? focus : random.nextInt(4) == 0 ? Feature.BASICS : anyOf(features)) {
                case BASICS -> basicCommand(queue);
                case JOBS -> jobCommand(queue);
                // Redrives need the dead letters and the dead-letter queues of jobs.
                case REDRIVES -> random.nextBoolean() ? redriveCommand(queue) : jobCommand(queue);
                case TENANTS -> tenantCommand(queue);
                case TOPICS -> topicCommand(queue);
                case OUTCOMES -> outcomeCommand(queue);
                case LONG_JOBS -> longJobCommand(queue);
            };
        }

        private Command basicCommand(String queue) {
            return switch (random.nextInt(50)) {
                case 0 -> new Command.DeleteQueue(queue);
                case 1 -> new Command.Purge(queue);
                case 2 -> new Configure(queue, limit(9), limit(60));
                case 3 ->
                    new Configure(queue, Map.of(Setting.PAUSED, random.nextInt(4) / 3L, Setting.MAX_DELIVERIES, (long)
                            random.nextInt(4)));
                case 40 ->
                    new Configure(
                            queue,
                            Map.ofEntries(
                                    entry(Setting.DELAY, random.nextInt(4) / 3 * 300L),
                                    entry(
                                            Setting.TIME_TO_LIVE,
                                            random.nextInt(4) / 3 * (200L + random.nextInt(3) * 200L)),
                                    entry(Setting.KEEP_EXPIRED, (long) random.nextInt(2)),
                                    entry(Setting.DEDUPLICATION_WINDOW, random.nextInt(2_000) + 1L)));
                case 41, 42, 43, 44, 45, 46 -> sendEach(queue);
                case 47, 48 ->
                    new AckAndSend(
                            queue,
                            uid(queue),
                            delivery(queue),
                            several(2, () -> new TargetedSend("q" + random.nextInt(MAX_QUEUES + 1), timed())));
                case 4, 5, 6, 7 -> new Command.Take(queue, 1 + random.nextInt(4), random.nextInt(3) * 10L);
                case 8, 9, 10, 11 -> putBack(queue);
                case 12, 13, 14, 15, 16, 17 ->
                    new Lease(
                            queue,
                            1 + random.nextInt(4),
                            random.nextInt(3) * 10L,
                            random.nextInt(3) * 1_000L,
                            random.nextInt(9),
                            index % 3 == 0 ? null : "consumer-" + index % 5);
                case 18, 19, 20, 21 -> new DeliveryCommand.Ack(queue, uid(queue), deliveries(queue));
                case 22, 23, 24 -> nack(queue);
                case 25 -> new DeliveryCommand.Extend(queue, uid(queue), deliveries(queue), random.nextInt(3_001) - 1);
                case 26 -> new DeliveryCommand.Requeue(queue, random.nextInt(2) * anyId(queue), 1 + random.nextInt(3));
                case 27 -> new DeliveryCommand.Delete(queue, anyId(queue), random.nextBoolean());
                case 28 -> random.nextInt(4) == 0 ? new DeliveryCommand.PurgeDead(queue) : rewrite(queue);
                case 29 ->
                    jobs || index % 2 == 0
                            ? new DeliveryCommand.PassTime(queue)
                            : new ShortenDelays(queue, index % 100, index % 7, index / 3, Math.max(0, index - 10));
                case 39 -> new DeliveryCommand.MakeReady(queue, anyId(queue));
                case 49 -> new DeliveryCommand.RequeueEdited(queue, anyDeadId(queue), message());
                case 30, 31, 32, 33 -> new Command.SendAll(queue, List.of(message(), message(), message()));
                default -> new Command.Send(queue, message());
            };
        }

        /** With jobs, most commands meet in two queues. */
        private String anyQueue() {
            return "q" + random.nextInt(jobs && random.nextInt(4) > 0 ? 2 : MAX_QUEUES + 1);
        }

        /** Ends many messages, with results of stale, repeated and refused acks among them, and changes what is kept. */
        private Command outcomeCommand(String queue) {
            return switch (random.nextInt(27)) {
                case 0, 1, 2 ->
                    new Configure(
                            queue,
                            Map.of(Setting.KEEP_OUTCOMES, anyOf(List.of(0L, 300L, 2_000L, 3_600_000L, 3_600_000L))));
                case 3 -> new LimitOutcomes(queue, random.nextInt(5) == 0 ? 1 + random.nextInt(200) : 1 << 20);
                case 4, 5, 6 -> new Command.SendAll(queue, List.of(message(), message(), message()));
                case 7, 8, 9, 10 -> new Lease(queue, 4, 0, 1_000, 7, null, true, 0);
                case 11, 12 -> nack(queue);
                case 13 -> move(queue);
                case 14, 15 -> redrive(queue);
                case 16, 17 -> rewriteOutcome(queue);
                case 18 -> withResults(new DeliveryCommand.SettleAnyDelivery(queue, uid(queue), deliveries(queue), -1));
                case 19, 20 ->
                    withResults(new AckAndSend(queue, uid(queue), delivery(queue), targetedJobs(anyQueue())));
                case 21 -> AckWithResults.ofUnprocessed(new DeliveryCommand.Ack(queue, uid(queue), deliveries(queue)));
                case 22, 23 -> {
                    List<TargetedSend> sends = targetedJobs(anyQueue());
                    yield AckWithResults.ofUnprocessed(new AckAndSend(
                            queue, uid(queue), delivery(queue), random.nextInt(4) == 0 ? sends : sends.subList(0, 1)));
                }
                default -> withResults(new DeliveryCommand.Ack(queue, uid(queue), deliveries(queue)));
            };
        }

        private Command longJobCommand(String queue) {
            return switch (random.nextInt(14)) {
                case 0, 1 -> sendBacklog(queue);
                case 2, 3, 4 ->
                    new Lease(
                            queue,
                            4,
                            random.nextInt(2) * 12L,
                            1_000,
                            7,
                            null,
                            true,
                            0,
                            true,
                            random.nextBoolean() ? Pipelining.NONE : new Pipelining(3, true));
                case 5, 6 -> nack(queue);
                case 7 ->
                    new CancelMessage(
                            queue,
                            random.nextBoolean()
                                    ? anyId(queue)
                                    : delivery(queue).id());
                case 8 -> new DeliveryCommand.Extend(queue, uid(queue), deliveries(queue), 500);
                // The model does not know which acks have a record, or the order of the sends of one millisecond.
                case 9 ->
                    switch (random.nextInt(8)) {
                        case 0 -> new ForgetRecords(queue, 0, ForgetRecords.MAX_RECORDS);
                        case 1 -> new MergeBuckets(queue, Backlog.MAX_BUCKETS); // the model has exact sizes
                        default -> rewrite(queue);
                    };
                default -> new StoreProgress(queue, uid(queue), delivery(queue), plain());
            };
        }

        private Command withResults(DeliveryCommand.SettleCommand ack) {
            int sure = random.nextInt(ack.deliveries().size());
            List<Integer> positions = IntStream.range(0, ack.deliveries().size())
                    .filter(i -> i == sure || random.nextBoolean())
                    .boxed()
                    .toList();
            int results = random.nextInt(8) == 0 ? 0 : positions.size();
            return new AckWithResults(ack, positions, several(results, this::message));
        }

        private Command rewriteOutcome(String name) {
            ModelQueue queue = model.queues.get(name);
            List<Rewritten> all = queue == null ? List.of() : queue.outcomes.bodies();
            return all.isEmpty() ? rewrite(name) : new Rewrite(name, queue.uid, List.of(anyOf(all)));
        }

        /** Mostly q0 is the topic. Its subscribers change, fill up and drain. */
        private Command topicCommand(String any) {
            String topic = random.nextInt(8) == 0 ? any : "q0";
            String subscriber = "q" + (1 + random.nextInt(3));
            return switch (random.nextInt(20)) {
                case 0, 1, 2 -> subscribe(topic);
                case 3 -> new Unsubscribe(topic, subscriber);
                case 4 -> new Configure(subscriber, limit(6), limit(40));
                case 5 ->
                    new Configure(
                            any,
                            Map.of(),
                            new ConfigureOptions(ConfigureOptions.Precondition.EXISTS, "", Map.of(), Set.of(), time()));
                case 6, 7, 8, 9 -> sendEach(topic);
                case 10, 11 -> new Command.SendAll(topic, List.of(message(), message()));
                case 12, 13 -> new SendingCommand.SendMany(topic, targetedJobs(topic));
                case 14 -> new Command.Purge(subscriber);
                case 15 -> new Configure(subscriber, Map.of(Setting.TENANT_MAX_MESSAGES, (long) random.nextInt(3)));
                default -> new Command.Take(subscriber, 9, 0, true);
            };
        }

        private Command subscribe(String topic) {
            String tenant = ReservedHeaders.TENANT;
            List<List<String>> filters = List.of(
                    List.of(),
                    List.of(),
                    List.of(tenant + "=t0,t1"),
                    List.of(tenant + "=t2", "!" + tenant),
                    List.of(tenant + "=t*", "!" + ReservedHeaders.GROUP));
            List<Subscriber> subscribers = Stream.generate(this::anyQueue)
                    .filter(name -> !name.equals(topic))
                    .distinct()
                    .limit(1 + random.nextInt(2))
                    .map(name -> Subscriptions.subscriber(
                            name, random.nextBoolean(), anyOf(filters).toArray(String[]::new)))
                    .toList();
            return new Subscribe(topic, subscribers, random.nextInt(3) > 0, time());
        }

        /** Keeps a backlog of several tenants moving, and changes their limits. */
        private Command tenantCommand(String queue) {
            return switch (random.nextInt(20)) {
                case 0 -> new Configure(queue, Map.of(Setting.TENANT_MAX_LEASED, (long) random.nextInt(4)));
                case 1, 2 -> new Configure(queue, rate(Setting.TENANT_RATE_MESSAGES, 3, Setting.TENANT_RATE_PERIOD));
                case 3 -> new Configure(queue, Map.of(Setting.TENANT_MAX_MESSAGES, random.nextInt(3) * 4L));
                case 4 -> purgeTenant(queue);
                case 5, 6, 7, 8, 9 -> sendBacklog(queue);
                case 10, 11, 12, 13 ->
                    new Lease(
                            queue,
                            1 + random.nextInt(9),
                            0,
                            1_000,
                            7,
                            null,
                            true,
                            0,
                            true,
                            random.nextBoolean() ? Pipelining.NONE : new Pipelining(4, random.nextBoolean()),
                            random.nextInt(3) == 0);
                case 14 -> new Command.Take(queue, 1 + random.nextInt(9), 0, true);
                case 15 ->
                    new DeliveryCommand.Extend(queue, uid(queue), deliveries(queue), random.nextInt(2) * 100L, true);
                case 16 -> nack(queue);
                default -> new DeliveryCommand.Ack(queue, uid(queue), deliveries(queue));
            };
        }

        /** Often ends just before or after a leased message of the tenant. */
        private Command purgeTenant(String name) {
            List<ReferenceModel.Message> leased = leased(name);
            ReferenceModel.Message edge = leased.isEmpty() || random.nextBoolean() ? null : anyOf(leased);
            int max = 1 + random.nextInt(6);
            return edge == null || edge.content.tenant() == null
                    ? new PurgeTenant(
                            name, "t" + random.nextInt(3), random.nextBoolean() ? anyId(name) : Long.MAX_VALUE, max)
                    : new PurgeTenant(name, edge.tenant(), edge.id + random.nextInt(2), max);
        }

        /** Sends several messages of one tenant. Other tenants use the same groups. */
        private Command sendBacklog(String queue) {
            Map<String, String> headers = withTenant(
                    random.nextBoolean() ? Map.of() : Map.of(ReservedHeaders.GROUP, "g" + random.nextInt(5)));
            return new SendEach(
                    queue,
                    several(
                            2 + random.nextInt(3),
                            () -> new OutgoingMessage(message().withHeaders(headers), -1, -1)));
        }

        /** Adds one of three tenants, or none. The basic commands need runs of untracked messages, which have none. */
        private Map<String, String> withTenant(Map<String, String> headers) {
            int tenant = features.contains(Feature.TENANTS) && focus != Feature.BASICS ? random.nextInt(4) : 3;
            Map<String, String> all = new HashMap<>(headers);
            if (tenant < 3) {
                all.put(ReservedHeaders.TENANT, "t" + tenant);
            }
            return all;
        }

        private Command jobCommand(String queue) {
            int max = 1 + random.nextInt(6);
            long maxBytes = random.nextInt(3) * 6L;
            return switch (random.nextInt(24)) {
                case 0, 1, 2, 3 ->
                    new SendEach(
                            queue,
                            several(1 + random.nextInt(3), this::job),
                            new SendingCommand.SendMode(random.nextInt(4) == 0, random.nextBoolean(), null));
                case 4 ->
                    new SendEach(
                            queue,
                            List.of(timed()),
                            new SendingCommand.SendMode(random.nextBoolean(), true, "r" + random.nextInt(3)));
                case 5, 6 -> new SendingCommand.SendMany(queue, targetedJobs(queue));
                case 7 -> new AckAndSend(queue, uid(queue), delivery(queue), targetedJobs(queue));
                case 8 -> new SendingCommand.Cancel(queue, "n" + random.nextInt(2));
                case 9, 10 -> new Command.Take(queue, max, maxBytes, true);
                case 11, 12, 13, 14 ->
                    new Lease(
                            queue,
                            max,
                            maxBytes,
                            random.nextInt(4) == 0 ? Lease.INSTANT : 1_000,
                            7,
                            null,
                            true,
                            random.nextInt(2) * time(),
                            index % 3 > 0,
                            index % 2 == 0 ? Pipelining.NONE : new Pipelining(1 + (int) (index % 5), index % 4 == 1));
                case 15 -> setLease(queue, deliveries(queue), random.nextInt(3) * 100L);
                case 16, 17 -> nack(queue);
                case 18 ->
                    index % 2 == 0
                            ? new DeliveryCommand.Requeue(queue, 0, 1)
                            : index % 4 == 1
                                    ? redrive(queue)
                                    : new ExtendExpiry(queue, index % 5 * 100, index % 7 * 100, index % 3 * 4);
                case 19, 20 -> move(queue);
                default -> configureJobs(queue);
            };
        }

        private Command setLease(String queue, List<Delivery> deliveries, long millis) {
            if (index % 7 == 0) {
                return new DeliveryCommand.AckLeased(queue, uid(queue), deliveries);
            }
            return index % 3 == 0
                    ? new DeliveryCommand.Extend(queue, uid(queue), deliveries, millis, true)
                    : new DeliveryCommand.SettleAnyDelivery(
                            queue, uid(queue), deliveries, index % 3 == 1 ? millis : -1);
        }

        private List<TargetedSend> targetedJobs(String first) {
            return IntStream.range(0, 1 + random.nextInt(3))
                    .mapToObj(i -> new TargetedSend(i == 0 ? first : anyQueue(), job()))
                    .toList();
        }

        private OutgoingMessage job() {
            int priority = Math.max(0, random.nextInt(5) * 3 - 3);
            Scheduling.OnName onName = Scheduling.OnName.values()[random.nextInt(3)];
            Map<String, String> headers = withTenant(Map.of());
            // A released client forwards the header without knowing it.
            boolean hasTenant = !headers.isEmpty() && random.nextInt(4) > 0;
            if (priority > 0) {
                headers.put(ReservedHeaders.PRIORITY, String.valueOf(priority));
            }
            if (onName != Scheduling.OnName.UNNAMED) {
                headers.put(ReservedHeaders.NAME, "n" + random.nextInt(2));
            }
            String key = random.nextInt(6) == 0 ? "j" + priority + onName : null;
            return new OutgoingMessage(
                    new MessageBody(
                            new byte[key == null ? random.nextInt(9) : 1],
                            "text/plain",
                            headers,
                            random.nextInt(100_000),
                            key),
                    random.nextInt(6) == 0 ? 300 : -1,
                    random.nextInt(6) == 0 ? 200 + random.nextInt(1_000) : -1,
                    new Scheduling(priority, onName, false, false, hasTenant));
        }

        private Command configureJobs(String queue) {
            Map<Setting, Long> settings = switch (random.nextInt(8)) {
                case 0, 1 -> Map.of(Setting.MAX_LEASED, (long) random.nextInt(5));
                case 2, 3 -> rate(Setting.RATE_MESSAGES, 7, Setting.RATE_PERIOD);
                case 4 -> Map.of(Setting.MAX_MESSAGE_BYTES, random.nextInt(2) * 7L);
                case 5 -> Map.of(Setting.FIFO, (long) random.nextInt(2), Setting.DELAY, random.nextInt(2) * 100L);
                case 6 -> Map.of(Setting.MAX_MESSAGES, random.nextInt(3) * 4L);
                default -> Map.of(Setting.MAX_DELIVERIES, 1L + random.nextInt(2));
            };
            String prefix = "l" + random.nextInt(2);
            Map<String, String> labels = IntStream.range(0, random.nextInt(10) == 0 ? 40 : random.nextInt(2))
                    .boxed()
                    .collect(Collectors.toMap(i -> prefix + i, i -> "v" + index % 2));
            return new Configure(
                    queue,
                    settings,
                    new ConfigureOptions(
                            ConfigureOptions.Precondition.values()[Math.max(0, random.nextInt(8) - 5)],
                            random.nextBoolean() ? null : random.nextInt(6) == 0 ? "" : anyQueue(),
                            labels,
                            random.nextBoolean() ? Set.of() : Set.of("l00"),
                            time()));
        }

        private Command redrive(String queue) {
            ReplicatedQueueStats stats = state.stats(queue);
            var body = new MessageBody(
                    new byte[(int) (index % 5)],
                    "text/plain",
                    withTenant(Map.of(":priority", "" + index % 3)),
                    0,
                    null);
            List<Rewritten> messages = new ArrayList<>();
            for (StoredMessage message : state.messages(queue, EnumSet.allOf(StoredState.class), 0, 4)) {
                long stale = (index + message.id()) % 11 == 0 ? 1 : 0;
                messages.add(new Rewritten(message.id(), message.bodyQueue(), message.body() + stale, body));
            }
            messages.add(new Rewritten(1, 1, 1, body));
            String target = "q" + index / 4 % 3;
            return new Redrive(
                    queue,
                    stats == null ? 1 : stats.uid(),
                    index % 7 < 3,
                    target.equals(queue) ? "missing" : target,
                    messages);
        }

        private Command redriveCommand(String queue) {
            RedrivePage page = state.findRedrivePage(index, time(), 1 + random.nextInt(4));
            if (page != null) {
                RedriveStep stall = page.mayMove() && index % 7 == 0
                        ? page.stall(index % 2 == 0 ? RedriveStep.Shortage.DISK : RedriveStep.Shortage.HEAP)
                        : null;
                steps.add(
                        stall != null
                                ? stall
                                : page.prepare((bodyQueue, body) -> bodies.get(List.of(bodyQueue, body))));
            }
            if (page != null && random.nextInt(3) > 0) {
                return steps.get(Math.max(0, steps.size() - 1 - random.nextInt(5) / 3));
            }
            return random.nextInt(5) == 0 ? new CancelRedrive(queue, 1 + random.nextInt(8)) : startRedrive(queue);
        }

        private Command startRedrive(String queue) {
            ReplicatedQueueStats stats = state.stats(queue);
            String holder = stats == null ? null : stats.settings().deadLetterQueue();
            String target = random.nextBoolean() ? queue : anyQueue();
            int rate = random.nextInt(2) * 20;
            if (!target.equals(queue) && (target.equals(holder) || random.nextBoolean())) {
                return new StartRedrive(
                        queue, false, queue, random.nextInt(3) == 0, List.of(target), List.of(), null, rate, time());
            }
            List<Long> ids = random.nextInt(4) > 0
                    ? List.of()
                    : random.longs(5, 1, 30).boxed().toList();
            return new StartRedrive(
                    queue,
                    holder == null || ids.isEmpty(),
                    holder,
                    target.equals(queue),
                    List.of(target),
                    ids,
                    null,
                    rate,
                    time());
        }

        /** Prepares a move as the leader does, and returns it or one of those before. */
        private Command move(String after) {
            DeadLetterMoves.Candidates found = state.findMovableDeadLetters(after, 3);
            if (found != null) {
                moves.add(found.command(found.messages().stream()
                        .map(message ->
                                found.prepare(message, bodies.get(List.of(message.bodyQueue(), message.body())), null))
                        .toList()));
            }
            return moves.isEmpty() ? nack(after) : moves.get(Math.max(0, moves.size() - 1 - random.nextInt(3)));
        }

        /** Returns a message that usually has the queue's default delay and TTL. */
        private OutgoingMessage timed() {
            MessageBody message = plain();
            boolean hasOwnTimes = message.sentAtMillis() < 2;
            return new OutgoingMessage(message, hasOwnTimes ? 300 : -1, hasOwnTimes ? 600 : -1);
        }

        /** Has few distinct contents, so that a retry often matches the original. */
        private MessageBody plain() {
            return new MessageBody(new byte[random.nextInt(3) / 2], "text/plain", Map.of(), random.nextInt(9), null);
        }

        private Command sendEach(String queue) {
            List<OutgoingMessage> sendings = new ArrayList<>();
            for (int i = 0; i <= random.nextInt(3); i++) {
                int key = random.nextInt(12);
                boolean grouped = random.nextBoolean();
                MessageBody message = new MessageBody(
                        new byte[random.nextInt(20) == 0 ? 9 : key % 6],
                        "text/plain",
                        withTenant(grouped ? Map.of(ReservedHeaders.GROUP, "g" + key % 3) : Map.of()),
                        random.nextInt(100_000),
                        key < 6 ? "k" + key + grouped : null);
                sendings.add(new OutgoingMessage(
                        message,
                        grouped ? random.nextInt(2) - 1 : Math.max(-1, random.nextInt(4) * 200L - 1),
                        Math.max(-1, random.nextInt(5) * 300L - 300)));
            }
            return new SendEach(queue, sendings);
        }

        private long uid(String name) {
            ModelQueue queue = model.queues.get(name);
            return queue == null || random.nextInt(20) == 0 ? 1 + random.nextInt(9) : queue.uid;
        }

        private long anyDeadId(String name) {
            ModelQueue queue = model.queues.get(name);
            List<ReferenceModel.Message> dead = queue == null ? List.of() : queue.in(StoredState::isDead);
            return dead.isEmpty() ? anyId(name) : anyOf(dead).id;
        }

        private long anyId(String name) {
            ModelQueue queue = model.queues.get(name);
            List<Long> ids = queue == null ? List.of() : List.copyOf(queue.messages.keySet());
            return ids.isEmpty() || random.nextInt(5) == 0 ? 1 + random.nextInt(300) : anyOf(ids);
        }

        /**
         * Returns past deliveries, some of them long finished, but none acknowledged over 20 minutes ago, which may
         * have been evicted.
         */
        private List<Delivery> deliveries(String name) {
            ModelQueue queue = model.queues.get(name);
            long next = time() + 30; // an upper bound on the time of the next batch
            List<Delivery> all = queue == null
                    ? List.of()
                    : deliveriesByQueue.getOrDefault(queue.uid, List.of()).stream()
                            .filter(delivery -> !model.ackedBefore(queue, delivery, next - 1_200_000))
                            .toList();
            List<Delivery> chosen = new ArrayList<>();
            for (int i = 0; i < 1 + random.nextInt(3) && !all.isEmpty(); i++) {
                chosen.add(all.get(Math.max(0, all.size() - 1 - random.nextInt(12))));
            }
            return chosen.isEmpty() ? List.of(new Delivery(NEVER_SENT, 1)) : chosen;
        }

        private Delivery delivery(String queue) {
            return deliveries(queue).get(0);
        }

        private Command nack(String queue) {
            return new Nack(
                    queue,
                    uid(queue),
                    deliveries(queue),
                    NackType.values()[random.nextInt(3)],
                    random.nextInt(3) * 500L,
                    random.nextBoolean() ? message() : null);
        }

        private Command rewrite(String name) {
            ModelQueue queue = model.queues.get(name);
            ReferenceModel.Message message = queue == null ? null : queue.messages.get(anyId(name));
            if (message == null) {
                return new DeliveryCommand.PassTime(name);
            }
            Rewritten copy;
            if (message.progress != null && random.nextBoolean()) {
                copy = new Rewritten(message.id, queue.secondaryUid, message.progressBody, message.progress);
            } else if (message.error != null && random.nextBoolean()) {
                copy = new Rewritten(message.id, queue.secondaryUid, message.errorBody, message.error);
            } else {
                copy = new Rewritten(message.id, message.bodyQueue, message.body, message.content);
            }
            return new Rewrite(name, queue.uid, List.of(copy));
        }

        private Long limit(long step) {
            return random.nextInt(4) == 0 ? null : Long.valueOf(random.nextInt(3) * step);
        }

        private Map<Setting, Long> rate(Setting messages, long step, Setting period) {
            return Map.of(messages, random.nextInt(3) * step, period, 1_000L - 700L * random.nextInt(2));
        }

        /** Mostly returns taken messages, but sometimes an id not yet sent, or uses the uid of another queue. */
        private Command putBack(String name) {
            ModelQueue queue = model.queues.get(name);
            TreeMap<Long, MessageBody> back = new TreeMap<>();
            if (queue != null) {
                queue.returnable.forEach((id, message) -> {
                    if (random.nextInt(3) == 0) {
                        back.put(id, message.content);
                    }
                });
            }
            if (back.isEmpty() || random.nextInt(5) == 0) {
                back.put(NEVER_SENT, message());
            }
            long uid = queue == null || random.nextInt(8) == 0 ? 1 + random.nextInt(9) : queue.uid;
            return TestCommands.putBack(name, uid, back);
        }

        private MessageBody message() {
            return new MessageBody(
                    new byte[random.nextInt(9)], "text/plain", withTenant(Map.of()), random.nextInt(100_000), null);
        }

        private long serial(int member) {
            return state.lastSerial(node(member), epochs[member]);
        }

        private static UUID node(int member) {
            return new UUID(member - 1L, 7);
        }
    }

    /** A command that crashed the state, or left an unreadable snapshot, would stop every member permanently. */
    @Test
    @Tag("heavy")
    void noDecodableCommandBreaksTheState() {
        Run run = new Run(0, InjectedBug.NONE);
        run.run();
        List<Run.Sent> batches = run.sent.stream().flatMap(List::stream).toList();
        QueueState state = run.state;
        for (long seed = 0; seed < 6_000 + 125L * SEEDS; seed++) {
            Random random = new Random(seed);
            byte[] bytes = Mutations.mutated(
                    batches.get(random.nextInt(batches.size())).batch(), random);
            List<Command> commands;
            try {
                commands = CommandCodec.decode(bytes).commands();
            } catch (MalformedBytesException rejected) {
                continue;
            }
            state = seed % 100 == 0 ? new QueueState(MAX_QUEUES) : state;
            var batch = new CommandBatch(TIMER_NODE, 1, state.lastSerial(TIMER_NODE, 1) + 1, commands);
            state.apply(state.appliedIndex() + 1, state.time() + 20, batch, Changes.NONE);
            assertThat(QueueState.restore(state.snapshot()).hash())
                    .as("seed %d", seed)
                    .isEqualTo(state.hash());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3, 5})
    @Tag("slow")
    void corruptedSnapshotsAreRejectedOrRoundTrip(long scenario) {
        Run run = new Run(scenario, InjectedBug.NONE);
        run.run();
        byte[] snapshot = run.state.snapshot();
        int refused = 0;
        for (long seed = 0; seed < 20_000; seed++) {
            byte[] bytes = Mutations.mutated(snapshot, new Random(seed));
            try {
                assertThat(QueueState.restore(bytes).snapshot())
                        .as("seed %d", seed)
                        .isEqualTo(bytes);
            } catch (MalformedBytesException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(5_000, 19_999);
    }
}
