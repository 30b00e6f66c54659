package io.raftqueue.internal.model.command;

import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendMode;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pins the encoding of every command and result, so that each release can read what the previous one wrote. */
@Tag("deterministic")
public class GoldenCommandsTest {
    private static final UUID NODE = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    private static final long MAY_2022 = 1_652_635_149_000L;

    private final GoldenBytes results = new GoldenBytes("/golden/results-v1.txt");
    private final GoldenBytes messages = new GoldenBytes("/golden/messages-v1.txt");

    @Test
    void commandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("send", batch(new Command.Send("default", hi())));
        batches.put("send-all", batch(new Command.SendAll("orders", List.of(hi(), empty()))));
        batches.put("take", batch(new Command.Take("orders", 300)));
        batches.put("purge", batch(new Command.Purge("orders")));
        batches.put("configure", batch(new Command.Configure("orders", 1_000, Long.MAX_VALUE)));
        batches.put("delete-queue", batch(new Command.DeleteQueue("orders")));
        batches.put(
                "several",
                new CommandBatch(
                        1,
                        NODE,
                        0,
                        Long.MAX_VALUE,
                        List.of(
                                new Command.Send("a", empty()),
                                new Command.Take("a", 1),
                                new Command.Send("b", hi()),
                                new Command.Purge("a"))));

        assertPinned("/golden/commands-v1.txt", batches);
    }

    @Test
    void level5CommandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("purge", batch(5, new Command.Purge("orders")));
        batches.put(
                "put-back",
                batch(
                        5,
                        new Command.PutBack(
                                "orders",
                                5,
                                List.of(new Command.Returned(300, hi()), new Command.Returned(302, empty())))));
        batches.put("take-bytes", batch(5, new Command.Take("orders", 300, 1_024)));
        batches.put(
                "configure-some",
                batch(
                        5,
                        new Command.Configure("orders", 1_000L, null),
                        new Command.Configure("orders", Map.of(Setting.LEASE, 60_000L, Setting.PAUSED, 1L)),
                        new Command.Configure("orders", Map.of())));

        List<Delivery> deliveries = List.of(new Delivery(300, 77), new Delivery(7, 78));
        batches.put("lease", batch(5, new DeliveryCommand.Lease("orders", 300, 1_024, 60_000, 5)));
        batches.put("ack", batch(5, new DeliveryCommand.Ack("orders", 5, deliveries)));
        batches.put(
                "nack",
                batch(
                        5,
                        new DeliveryCommand.Nack("orders", 5, deliveries, NackType.RETRY, -1, hi()),
                        new DeliveryCommand.Nack("orders", 5, deliveries, NackType.RELEASE, 0, null),
                        new DeliveryCommand.Nack("orders", 5, deliveries, NackType.REJECT, 1_000, null)));
        batches.put("extend", batch(5, new DeliveryCommand.Extend("orders", 5, deliveries, 60_000)));
        batches.put("requeue", batch(5, new DeliveryCommand.Requeue("orders", 300, 1)));
        batches.put("delete", batch(5, new DeliveryCommand.Delete("orders", 300)));
        batches.put("purge-dead", batch(5, new DeliveryCommand.PurgeDead("orders")));
        batches.put("rewrite", batch(5, new Rewrite("orders", 5, List.of(new Rewritten(300, 5, 300, hi())))));
        batches.put("pass-time", batch(5, new DeliveryCommand.PassTime("orders")));
        batches.put(
                "send-each",
                batch(
                        5,
                        new SendingCommand.SendEach(
                                "orders",
                                List.of(new OutgoingMessage(hi(), -1, 0), new OutgoingMessage(empty(), 1_000, -1)))));
        batches.put(
                "ack-and-send",
                batch(
                        5,
                        new SendingCommand.AckAndSend(
                                "orders", 5, new Delivery(300, 77), List.of(new TargetedSend("mails", hi())))));

        batches.put(
                "ack-and-send-timed",
                batch(
                        5,
                        new SendingCommand.AckAndSend(
                                "orders",
                                5,
                                new Delivery(300, 77),
                                List.of(
                                        new TargetedSend("mails", new OutgoingMessage(hi(), 1_000, -1)),
                                        new TargetedSend("bills", new OutgoingMessage(hi(), -1, 0))))));

        assertPinned("/golden/commands-v5.txt", batches);
    }

    @Test
    void level6CommandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("delete-dead", batch(6, new DeliveryCommand.Delete("orders", 300, true)));
        List<Delivery> deliveries = List.of(new Delivery(300, 77), new Delivery(7, 78));
        batches.put("extend-as-set", batch(6, new DeliveryCommand.Extend("orders", 5, deliveries, -1)));
        batches.put(
                "of-client",
                batch(
                        6,
                        new ClientCommand(300, 7, 0, new Command.Send("orders", hi())),
                        new ClientCommand(
                                300,
                                7,
                                1,
                                new SendingCommand.AckAndSend(
                                        "orders",
                                        5,
                                        new Delivery(300, 77),
                                        List.of(new TargetedSend("mails", hi()))))));
        assertPinned("/golden/commands-v6.txt", batches);
    }

    @Test
    void level7CommandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put(
                "lease-named",
                batch(7, new ClientCommand(300, 7, 0, new DeliveryCommand.Lease("orders", 1, 0, 0, 5, "w1"))));
        batches.put("make-ready", batch(7, new DeliveryCommand.MakeReady("orders", 300)));
        batches.put("requeue-edited", batch(7, new DeliveryCommand.RequeueEdited("orders", 300, hi())));
        batches.put(
                "lease-instant",
                batch(
                        7,
                        new DeliveryCommand.Lease(
                                "orders", 10, 1_024, DeliveryCommand.Lease.INSTANT, 5, null, true, MAY_2022)));
        batches.put("take-runs", batch(7, new Command.Take("orders", 300, 0, true)));
        batches.put(
                "set-lease",
                batch(7, new DeliveryCommand.Extend("orders", 5, List.of(new Delivery(300, 77)), 0, true)));
        batches.put(
                "move-dead-letters",
                batch(7, new MoveDeadLetters("orders", 5, "dead", 77, List.of(new Rewritten(300, 5, 300, hi())))));
        level7Sends().forEach((name, command) -> batches.put(name, batch(7, command)));
        level7Configurations().forEach((name, command) -> batches.put(name, batch(7, command)));
        assertPinned("/golden/commands-v7.txt", batches);
    }

    @Test
    void level8CommandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("shorten-delays", batch(8, new ShortenDelays("orders", 60_000, 5, 300, 77)));
        batches.put(
                "settle-any-delivery",
                batch(8, new DeliveryCommand.SettleAnyDelivery("orders", 5, List.of(new Delivery(300, 77)), -1)));
        batches.put("ack-leased", batch(8, new DeliveryCommand.AckLeased("orders", 5, List.of(new Delivery(300, 77)))));
        var imported =
                new OutgoingMessage(hi(), -1, 9, new Scheduling(0, Scheduling.OnName.UNNAMED, false, true, false));
        batches.put(
                "send-with-ttl-from-queue",
                batch(8, new SendingCommand.SendEach("orders", List.of(imported), new SendMode(false, true, null))));
        batches.put("extend-expiry", batch(8, new ExtendExpiry("orders", 60_000, 120_000, 5)));
        batches.put(
                "lease-with-order",
                batch(
                        8,
                        new DeliveryCommand.Lease("orders", 8, 9, 0, 10, "w", true, 0, true, new Pipelining(4, true))));
        batches.put(
                "redrive",
                batch(8, new Redrive("dead", 5, false, "orders", List.of(new Rewritten(300, 5, 300, hi())))));
        batches.put(
                "redrive-dead",
                batch(8, new Redrive("dead", 5, true, "orders", List.of(new Rewritten(300, 5, 300, hi())))));
        batches.put(
                "start-redrive",
                batch(
                        8,
                        new StartRedrive(
                                "q", false, "dead", false, List.of("t"), List.of(12L, 17L), "5b0e1c77a9d2", 100, 300)));
        batches.put(
                "redrive-step",
                batch(
                        8,
                        new RedriveStep(
                                "q",
                                new RedriveStep.Basis(5, 2, 3, 77),
                                302,
                                9,
                                List.of(new RedriveStep.Selected(7, 1, -1), new RedriveStep.Selected(300, 4, 0)),
                                List.of(new Rewritten(300, 6, 300, hi())),
                                RedriveStep.Shortage.NONE)));
        batches.put("cancel-redrive", batch(8, new CancelRedrive("q", 2)));
        assertPinned("/golden/commands-v8.txt", batches);
    }

    @Test
    void level9CommandsKeepTheirBytes() {
        var body = new MessageBody(new byte[0], "text/plain", Map.of("raftqueue.tenant", "a"), 0, null);
        var send = new SendingCommand.SendEach("q", List.of(new OutgoingMessage(body, -1, -1, Scheduling.TENANT)));
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("lease-tracked", batch(9, new DeliveryCommand.Lease("q", 8, 9, 0, 10).asTrackedOnly()));
        batches.put("purge-tenant", batch(9, new PurgeTenant("q", "a", 300, 5)));
        batches.put("send-with-tenant", batch(9, send));
        List<Subscriber> subscribers = List.of(subscriber("a", true, "h=v,p*", "!x"), subscriber("b", false));
        batches.put("subscribe", batch(9, new Subscribe("t", subscribers, true, 300)));
        batches.put("unsubscribe", batch(9, new Unsubscribe("t", "a")));
        var ack = new DeliveryCommand.Ack("q", 5, List.of(new Delivery(300, 77), new Delivery(7, 78)));
        var withSends =
                new SendingCommand.AckAndSend("q", 5, new Delivery(300, 77), List.of(new TargetedSend("a", hi())));
        batches.put("ack-with-results", batch(9, new AckWithResults(ack, List.of(1), List.of(hi()))));
        batches.put("ack-with-dropped-results", batch(9, new AckWithResults(ack, List.of(0, 1), List.of())));
        batches.put("ack-with-sends-and-result", batch(9, new AckWithResults(withSends, List.of(0), List.of(body))));
        batches.put("ack-unprocessed", batch(9, AckWithResults.ofUnprocessed(ack)));
        batches.put("limit-outcomes", batch(9, new LimitOutcomes("q", 300)));
        assertPinned("/golden/commands-v9.txt", batches);
        assertThat(send.level()).isEqualTo(9);
    }

    @Test
    void level10CommandsKeepTheirBytes() {
        Map<String, CommandBatch> batches = new TreeMap<>();
        batches.put("cancel-message", batch(10, new CancelMessage("q", 300)));
        batches.put("forget-records", batch(10, new ForgetRecords("q", 300, 2)));
        batches.put("merge-buckets", batch(10, new MergeBuckets("q", 300)));
        batches.put("store-progress", batch(10, new StoreProgress("q", 5, new Delivery(300, 77), hi())));
        assertPinned("/golden/commands-v10.txt", batches);
    }

    private static Map<String, Command> level7Sends() {
        var named = new MessageBody(new byte[0], "text/plain", Map.of(":name", "n", ":priority", "5"), 0, null);
        var replacing = new OutgoingMessage(named, 1_000, -1, new Scheduling(5, Scheduling.OnName.REPLACE, true));
        var keeping = new OutgoingMessage(named, -1, 0, new Scheduling(5, Scheduling.OnName.KEEP, false));
        var toMails = new TargetedSend("mails", keeping);
        return Map.of(
                "send-with-mode",
                        new SendingCommand.SendEach(
                                "orders", List.of(replacing, keeping), new SendMode(true, false, "r1")),
                "send-first-wins",
                        new SendingCommand.SendEach(
                                "orders", List.of(new OutgoingMessage(hi(), -1, -1)), new SendMode(false, true, null)),
                "ack-and-send-scheduled",
                        new SendingCommand.AckAndSend("orders", 5, new Delivery(300, 77), List.of(toMails)),
                "send-many", new SendingCommand.SendMany("orders", List.of(new TargetedSend("orders", hi()), toMails)),
                "cancel", new SendingCommand.Cancel("orders", "n"));
    }

    private static Map<String, Command> level7Configurations() {
        Map<Setting, Long> settings = Map.of(
                Setting.MAX_LEASED,
                3L,
                Setting.RATE_MESSAGES,
                10L,
                Setting.RATE_PERIOD,
                60_000L,
                Setting.MAX_MESSAGE_BYTES,
                1_024L,
                Setting.FIFO,
                1L);
        return Map.of(
                "configure-with-options",
                        new Command.Configure(
                                "orders",
                                settings,
                                new ConfigureOptions(
                                        Precondition.ABSENT, "dead", Map.of("a", "b"), Set.of("c"), MAY_2022)),
                "configure-existing",
                        new Command.Configure(
                                "orders",
                                Map.of(),
                                new ConfigureOptions(Precondition.EXISTS, "", Map.of(), Set.of(), 0)),
                "configure-unconditionally",
                        new Command.Configure(
                                "orders",
                                Map.of(),
                                new ConfigureOptions(Precondition.NONE, null, Map.of(), Set.of(), 0)));
    }

    /** The second release may have written such a batch: see {@link InterimLevels}. */
    @Test
    void interimLevelBatchIsReadAsLevel5() {
        byte[] written = new GoldenBytes("/golden/commands-v5.txt").bytes("lease");
        CommandBatch batch = CommandCodec.decode(written);
        written[0] = 2;
        assertThat(CommandCodec.decode(written)).isEqualTo(batch);
    }

    private static void assertPinned(String golden, Map<String, CommandBatch> batches) {
        GoldenBytes commands = new GoldenBytes(golden);
        assertThat(commands.names()).containsExactlyElementsOf(batches.keySet());
        batches.forEach((name, batch) -> {
            assertThat(hex(CommandCodec.encode(batch))).as(name).isEqualTo(hex(commands.bytes(name)));
            assertThat(CommandCodec.decode(commands.bytes(name))).as(name).isEqualTo(batch);
        });
    }

    /** A new command or result must be pinned above, which also proves that it can be decoded. */
    @Test
    void everyCommandAndEveryResultIsPinned() {
        assertThat(GoldenBytes.all(
                                "/golden/commands-v1.txt",
                                "/golden/commands-v5.txt",
                                "/golden/commands-v6.txt",
                                "/golden/commands-v7.txt",
                                "/golden/commands-v8.txt",
                                "/golden/commands-v9.txt",
                                "/golden/commands-v10.txt")
                        .stream()
                        .flatMap(bytes -> CommandCodec.decode(bytes).commands().stream())
                        .map(Object::getClass))
                .contains(commands());
        assertThat(GoldenBytes.all("/golden/commands-v7.txt").stream()
                        .flatMap(bytes -> CommandCodec.decode(bytes).commands().stream())
                        .map(command -> command.unwrap().tag()))
                .containsAll(Stream.of(CommandTag.values())
                        .filter(tag -> tag.level == 7)
                        .toList());
        assertThat(GoldenBytes.all("/golden/results-v1.txt").stream()
                        .flatMap(bytes -> ResultCodec.decode(bytes).stream())
                        .map(Object::getClass))
                .contains(Result.class.getPermittedSubclasses());
    }

    /** Returns all command types. */
    public static Class<?>[] commands() {
        return records(Command.class).distinct().toArray(Class<?>[]::new);
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type)
                : Stream.of(type.getPermittedSubclasses()).flatMap(GoldenCommandsTest::records);
    }

    @Test
    void messagesKeepTheirBytes() {
        Map<String, MessageBody> bodies = new TreeMap<>();
        bodies.put("json", hi());
        bodies.put("text", new MessageBody(new byte[0], "text/plain", Map.of(), 0, null));
        bodies.put("bytes", empty());
        bodies.put("utf-8", new MessageBody(new byte[] {'x'}, "text/plain; charset=utf-8", Map.of(), -1, null));
        bodies.put(
                "everything",
                new MessageBody(
                        new byte[] {0, -1}, "image/png", Map.of("trace", "a1", "lang", "ä"), MAY_2022, "key-1"));

        assertThat(messages.names()).containsExactlyElementsOf(bodies.keySet());
        bodies.forEach((name, body) -> {
            assertThat(hex(MessageCodec.encode(body))).as(name).isEqualTo(hex(messages.bytes(name)));
            assertThat(MessageCodec.decode(messages.bytes(name))).as(name).isEqualTo(body);
        });
    }

    @Test
    void resultsKeepTheirBytes() {
        Map<String, List<Result>> lists = new TreeMap<>();
        lists.put("sent", List.of(new Result.Sent(300, 2)));
        lists.put("sent-in-a-row", List.of(new Result.Sent(7, 1), new Result.Sent(8, 1), new Result.Sent(9, 1)));
        lists.put("taken", List.of(new Result.Taken(5, 300, 1), new Result.Taken(5, 301, 1)));
        lists.put(
                "taken-again",
                List.of(
                        new Result.Taken(5, 300, 1, 9, 1),
                        new Result.Taken(5, 301, 1, 9, 2),
                        new Result.Taken(5, 302, 1)));
        lists.put("put-back", List.of(new Result.PutBack(300)));
        lists.put("empty", List.of(new Result.Taken(5, 300, 0), new Result.Taken(5, 300, 0)));
        lists.put(
                "leased",
                List.of(
                        new Result.Leased(5, 300, 1, 5, 300, 2, 77, 30_000),
                        new Result.Leased(5, 301, 1, 5, 301, 2, 77, 30_000)));
        lists.put("settled", List.of(new Result.Settled(List.of()), new Result.Settled(List.of(0, 7))));
        lists.put("progress", List.of(new Result.Progress(300, true)));
        var redrive = new RedriveProgress(
                2, false, "t", "5b0e1c77a9d2", 100, 300, RedriveProgress.State.TARGET_FULL, 9, 7, 4, 1);
        lists.put(
                "redrives",
                List.of(new Result.Redrives(List.of(redrive)), new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES)));
        lists.put("requeued", List.of(new Result.Requeued(300), new Result.Done()));
        lists.put("sent-each", List.of(new Result.SentEach(List.of(300L, 301L, 7L))));
        lists.put("purged", List.of(new Result.Purged(1L << 35)));
        lists.put("configured", List.of(new Result.Configured()));
        lists.put("deleted", List.of(new Result.Deleted(true), new Result.Deleted(false)));
        Set<Result.Refusal> released = EnumSet.range(Result.Refusal.QUEUE_FULL, Result.Refusal.PASSED_OVER);
        lists.put("refused", released.stream().<Result>map(Result.Refused::new).toList());
        lists.put(
                "refused-at-level-7",
                EnumSet.range(Result.Refusal.QUEUE_FULL, Result.Refusal.DEAD_LETTER_CYCLE).stream()
                        .filter(reason -> !released.contains(reason))
                        .<Result>map(Result.Refused::new)
                        .toList());
        lists.put(
                "taken-runs",
                List.of(new Result.Runs(List.of(new Result.Taken(5, 300, 1), new Result.Taken(5, 7, 2)))));
        lists.put(
                "leased-runs",
                List.of(new Result.Runs(List.of(
                        new Result.Leased(5, 300, 1, 5, 300, 2, 77, 0, MAY_2022),
                        new Result.Leased(5, 7, 1, 5, 7, 2, 77, 0)))));
        lists.put("leased-with-order", List.of(new Result.Leased(5, 300, 1, 5, 300, 3, 77, 0, 0, 2, 302, null)));
        lists.put(
                "outcomes",
                List.of(new Result.SentWithStatus(List.of(
                        new SendOutcome(300, SendOutcome.Kind.STORED, 0, 7),
                        new SendOutcome(301, SendOutcome.Kind.REPLACED, 300, 0),
                        new SendOutcome(301, SendOutcome.Kind.KEPT, 0, 0),
                        new SendOutcome(8, SendOutcome.Kind.DUPLICATE, 0, 0)))));
        lists.put(
                "tenants",
                List.of(
                        new Result.Tenants(List.of(new TenantStats("a", 300, 2, 3, 4, 5, TenantStats.AT_RATE_LIMIT))),
                        new Result.Refused(Result.Refusal.QUEUE_FULL, 7, "a")));
        var counted = new SubscriberStats(subscriber("a", true, "h=v"), 300, 2, 3, 4);
        lists.put(
                "subscribers", List.of(new Result.Subscribers(List.of(new SubscriberReport(counted, 5, true, false)))));
        lists.put(
                "refused-by-queue",
                Stream.<Result>concat(
                                Stream.of(new Result.Refused(Result.Refusal.QUEUE_FULL, 7, "a", "q")),
                                EnumSet.range(Result.Refusal.IS_TOPIC, Result.Refusal.TOO_MANY_COPIES).stream()
                                        .map(reason -> Result.Refused.by("q", reason)))
                        .toList());
        lists.put(
                "looked-up",
                List.of(new Result.LookedUp(List.of(new StoredOutcome(300, OutcomeKind.REJECTED, 5, 6, "d", 7)))));
        lists.put(
                "looked-up-kinds",
                List.of(new Result.LookedUp(Stream.of(OutcomeKind.values())
                        .map(kind -> new StoredOutcome(1, kind))
                        .toList())));
        var attempts = new StoredOutcome.Attempts(StoredState.DELAYED, 3, 9);
        lists.put(
                "long-jobs",
                List.of(
                        new Result.Leased(5, 7, 1, 5, 7, 2, 77, 0).withProgress(new Result.Checkpoint(6, 9)),
                        new Result.Settled(List.of(0), List.of(2)),
                        new Result.LookedUp(
                                List.of(new StoredOutcome(7, OutcomeKind.DELAYED, 6, 8, null, 0, attempts))),
                        new Result.Refused(Result.Refusal.IS_DEAD_LETTER)));
        lists.put("cancelled", List.of(new Result.Cancelled(300, 7)));
        lists.put("refused-message", List.of(new Result.Refused(Result.Refusal.KEY_REUSED, 300)));

        assertThat(results.names()).containsExactlyElementsOf(lists.keySet());
        lists.forEach((name, list) -> {
            assertThat(hex(ResultCodec.encode(list))).as(name).isEqualTo(hex(results.bytes(name)));
            assertThat(ResultCodec.decode(results.bytes(name))).as(name).isEqualTo(list);
        });
    }

    private static CommandBatch batch(Command command) {
        return batch(1, command);
    }

    private static CommandBatch batch(int level, Command... commands) {
        return new CommandBatch(level, NODE, 3, 4, List.of(commands));
    }

    private static MessageBody hi() {
        return new MessageBody(
                "{\"a\":1}".getBytes(StandardCharsets.UTF_8), "application/json", Map.of(), MAY_2022, null);
    }

    private static MessageBody empty() {
        return new MessageBody(new byte[0], "application/octet-stream", Map.of(), 1, null);
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}
