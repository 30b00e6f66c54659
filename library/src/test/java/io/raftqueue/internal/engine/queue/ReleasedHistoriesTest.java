package io.raftqueue.internal.engine.queue;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.CommandTag;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.SettleAnyDelivery;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.AckAndSend;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.SendingCommand.SendMode;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replaying a release's batches must yield the results and state that the release produced, because an old log is
 * reapplied next to members that still run it. The checksums were recorded with that release. When this test fails, fix
 * the code, not the checksums: any change in behaviour needs a new level.
 */
@Tag("deterministic")
@Tag("heavy")
class ReleasedHistoriesTest {
    private static final UUID[] NODES = {new UUID(1, 1), new UUID(2, 1), new UUID(-3, 1)};

    /**
     * @param level the release's newest level; the first batches use level 1 if the seed is odd
     * @param size the size of the largest takes and sends
     * @param checksums a checksum of all results, and one of the final state. From level 7 on, the first also covers
     *     the bytes of the commands and of earlier snapshots, and from level 9 on, lookups of outcomes
     */
    @ParameterizedTest
    @CsvSource({
        "5, 1, 5, e45fc3ad-be1fb5a6",
        "5, 2, 5, f87c1403-dc3f9bf9",
        "5, 3, 5, f3259088-f34bc6fe",
        "5, 4, 5, ac1a85fd-f64f5fbe",
        "5, 5, 5, 96f11676-929434a7",
        "5, 6, 5, 58b9c9d1-e92b3de0",
        "5, 7, 5, b1bb02d7-fefe9867",
        "5, 8, 5, 42f81cf1-da506d6f",
        "6, 1, 5, 28d07d07-1c85ee39",
        "6, 2, 5, 8555323f-b4936e2a",
        "6, 3, 5, ad1e8736-e69d6079",
        "6, 4, 5, c8d54c37-c26e839c",
        "7, 1, 5, 55413a94-a6da0d9b",
        "7, 2, 5, e7b69ad7-b7209889",
        "7, 3, 5, d340ea8d-314cb855",
        "7, 4, 5, 897890b9-f9580ed5",
        "7, 5, 5, a203dfdf-5d20de93",
        "7, 6, 5, 0b8a49fa-4e8be54e",
        "8, 1, 5, c9059e14-3f684fa8",
        "8, 2, 5, 678d290f-7a6e1008",
        "8, 3, 5, 06f0bf05-c0b6486a",
        "8, 4, 5, e42b4d0c-77866ff0",
        "9, 1, 5, 8c4dc00c-9fa0dbcf",
        "9, 2, 5, 145b8098-67594772",
        "9, 3, 5, 3f77bd62-96be4c85",
        "9, 4, 5, 45c90745-8d1ee4ad",
        "10, 1, 5, 12c58b12-af663049",
        "10, 2, 5, 5714271c-6959f76f",
        "10, 3, 5, d5c748e8-0b658941",
        "10, 4, 5, e15abcfa-e1a7d36a",
        "11, 1, 5, a792f05e-7d405e8e",
        "11, 2, 5, a2f0f34b-9a753384",
        "11, 3, 5, eee80f32-58fc7aec",
        "11, 4, 5, e09c6529-b63d79a0",
    })
    void replayMatchesTheRelease(int level, long seed, int size, String checksums) {
        assertThat(new History(level, seed, size).run()).isEqualTo(checksums);
    }

    @ParameterizedTest
    @CsvSource({
        "5, 11, 60, 77b761c4-34e7eace",
        "5, 12, 60, 45948d9b-b82c66d9",
        "5, 13, 60, 97a0881a-fd2ac745",
        "5, 14, 60, f190d83b-6f925f0e",
        "5, 21, 4000, b0b48361-c5452f82",
        "5, 22, 4000, 69ad41a5-d436e60c",
        "6, 11, 60, c3b0af07-83d5e151",
        "6, 12, 60, d08f6be1-c43ced1f",
        "6, 21, 4000, 415aaf7e-91810378",
        "6, 22, 4000, 89f20cc5-072e9125",
        "7, 11, 60, 9cf63560-c5417ce3",
        "7, 12, 60, 7bd96b84-2a1010a7",
        "7, 13, 60, bf1713f4-d494643f",
        "7, 14, 60, a5fae885-c06dea13",
        "7, 21, 4000, 133019dc-62f2527a",
        "7, 22, 4000, d518e3a1-bc7667d7",
        "8, 11, 60, 6d4a7941-562d0654",
        "8, 12, 60, a2991541-42de94b3",
        "8, 21, 4000, 153c7800-819ecfcd",
        "8, 22, 4000, 591eb2b6-d008e1e5",
        "9, 11, 60, 5efe693a-e35cb1e0",
        "9, 12, 60, be70fd2b-b3781dcc",
        "9, 21, 4000, 1944e310-840a1b77",
        "9, 22, 4000, 17130ca7-5f475f10",
        "10, 11, 60, 83acf2c8-27d36473",
        "10, 12, 60, 968786ab-1705be3e",
        "10, 21, 4000, 98378bc9-c7f3ee56",
        "10, 22, 4000, 63ff9442-24a05cb6",
        "11, 11, 60, 0afeabc7-ffd4ab35",
        "11, 12, 60, 7ccbc3f6-941b5455",
        "11, 21, 4000, 33b12a74-0d571a4f",
        "11, 22, 4000, 5e962d97-87378cf9",
    })
    @Tag("gate")
    void replayOfLargeBatchesMatchesTheRelease(int level, long seed, int size, String checksums) {
        replayMatchesTheRelease(level, seed, size, checksums);
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 8, 9, 10})
    void historiesContainEveryCommandOfTheirLevel(int level) {
        var history = new History(level, 2, 5);
        history.run();
        assertThat(history.tags)
                .containsAll(Stream.of(CommandTag.values())
                        .filter(tag -> tag.level == level)
                        .toList());
    }

    @Test
    void historiesOfLevel9ReachEveryKindOfOutcome() {
        var history = new History(9, 2, 5);
        history.run();
        assertThat(history.outcomes).containsAll(EnumSet.range(OutcomeKind.READY, OutcomeKind.MOVED));
    }

    /** Covers the rules of level 8 that random histories do not reach. */
    @Test
    void rareRulesOfLevel8MatchTheRelease() {
        var script = new Script();

        // More than 1,000 queues, and a purge that takes several entries
        script.apply(IntStream.range(0, 1_100)
                .mapToObj(number -> new Command.Configure("q" + number, 0, 0))
                .toArray(Command[]::new));
        for (int i = 0; i < 10; i++) {
            script.send("q0", 500, Map.of(ReservedHeaders.GROUP, "g" + i));
        }
        script.apply(new Command.Purge("q0"));
        for (int i = 0; i < 3; i++) {
            script.apply(new DeliveryCommand.PassTime("q0"));
        }

        // The first dead letter of a group fails again after the move of both was prepared
        script.apply(new Command.Configure(
                "q1", Map.of(), new ConfigureOptions(Precondition.NONE, "q2", Map.of(), Set.of(), 1)));
        script.send("q1", 2, Map.of(ReservedHeaders.GROUP, "g"));
        script.rejectNext("q1");
        script.rejectNext("q1");
        DeadLetterMoves.Candidates found = script.state.findMovableDeadLetters("", 2);
        Command move = found.command(found.messages().stream()
                .map(dead -> found.prepare(dead, Script.body(Map.of(ReservedHeaders.GROUP, "g")), "broken"))
                .toList());
        script.apply(new DeliveryCommand.Requeue("q1", 0, 1));
        script.rejectNext("q1");
        script.apply(move);

        assertThat("%08x".formatted(script.checksum.getValue())).isEqualTo("25606084");
    }

    /** Random histories remove no members. */
    @Test
    void closedSessionsOfLevel11MatchTheRelease() {
        var state = new QueueState(1);
        for (int index = 1; index <= 1_100; index++) {
            var member = new UUID(index % 7, index);
            state.retainSessions(Set.of(member));
            var batch = new CommandBatch(11, member, index, 1, List.of(new Command.Purge("q0")));
            assertThat(state.apply(index, index, batch, Changes.NONE)).isInstanceOf(BatchResult.Applied.class);
        }

        var checksum = new CRC32();
        checksum.update(state.snapshot());
        assertThat("%08x".formatted(checksum.getValue())).isEqualTo("b2009c12");
    }

    /** Applies batches of level 8, and keeps a checksum of their results and of the state after each. */
    private static final class Script {
        private final QueueState state = new QueueState(1_000);
        private final CRC32 checksum = new CRC32();

        static MessageBody body(Map<String, String> headers) {
            return new MessageBody(new byte[1], "", headers, 1, null);
        }

        Result apply(Command... commands) {
            long index = state.appliedIndex() + 1;
            var batch = new CommandBatch(8, NODES[0], 1, index, List.of(commands));
            List<Result> results = ((BatchResult.Applied) state.apply(index, index, batch, Changes.NONE)).results();
            checksum.update(ResultCodec.encode(results));
            checksum.update(state.snapshot());
            return results.get(0);
        }

        void send(String queue, int count, Map<String, String> headers) {
            apply(new SendEach(queue, Collections.nCopies(count, new OutgoingMessage(body(headers), -1, -1))));
        }

        void rejectNext(String queue) {
            var leased = (Result.Leased) apply(new Lease(queue, 1, 0, 0, 7));
            var delivery = new Delivery(leased.firstId(), leased.entry());
            apply(new Nack(queue, leased.queueUid(), List.of(delivery), NackType.REJECT, -1, null));
        }
    }

    /** Has its own command generator, because those of other tests change with the newest rules. */
    private static final class History {
        private static final Command IDLE = new DeliveryCommand.PassTime("q0");

        private final int newest;
        private final int size;
        private final SplittableRandom random;
        private final QueueState state = new QueueState(6);
        private final CRC32 resultsChecksum = new CRC32();
        private final long[] epochs = {1, 1, 1};
        private final ArrayDeque<Result.Leased> leased = new ArrayDeque<>();
        private final ArrayDeque<Result.Taken> taken = new ArrayDeque<>();
        private final Set<CommandTag> tags = EnumSet.noneOf(CommandTag.class);
        private final Set<OutcomeKind> outcomes = EnumSet.noneOf(OutcomeKind.class);
        private int level;
        private long time;

        History(int level, long seed, int size) {
            this.newest = level;
            this.size = size;
            this.random = new SplittableRandom(seed);
            this.level = seed % 2 == 1 ? 1 : level;
        }

        String run() {
            int steps = size > 1_000 ? 400 : 3_000;
            for (int index = 1; index <= steps; index++) {
                level = index == steps / 10 ? newest : level;
                time += random.nextInt(40) == 0 ? random.nextInt(900_000) : random.nextInt(200);
                int member = random.nextInt(3);
                epochs[member] += random.nextInt(300) == 0 ? 1 : 0;
                long serial = state.lastSerial(NODES[member], epochs[member]) + 1;
                List<Command> commands = new ArrayList<>();
                for (int i = random.nextInt(4); i >= 0; i--) {
                    commands.add(command());
                }
                commands.forEach(command -> tags.add(command.tag()));
                if (level >= 7 && random.nextInt(200) == 0) {
                    long outage = random.nextInt(60_000);
                    state.advanceWallClock(state.wallClockOffset() + outage);
                }
                byte[] bytes =
                        CommandCodec.encode(new CommandBatch(level, NODES[member], epochs[member], serial, commands));
                BatchResult outcome = state.apply(index, time, CommandCodec.decode(bytes), Changes.NONE);
                List<Result> results = ((BatchResult.Applied) outcome).results();
                results.forEach(this::remember);
                resultsChecksum.update(ResultCodec.encode(results));
                if (newest >= 7) {
                    // The last snapshot alone would miss state that is gone by then.
                    resultsChecksum.update(bytes);
                    resultsChecksum.update(index % 50 == 0 ? state.snapshot() : new byte[0]);
                }
                if (level >= 9 && index % 10 == 0) {
                    lookUpOutcomes();
                }
            }
            CRC32 all = new CRC32();
            all.update(state.snapshot());
            return "%08x-%08x".formatted(resultsChecksum.getValue(), all.getValue());
        }

        private void lookUpOutcomes() {
            String queue = queue();
            long near = idIn(queue, StoredState.READY, StoredState.LEASED);
            for (long id = Math.max(1, near - 50); id < near + 50; id++) {
                OutcomeKind kind = state.outcome(new OutcomeLookup(queue, id)).kind();
                outcomes.add(kind);
                resultsChecksum.update(kind.number());
            }
        }

        private void remember(Result result) {
            if (result instanceof Result.Runs runs) {
                runs.parts().forEach(this::remember);
            } else if (result instanceof Result.Leased subset && subset.count() > 0) {
                leased.add(subset);
            } else if (result instanceof Result.Taken subset && subset.count() > 0) {
                taken.add(subset);
            }
            if (leased.size() > 12) {
                leased.remove();
            }
            if (taken.size() > 6) {
                taken.remove();
            }
        }

        @SuppressWarnings("DistinctVarargsChecker") // two independent draws
        private String queue() {
            return "q" + Math.min(random.nextInt(7), random.nextInt(7));
        }

        private Command command() {
            return switch (level) {
                case 1 -> level1Command();
                case 7 -> level7Command();
                case 8 -> level8Command();
                case 9 -> level9Command();
                case 10, 11 -> level10Command();
                default -> anyCommand();
            };
        }

        private Command level1Command() {
            String queue = queue();
            return switch (random.nextInt(12)) {
                case 0 -> new Command.DeleteQueue(queue);
                case 1 -> new Command.Purge(queue);
                case 2 -> new Command.Configure(queue, random.nextInt(3) * 40L * size, random.nextInt(3) * 400L * size);
                case 3, 4, 5 -> new Command.Take(queue, 1 + random.nextInt(size));
                case 6, 7 -> new Command.SendAll(queue, Collections.nCopies(1 + random.nextInt(size), message(null)));
                default -> new Command.Send(queue, message(null));
            };
        }

        private Command anyCommand() {
            String queue = queue();
            return switch (random.nextInt(40)) {
                case 0, 1, 2, 3, 4, 5, 6, 7 -> level1Command();
                case 8 -> settings(queue);
                case 9, 10, 11 -> new Command.Take(queue, 1 + random.nextInt(size), random.nextInt(3) * 9L * size);
                case 12, 13, 14, 15 -> putBack(queue);
                case 16, 17, 18, 19, 20, 21 ->
                    new Lease(
                            queue,
                            1 + random.nextInt(size),
                            random.nextInt(3) * 9L * size,
                            random.nextInt(3) * 2_000L,
                            7);
                case 22, 23, 24, 25, 26 -> forAnyLease(this::settle);
                case 27 -> new DeliveryCommand.Requeue(queue, 0, 1 + random.nextInt(size));
                case 28 -> new DeliveryCommand.Delete(queue, 1 + random.nextInt(100 * size));
                case 29 -> random.nextInt(5) == 0 ? new DeliveryCommand.PurgeDead(queue) : rewrite(queue);
                case 30 -> new DeliveryCommand.PassTime(queue);
                default -> sendEach(queue);
            };
        }

        private Command level7Command() {
            String queue = queue();
            return switch (random.nextInt(40)) {
                case 0, 1, 2, 3, 4, 5 -> sendWithMode(queue);
                case 6 -> new SendingCommand.SendMany(queue, List.of(targeted(queue), targeted(queue())));
                case 7 -> new SendingCommand.Cancel(queue, name());
                case 8, 9, 10, 11 ->
                    new Lease(
                            queue,
                            1 + random.nextInt(size),
                            random.nextInt(3) * 9L * size,
                            random.nextInt(8) == 0 ? Lease.INSTANT : random.nextInt(3) * 2_000L,
                            7,
                            random.nextBoolean() ? "c" + random.nextInt(3) : null,
                            random.nextBoolean(),
                            random.nextInt(2) * time);
                case 12, 13 -> new Command.Take(queue, 1 + random.nextInt(size), 0, true);
                case 14 -> new DeliveryCommand.MakeReady(queue, idIn(queue, StoredState.DELAYED, StoredState.LEASED));
                case 15 ->
                    new DeliveryCommand.RequeueEdited(
                            queue, idIn(queue, StoredState.FAILED, StoredState.REJECTED), message(null));
                case 16, 17 -> settingsWithOptions(queue);
                case 18, 19 -> moveDeadLetters();
                case 20, 21, 22 -> forAnyLease(this::settleWithOptions);
                default -> anyCommand();
            };
        }

        private Command level8Command() {
            String queue = queue();
            return switch (random.nextInt(60)) {
                case 0, 1, 2, 3, 4, 5 -> leaseInOrder(queue);
                case 6, 7, 8 -> sendGroups(queue);
                case 9, 10, 11 -> forAnyLease(this::settleAsSqs);
                case 12, 13, 14 -> rejectRun();
                case 15 ->
                    new ShortenDelays(
                            queue,
                            random.nextInt(3_000),
                            random.nextInt(20 * size),
                            random.nextInt(400 * size),
                            state.appliedIndex() - random.nextInt(2) * state.appliedIndex() / 50);
                case 16 ->
                    new ExtendExpiry(queue, random.nextInt(30_000), random.nextInt(4) * 20_000L, random.nextInt(size));
                case 17 -> redrive(queue);
                case 18, 19 -> startRedrive(queue);
                case 20, 21, 22, 23 -> redriveStep();
                case 24 ->
                    random.nextBoolean()
                            ? new CancelRedrive(queue, 1 + random.nextInt(3))
                            : new Command.Configure(queue, Map.of(Setting.PIPELINED_RECEIVES, random.nextLong(2)));
                default -> level7Command();
            };
        }

        private Command level9Command() {
            String queue = queue();
            return switch (random.nextInt(60)) {
                case 0, 1, 2, 3, 4, 5, 6, 7 -> sendOfTenants(queue);
                case 8 -> tenantSettings(queue);
                case 9, 10 ->
                    new PurgeTenant(
                            queue,
                            tenant(),
                            idIn(queue, StoredState.LEASED, StoredState.DELAYED) + random.nextInt(2) * 4L * size,
                            1 + random.nextInt(Math.min(size, PurgeTenant.MAX_MESSAGES)));
                case 11, 12, 13 -> leaseInOrder(queue).asTrackedOnly();
                case 14 -> subscribe(topic());
                case 15 -> new Unsubscribe(topic(), queue);
                case 16, 17 ->
                    new Command.Configure(queue, Map.of(Setting.KEEP_OUTCOMES, random.nextInt(9) * 400_000L));
                case 18, 19, 20, 21 -> leased.isEmpty() ? IDLE : ackWithResults(leased.removeLast());
                case 22 -> new LimitOutcomes(queue, 1 + random.nextInt(3_000));
                default -> level8Command();
            };
        }

        private Command level10Command() {
            String queue = queue();
            return switch (random.nextInt(40)) {
                case 0, 1, 2, 3 -> forAnyLease(this::storeProgress);
                case 4, 5 -> new CancelMessage(queue, idIn(queue, StoredState.LEASED, StoredState.DELAYED));
                case 6 ->
                    random.nextBoolean()
                            ? new ForgetRecords(queue, random.nextInt(size), random.nextInt(size))
                            : new MergeBuckets(queue, MergeBuckets.MIN_LIMIT + random.nextInt(size));
                default -> level9Command();
            };
        }

        private Command forAnyLease(Function<Result.Leased, Command> command) {
            return leased.isEmpty() ? IDLE : command.apply(List.copyOf(leased).get(random.nextInt(leased.size())));
        }

        private static List<Delivery> firstOf(Result.Leased run) {
            return IntStream.range(0, Math.min(run.count(), 20))
                    .mapToObj(i -> new Delivery(run.firstId() + i, run.entry()))
                    .toList();
        }

        private String queueOf(Result.Leased run) {
            return queueOf(run.queueUid(), "q0");
        }

        private Command storeProgress(Result.Leased run) {
            var delivery = new Delivery(run.firstId() + random.nextInt(run.count()), run.entry());
            return new StoreProgress(queueOf(run), run.queueUid(), delivery, message(null));
        }

        @SuppressWarnings("DistinctVarargsChecker") // two independent draws
        private String tenant() {
            return "t" + Math.min(random.nextInt(5), random.nextInt(5));
        }

        /** Only two queues become topics, so that the other queues keep storing their sends. */
        private String topic() {
            return random.nextBoolean() ? "q2" : "q4";
        }

        private Command sendOfTenants(String queue) {
            List<OutgoingMessage> all = new ArrayList<>();
            for (int i = random.nextInt(Math.min(size, 100)); i >= 0; i--) {
                all.add(random.nextInt(12) == 0 ? withoutTenant() : withTenant());
            }
            return new SendEach(queue, all, new SendMode(false, false, null));
        }

        /** Returns a large message, or a retry that may have gained or lost the mark of a request's trace. */
        private OutgoingMessage withoutTenant() {
            Map<String, String> headers =
                    random.nextBoolean() ? Map.of(ReservedHeaders.TRACE_OF_REQUEST, "1") : Map.of();
            MessageBody body = random.nextInt(8) == 0
                    ? new MessageBody(new byte[random.nextInt(100_000)], "", headers, time, null)
                    : message("marked" + random.nextInt(size)).withHeaders(headers);
            return new OutgoingMessage(body, -1, -1);
        }

        private OutgoingMessage withTenant() {
            OutgoingMessage plain = random.nextInt(4) == 0 ? scheduled() : sending(null);
            Map<String, String> headers = new TreeMap<>(plain.message().headers());
            headers.put(ReservedHeaders.TENANT, tenant());
            headers.put("type", "v" + random.nextInt(12));
            Scheduling scheduling = plain.scheduling();
            return new OutgoingMessage(
                    plain.message().withHeaders(headers),
                    plain.delayMillis(),
                    plain.timeToLiveMillis(),
                    new Scheduling(scheduling.priority(), scheduling.onName(), false, false, true));
        }

        private Command tenantSettings(String queue) {
            Map<Setting, Long> settings = Map.ofEntries(
                    entry(Setting.TENANT_MAX_LEASED, random.nextInt(2) * random.nextLong(size)),
                    entry(Setting.TENANT_RATE_MESSAGES, random.nextInt(2) * random.nextLong(size)),
                    entry(Setting.TENANT_RATE_PERIOD, 500L + random.nextInt(5_000)),
                    entry(Setting.TENANT_MAX_MESSAGES, random.nextInt(3) * 2L * size),
                    entry(Setting.FAIR_RECEIVES, random.nextLong(2)));
            return new Command.Configure(queue, settings);
        }

        private Command subscribe(String topic) {
            List<HeaderFilter.Term> terms = Stream.of(
                            new HeaderFilter.Term("type", HeaderFilter.Match.EQUALS, "v2"),
                            new HeaderFilter.Term("type", HeaderFilter.Match.PREFIX, "v1"),
                            new HeaderFilter.Term("type", HeaderFilter.Match.ABSENT, ""),
                            new HeaderFilter.Term(ReservedHeaders.TENANT, HeaderFilter.Match.EQUALS, "t0"))
                    .filter(term -> random.nextInt(4) == 0)
                    .toList();
            var subscriber = new Subscriber(otherQueue(topic), new HeaderFilter(terms), random.nextBoolean());
            return new Subscribe(topic, List.of(subscriber), random.nextBoolean(), time);
        }

        private Command ackWithResults(Result.Leased run) {
            String queue = queueOf(run);
            List<Delivery> deliveries = firstOf(run);
            DeliveryCommand.SettleCommand ack = switch (random.nextInt(3)) {
                case 0 -> new DeliveryCommand.Ack(queue, run.queueUid(), deliveries);
                case 1 -> new SettleAnyDelivery(queue, run.queueUid(), deliveries, SettleAnyDelivery.ACK);
                default ->
                    new AckAndSend(
                            queue, run.queueUid(), deliveries.get(0), List.of(new TargetedSend(queue(), withTenant())));
            };
            List<Integer> positions = List.of(random.nextInt(ack.deliveries().size()));
            return switch (random.nextInt(5)) {
                case 0 -> AckWithResults.ofUnprocessed(ack);
                case 1 -> new AckWithResults(ack, positions, List.of());
                default -> new AckWithResults(ack, positions, List.of(message(null)));
            };
        }

        private Lease leaseInOrder(String queue) {
            int runLength = random.nextInt(5);
            return new Lease(
                    queue,
                    1 + random.nextInt(size),
                    0,
                    random.nextInt(3) * 2_000L,
                    7,
                    null,
                    true,
                    random.nextInt(2) * time,
                    runLength == 0 || random.nextBoolean(),
                    new DeliveryCommand.Pipelining(runLength, runLength > 0 && random.nextBoolean()));
        }

        /** Sends few groups, which form runs; messages with what remains of a queue's TTL; and retries with other traces. */
        private Command sendGroups(String queue) {
            List<OutgoingMessage> all = new ArrayList<>();
            for (int i = random.nextInt(Math.min(size, 20)); i >= 0; i--) {
                boolean keyed = random.nextInt(5) == 0;
                Map<String, String> headers = keyed
                        ? Map.of(ReservedHeaders.REQUEST_TRACE, "t" + random.nextInt(9))
                        : Map.of(ReservedHeaders.GROUP, "g" + random.nextInt(2));
                boolean ttlFromQueue = !keyed && random.nextInt(4) == 0;
                all.add(new OutgoingMessage(
                        message(keyed ? "traced" + random.nextInt(size) : null).withHeaders(headers),
                        -1,
                        ttlFromQueue ? 9_000 : -1,
                        new Scheduling(0, Scheduling.OnName.UNNAMED, false, ttlFromQueue, false)));
            }
            return new SendEach(queue, all, new SendMode(false, false, null));
        }

        private Command settleAsSqs(Result.Leased run) {
            String queue = queueOf(run);
            var deliveries = List.of(new Delivery(run.firstId() + random.nextInt(run.count()), run.entry()));
            return random.nextInt(3) == 0
                    ? new DeliveryCommand.AckLeased(queue, run.queueUid(), deliveries)
                    : new SettleAnyDelivery(
                            queue,
                            run.queueUid(),
                            deliveries,
                            random.nextBoolean() ? SettleAnyDelivery.ACK : random.nextInt(3) * 1_500L);
        }

        /** Supplies the redrives with dead letters. */
        private Command rejectRun() {
            if (leased.isEmpty()) {
                return IDLE;
            }
            Result.Leased run = leased.getLast();
            return new Nack(queueOf(run), run.queueUid(), firstOf(run), NackType.REJECT, -1, null);
        }

        private String otherQueue(String queue) {
            String other = queue();
            return other.equals(queue) ? otherQueue(queue) : other;
        }

        private Command redrive(String queue) {
            boolean dead = random.nextBoolean();
            Set<StoredState> states = dead
                    ? EnumSet.of(StoredState.FAILED, StoredState.REJECTED)
                    : EnumSet.of(StoredState.READY, StoredState.DELAYED);
            List<Rewritten> messages = copies(state.messages(queue, states, 0, 3));
            return messages.isEmpty()
                    ? new DeliveryCommand.PassTime(queue)
                    : new Redrive(queue, state.stats(queue).uid(), dead, otherQueue(queue), messages);
        }

        private Command startRedrive(String queue) {
            String other = otherQueue(queue);
            int rate = random.nextInt(2) * random.nextInt(5 * size);
            List<Long> all = List.of();
            return switch (random.nextInt(5)) {
                case 0 -> new StartRedrive(queue, true, null, false, List.of(other), all, null, rate, time);
                case 1 -> new StartRedrive(queue, true, other, true, List.of(queue), all, null, rate, time);
                case 2 ->
                    new StartRedrive(queue, false, queue, random.nextBoolean(), List.of(other), all, null, rate, time);
                case 3 -> {
                    List<Long> ids = List.of(idIn(queue, StoredState.FAILED, StoredState.REJECTED));
                    yield new StartRedrive(queue, true, null, true, List.of(queue), ids, null, rate, time);
                }
                default -> new StartRedrive(queue, true, null, true, List.of(queue), all, null, rate, time);
            };
        }

        private Command redriveStep() {
            RedrivePage page = state.findRedrivePage(random.nextInt(9), time, 1 + random.nextInt(Math.min(size, 100)));
            if (page == null) {
                return rejectRun();
            }
            RedriveStep step = page.mayMove() && random.nextInt(8) == 0
                    ? page.stall(random.nextBoolean() ? RedriveStep.Shortage.DISK : RedriveStep.Shortage.HEAP)
                    : page.prepare((bodyQueue, body) -> message(null).withHeaders(origin()));
            return step == null ? rejectRun() : step;
        }

        private Map<String, String> origin() {
            String source = queue();
            return Map.of(ReservedHeaders.ORIGIN, source + " 1 1 " + source);
        }

        private String name() {
            return "n" + random.nextInt(6);
        }

        private long idIn(String queue, StoredState first, StoredState second) {
            List<StoredMessage> found = state.messages(queue, EnumSet.of(first, second), 0, 5);
            return found.isEmpty() ? 1 : found.get(random.nextInt(found.size())).id();
        }

        private Command sendWithMode(String queue) {
            boolean retried = random.nextInt(4) == 0;
            List<OutgoingMessage> all = new ArrayList<>();
            for (int i = random.nextInt(Math.min(size, 20)); i >= 0; i--) {
                all.add(retried ? sending(null) : scheduled());
            }
            var mode = new SendMode(
                    random.nextInt(4) == 0, random.nextBoolean(), retried ? "r" + random.nextInt(9) : null);
            return new SendEach(queue, all, mode);
        }

        private TargetedSend targeted(String queue) {
            return new TargetedSend(queue, scheduled());
        }

        private OutgoingMessage scheduled() {
            int priority = random.nextInt(2) * random.nextInt(10);
            Scheduling.OnName onName = List.of(
                            Scheduling.OnName.UNNAMED, Scheduling.OnName.REPLACE, Scheduling.OnName.KEEP)
                    .get(random.nextInt(3));
            Map<String, String> headers = new TreeMap<>();
            if (priority > 0) {
                headers.put(":priority", Integer.toString(priority));
            }
            if (onName != Scheduling.OnName.UNNAMED) {
                headers.put(":name", name());
            }
            long delay = random.nextInt(4) / 3 * 2_000L - 1;
            return new OutgoingMessage(
                    message(random.nextInt(5) == 0 ? "k" + random.nextInt(90 * size) : null)
                            .withHeaders(headers),
                    delay,
                    random.nextInt(4) / 3 * 5_000L - 1,
                    new Scheduling(priority, onName, delay > 0 && random.nextBoolean()));
        }

        private Command settingsWithOptions(String queue) {
            if (random.nextInt(6) == 0) {
                var create = new ConfigureOptions(Precondition.ABSENT, null, Map.of(), Set.of(), time);
                return new Command.Configure(queue, Map.of(Setting.FIFO, 1L), create);
            }
            Map<Setting, Long> settings = Map.ofEntries(
                    entry(Setting.MAX_LEASED, random.nextInt(3) * 2L * size),
                    entry(Setting.RATE_MESSAGES, random.nextInt(3) / 2 * 2L * size),
                    entry(Setting.RATE_PERIOD, 500L + random.nextInt(2_000)),
                    entry(Setting.MAX_MESSAGE_BYTES, random.nextInt(6) / 5 * 10L),
                    entry(Setting.MAX_DELIVERIES, random.nextLong(3)));
            var options = new ConfigureOptions(
                    random.nextBoolean() ? Precondition.NONE : Precondition.EXISTS,
                    random.nextInt(4) == 0 ? "" : random.nextInt(4) == 0 ? null : queue(),
                    Map.of("l" + random.nextInt(4), "v" + random.nextInt(4)),
                    Set.of("l" + random.nextInt(4)),
                    time);
            return new Command.Configure(queue, settings, options);
        }

        private Command moveDeadLetters() {
            DeadLetterMoves.Candidates found = state.findMovableDeadLetters("", size);
            if (found == null) {
                return forAnyLease(this::settle);
            }
            return found.command(found.messages().stream()
                    .map(dead -> found.prepare(dead, message(null), "broken"))
                    .toList());
        }

        private Command settleWithOptions(Result.Leased run) {
            String queue = queueOf(run);
            var delivery = new Delivery(run.firstId(), run.entry());
            return random.nextBoolean()
                    ? new DeliveryCommand.Extend(
                            queue, run.queueUid(), List.of(delivery), random.nextInt(3) * 1_500L, true)
                    : new AckAndSend(queue, run.queueUid(), delivery, List.of(targeted(queue())));
        }

        private String queueOf(long uid, String ifDeleted) {
            return state.allStats().stream()
                    .filter(item -> item.uid() == uid)
                    .findFirst()
                    .map(ReplicatedQueueStats::name)
                    .orElse(ifDeleted);
        }

        private Command settings(String queue) {
            Map<Setting, Long> settings = Map.ofEntries(
                    entry(Setting.MAX_DELIVERIES, random.nextLong(4)),
                    entry(Setting.DELAY, random.nextInt(3) / 2 * 700L),
                    entry(Setting.TIME_TO_LIVE, random.nextInt(2) * 20_000L),
                    entry(Setting.KEEP_EXPIRED, random.nextLong(2)),
                    entry(Setting.DEDUPLICATION_WINDOW, random.nextInt(4) * 50_000L),
                    entry(Setting.PAUSED, random.nextLong(8) / 7));
            return new Command.Configure(queue, settings);
        }

        private Command settle(Result.Leased run) {
            String queue = queueOf(run);
            List<Delivery> subset = new ArrayList<>();
            for (int i = random.nextInt(3);
                    i < run.count() && subset.size() < DeliveryCommand.MAX_DELIVERIES;
                    i += 1 + i % 5 / 4) {
                subset.add(new Delivery(run.firstId() + i, run.entry()));
            }
            if (subset.isEmpty()) {
                subset.add(new Delivery(run.firstId(), run.entry()));
            }
            return switch (random.nextInt(10)) {
                case 0, 1, 2 ->
                    new Nack(
                            queue,
                            run.queueUid(),
                            subset,
                            NackType.values()[random.nextInt(3)],
                            random.nextInt(3) * 900L - 1,
                            random.nextBoolean() ? message(null) : null);
                case 3 -> new DeliveryCommand.Extend(queue, run.queueUid(), subset, random.nextInt(9_000));
                case 4, 5, 6 ->
                    new AckAndSend(
                            queue,
                            run.queueUid(),
                            subset.get(0),
                            List.of(
                                    new TargetedSend(queue(), message(null)),
                                    new TargetedSend(queue(), sending(null))));
                default -> new DeliveryCommand.Ack(queue, run.queueUid(), subset);
            };
        }

        private Command putBack(String queue) {
            Result.Taken run = taken.isEmpty() ? null : taken.removeLast();
            if (run == null) {
                return new Command.Take(queue, 1);
            }
            String from = queueOf(run.queueUid(), queue);
            List<Command.Returned> back = new ArrayList<>();
            for (int i = 0; i < run.count(); i++) {
                back.add(new Command.Returned(run.firstId() + i, message(null)));
            }
            return new Command.PutBack(from, run.queueUid(), back);
        }

        private Command rewrite(String queue) {
            List<StoredMessage> subset = state.messages(queue, Collections.singleton(StoredState.READY), 0, 3);
            ReplicatedQueueStats stats = state.stats(queue);
            if (subset.isEmpty() || stats == null) {
                return new DeliveryCommand.PassTime(queue);
            }
            return new Rewrite(queue, stats.uid(), copies(subset));
        }

        private List<Rewritten> copies(List<StoredMessage> messages) {
            return messages.stream()
                    .map(item -> new Rewritten(item.id(), item.bodyQueue(), item.body(), message(null)))
                    .toList();
        }

        private Command sendEach(String queue) {
            List<OutgoingMessage> all = new ArrayList<>();
            for (int i = random.nextInt(Math.min(size, 500)); i >= 0; i--) {
                all.add(sending(random.nextInt(3) == 0 ? "k" + random.nextInt(9 * size) : null));
            }
            return new SendEach(queue, all);
        }

        private OutgoingMessage sending(String key) {
            boolean grouped = key == null && random.nextInt(4) == 0;
            MessageBody message = message(key);
            return new OutgoingMessage(
                    grouped
                            ? new MessageBody(
                                    message.payload(),
                                    "",
                                    Map.of(ReservedHeaders.GROUP, "g" + random.nextInt(9)),
                                    message.sentAtMillis(),
                                    null)
                            : message,
                    grouped ? -1 : random.nextInt(4) / 3 * 2_000L - 1,
                    random.nextInt(4) / 3 * 5_000L - 1);
        }

        private MessageBody message(String key) {
            int length = key == null ? random.nextInt(12) : key.hashCode() % 5 + 5;
            return new MessageBody(new byte[length], "", new TreeMap<>(), time + random.nextInt(50), key);
        }
    }
}
