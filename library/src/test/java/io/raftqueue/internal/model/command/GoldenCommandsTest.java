package io.raftqueue.internal.model.command;

import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.SendingCommand.AckAndSend;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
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
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pins the encoding of every command and result, so that each release can read what the previous one wrote. */
@Tag("deterministic")
public class GoldenCommandsTest {
    private static final UUID NODE = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    private static final long MAY_2022 = 1_652_635_149_000L;
    private static final Delivery DELIVERY = new Delivery(300, 77);
    private static final List<Delivery> DELIVERIES = List.of(DELIVERY, new Delivery(7, 78));
    private static final List<Rewritten> COPIES = List.of(new Rewritten(300, 5, 300, hi()));

    private final Map<String, CommandBatch> batches = new TreeMap<>();
    private final Map<String, List<Result>> results = new TreeMap<>();

    @Test
    void commandsKeepTheirBytes() {
        add("send", 1, new Command.Send("default", hi()));
        add("send-all", 1, new Command.SendAll("orders", List.of(hi(), empty())));
        add("take", 1, new Command.Take("orders", 300));
        add("purge", 1, new Command.Purge("orders"));
        add("configure", 1, new Command.Configure("orders", 1_000, Long.MAX_VALUE));
        add("delete-queue", 1, new Command.DeleteQueue("orders"));
        List<Command> several = List.of(
                new Command.Send("a", empty()),
                new Command.Take("a", 1),
                new Command.Send("b", hi()),
                new Command.Purge("a"));
        batches.put("several", new CommandBatch(1, NODE, 0, Long.MAX_VALUE, several));

        assertPinned("/golden/commands-v1.txt");
    }

    @Test
    void level5CommandsKeepTheirBytes() {
        add("purge", 5, new Command.Purge("orders"));
        add(
                "put-back",
                5,
                new Command.PutBack(
                        "orders", 5, List.of(new Command.Returned(300, hi()), new Command.Returned(302, empty()))));
        add("take-bytes", 5, new Command.Take("orders", 300, 1_024));
        add(
                "configure-some",
                5,
                new Command.Configure("orders", 1_000L, null),
                new Command.Configure("orders", Map.of(Setting.LEASE, 60_000L, Setting.PAUSED, 1L)),
                new Command.Configure("orders", Map.of()));

        add("lease", 5, new Lease("orders", 300, 1_024, 60_000, 5));
        add("ack", 5, new DeliveryCommand.Ack("orders", 5, DELIVERIES));
        add(
                "nack",
                5,
                new Nack("orders", 5, DELIVERIES, NackType.RETRY, -1, hi()),
                new Nack("orders", 5, DELIVERIES, NackType.RELEASE, 0, null),
                new Nack("orders", 5, DELIVERIES, NackType.REJECT, 1_000, null));
        add("extend", 5, new DeliveryCommand.Extend("orders", 5, DELIVERIES, 60_000));
        add("requeue", 5, new DeliveryCommand.Requeue("orders", 300, 1));
        add("delete", 5, new DeliveryCommand.Delete("orders", 300));
        add("purge-dead", 5, new DeliveryCommand.PurgeDead("orders"));
        add("rewrite", 5, new Rewrite("orders", 5, COPIES));
        add("pass-time", 5, new DeliveryCommand.PassTime("orders"));
        add(
                "send-each",
                5,
                new SendEach(
                        "orders", List.of(new OutgoingMessage(hi(), -1, 0), new OutgoingMessage(empty(), 1_000, -1))));
        add("ack-and-send", 5, new AckAndSend("orders", 5, DELIVERY, List.of(new TargetedSend("mails", hi()))));

        add(
                "ack-and-send-timed",
                5,
                new AckAndSend(
                        "orders",
                        5,
                        DELIVERY,
                        List.of(
                                new TargetedSend("mails", new OutgoingMessage(hi(), 1_000, -1)),
                                new TargetedSend("bills", new OutgoingMessage(hi(), -1, 0)))));

        assertPinned("/golden/commands-v5.txt");
    }

    @Test
    void level6CommandsKeepTheirBytes() {
        add("delete-dead", 6, new DeliveryCommand.Delete("orders", 300, true));
        add("extend-as-set", 6, new DeliveryCommand.Extend("orders", 5, DELIVERIES, -1));
        add(
                "of-client",
                6,
                new ClientCommand(300, 7, 0, new Command.Send("orders", hi())),
                new ClientCommand(
                        300, 7, 1, new AckAndSend("orders", 5, DELIVERY, List.of(new TargetedSend("mails", hi())))));
        assertPinned("/golden/commands-v6.txt");
    }

    @Test
    void level7CommandsKeepTheirBytes() {
        add("lease-named", 7, new ClientCommand(300, 7, 0, new Lease("orders", 1, 0, 0, 5, "w1")));
        add("make-ready", 7, new DeliveryCommand.MakeReady("orders", 300));
        add("requeue-edited", 7, new DeliveryCommand.RequeueEdited("orders", 300, hi()));
        add("lease-instant", 7, new Lease("orders", 10, 1_024, Lease.INSTANT, 5, null, true, MAY_2022));
        add("take-runs", 7, new Command.Take("orders", 300, 0, true));
        add("set-lease", 7, new DeliveryCommand.Extend("orders", 5, List.of(DELIVERY), 0, true));
        add("move-dead-letters", 7, new MoveDeadLetters("orders", 5, "dead", 77, COPIES));
        addLevel7Sends();
        addLevel7Configurations();
        assertPinned("/golden/commands-v7.txt");
    }

    @Test
    void level8CommandsKeepTheirBytes() {
        add("shorten-delays", 8, new ShortenDelays("orders", 60_000, 5, 300, 77));
        add("settle-any-delivery", 8, new DeliveryCommand.SettleAnyDelivery("orders", 5, List.of(DELIVERY), -1));
        add("ack-leased", 8, new DeliveryCommand.AckLeased("orders", 5, List.of(DELIVERY)));
        var imported =
                new OutgoingMessage(hi(), -1, 9, new Scheduling(0, Scheduling.OnName.UNNAMED, false, true, false));
        add("send-with-ttl-from-queue", 8, new SendEach("orders", List.of(imported), new SendMode(false, true, null)));
        add("extend-expiry", 8, new ExtendExpiry("orders", 60_000, 120_000, 5));
        add("lease-with-order", 8, new Lease("orders", 8, 9, 0, 10, "w", true, 0, true, new Pipelining(4, true)));
        add("redrive", 8, new Redrive("dead", 5, false, "orders", COPIES));
        add("redrive-dead", 8, new Redrive("dead", 5, true, "orders", COPIES));
        add(
                "start-redrive",
                8,
                new StartRedrive("q", false, "dead", false, List.of("t"), List.of(12L, 17L), "5b0e1c77a9d2", 100, 300));
        add(
                "redrive-step",
                8,
                new RedriveStep(
                        "q",
                        new RedriveStep.Basis(5, 2, 3, 77),
                        302,
                        9,
                        List.of(new RedriveStep.Selected(7, 1, -1), new RedriveStep.Selected(300, 4, 0)),
                        List.of(new Rewritten(300, 6, 300, hi())),
                        RedriveStep.Shortage.NONE));
        add("cancel-redrive", 8, new CancelRedrive("q", 2));
        assertPinned("/golden/commands-v8.txt");
    }

    @Test
    void level9CommandsKeepTheirBytes() {
        var body = new MessageBody(new byte[0], "text/plain", Map.of("raftqueue.tenant", "a"), 0, null);
        var send = new SendEach("q", List.of(new OutgoingMessage(body, -1, -1, Scheduling.TENANT)));
        add("lease-tracked", 9, new Lease("q", 8, 9, 0, 10).asTrackedOnly());
        add("purge-tenant", 9, new PurgeTenant("q", "a", 300, 5));
        add("send-with-tenant", 9, send);
        List<Subscriber> subscribers = List.of(subscriber("a", true, "h=v,p*", "!x"), subscriber("b", false));
        add("subscribe", 9, new Subscribe("t", subscribers, true, 300));
        add("unsubscribe", 9, new Unsubscribe("t", "a"));
        var ack = new DeliveryCommand.Ack("q", 5, DELIVERIES);
        var withSends = new AckAndSend("q", 5, DELIVERY, List.of(new TargetedSend("a", hi())));
        add("ack-with-results", 9, new AckWithResults(ack, List.of(1), List.of(hi())));
        add("ack-with-dropped-results", 9, new AckWithResults(ack, List.of(0, 1), List.of()));
        add("ack-with-sends-and-result", 9, new AckWithResults(withSends, List.of(0), List.of(body)));
        add("ack-unprocessed", 9, AckWithResults.ofUnprocessed(ack));
        add("limit-outcomes", 9, new LimitOutcomes("q", 300));
        assertPinned("/golden/commands-v9.txt");
        assertThat(send.level()).isEqualTo(9);
    }

    @Test
    void level10CommandsKeepTheirBytes() {
        add("cancel-message", 10, new CancelMessage("q", 300));
        add("forget-records", 10, new ForgetRecords("q", 300, 2));
        add("merge-buckets", 10, new MergeBuckets("q", 300));
        add("store-progress", 10, new StoreProgress("q", 5, DELIVERY, hi()));
        assertPinned("/golden/commands-v10.txt");
    }

    private void addLevel7Sends() {
        var named = new MessageBody(new byte[0], "text/plain", Map.of(":name", "n", ":priority", "5"), 0, null);
        var replacing = new OutgoingMessage(named, 1_000, -1, new Scheduling(5, Scheduling.OnName.REPLACE, true));
        var keeping = new OutgoingMessage(named, -1, 0, new Scheduling(5, Scheduling.OnName.KEEP, false));
        var toMails = new TargetedSend("mails", keeping);
        add("send-with-mode", 7, new SendEach("orders", List.of(replacing, keeping), new SendMode(true, false, "r1")));
        add(
                "send-first-wins",
                7,
                new SendEach("orders", List.of(new OutgoingMessage(hi(), -1, -1)), new SendMode(false, true, null)));
        add("ack-and-send-scheduled", 7, new AckAndSend("orders", 5, DELIVERY, List.of(toMails)));
        add("send-many", 7, new SendingCommand.SendMany("orders", List.of(new TargetedSend("orders", hi()), toMails)));
        add("cancel", 7, new SendingCommand.Cancel("orders", "n"));
    }

    private void addLevel7Configurations() {
        Map<Setting, Long> settings = Map.ofEntries(
                entry(Setting.MAX_LEASED, 3L),
                entry(Setting.RATE_MESSAGES, 10L),
                entry(Setting.RATE_PERIOD, 60_000L),
                entry(Setting.MAX_MESSAGE_BYTES, 1_024L),
                entry(Setting.FIFO, 1L));
        var all = new ConfigureOptions(Precondition.ABSENT, "dead", Map.of("a", "b"), Set.of("c"), MAY_2022);
        add("configure-with-options", 7, new Command.Configure("orders", settings, all));
        var existing = new ConfigureOptions(Precondition.EXISTS, "", Map.of(), Set.of(), 0);
        add("configure-existing", 7, new Command.Configure("orders", Map.of(), existing));
        var none = new ConfigureOptions(Precondition.NONE, null, Map.of(), Set.of(), 0);
        add("configure-unconditionally", 7, new Command.Configure("orders", Map.of(), none));
    }

    /** The second release may have written such a batch: see {@link InterimLevels}. */
    @Test
    void interimLevelBatchIsReadAsLevel5() {
        byte[] written = new GoldenBytes("/golden/commands-v5.txt").bytes("lease");
        CommandBatch batch = CommandCodec.decode(written);
        written[0] = 2;
        assertThat(CommandCodec.decode(written)).isEqualTo(batch);
    }

    private void add(String name, int level, Command... commands) {
        batches.put(name, new CommandBatch(level, NODE, 3, 4, List.of(commands)));
    }

    private void add(String name, Result... list) {
        results.put(name, List.of(list));
    }

    private void assertPinned(String file) {
        assertPinned(file, batches, CommandCodec::encode, CommandCodec::decode);
    }

    private static <T> void assertPinned(
            String file, Map<String, T> values, Function<T, byte[]> encode, Function<byte[], T> decode) {
        var golden = new GoldenBytes(file);
        assertThat(golden.names()).containsExactlyElementsOf(values.keySet());
        values.forEach((name, value) -> {
            assertThat(hex(encode.apply(value))).as(name).isEqualTo(hex(golden.bytes(name)));
            assertThat(decode.apply(golden.bytes(name))).as(name).isEqualTo(value);
        });
    }

    /** A new command or result must be pinned above, which also proves that it can be decoded. */
    @Test
    void everyCommandAndEveryResultIsPinned() {
        assertThat(GoldenBytes.commands().stream()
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

        assertPinned("/golden/messages-v1.txt", bodies, MessageCodec::encode, MessageCodec::decode);
    }

    @Test
    void resultsKeepTheirBytes() {
        add("sent", new Result.Sent(300, 2));
        add("sent-in-a-row", new Result.Sent(7, 1), new Result.Sent(8, 1), new Result.Sent(9, 1));
        add("taken", new Result.Taken(5, 300, 1), new Result.Taken(5, 301, 1));
        add(
                "taken-again",
                new Result.Taken(5, 300, 1, 9, 1),
                new Result.Taken(5, 301, 1, 9, 2),
                new Result.Taken(5, 302, 1));
        add("put-back", new Result.PutBack(300));
        add("empty", new Result.Taken(5, 300, 0), new Result.Taken(5, 300, 0));
        add(
                "leased",
                new Result.Leased(5, 300, 1, 5, 300, 2, 77, 30_000),
                new Result.Leased(5, 301, 1, 5, 301, 2, 77, 30_000));
        add("settled", new Result.Settled(List.of()), new Result.Settled(List.of(0, 7)));
        add("progress", new Result.Progress(300, true));
        var redrive = new RedriveProgress(
                2, false, "t", "5b0e1c77a9d2", 100, 300, RedriveProgress.State.TARGET_FULL, 9, 7, 4, 1);
        add("redrives", new Result.Redrives(List.of(redrive)), new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES));
        add("requeued", new Result.Requeued(300), new Result.Done());
        add("sent-each", new Result.SentEach(List.of(300L, 301L, 7L)));
        add("purged", new Result.Purged(1L << 35));
        add("configured", new Result.Configured());
        add("deleted", new Result.Deleted(true), new Result.Deleted(false));
        Set<Result.Refusal> released = EnumSet.range(Result.Refusal.QUEUE_FULL, Result.Refusal.PASSED_OVER);
        results.put(
                "refused", released.stream().<Result>map(Result.Refused::new).toList());
        results.put(
                "refused-at-level-7",
                EnumSet.range(Result.Refusal.QUEUE_FULL, Result.Refusal.DEAD_LETTER_CYCLE).stream()
                        .filter(reason -> !released.contains(reason))
                        .<Result>map(Result.Refused::new)
                        .toList());
        add("taken-runs", new Result.Runs(List.of(new Result.Taken(5, 300, 1), new Result.Taken(5, 7, 2))));
        add(
                "leased-runs",
                new Result.Runs(List.of(
                        new Result.Leased(5, 300, 1, 5, 300, 2, 77, 0, MAY_2022),
                        new Result.Leased(5, 7, 1, 5, 7, 2, 77, 0))));
        add("leased-with-order", new Result.Leased(5, 300, 1, 5, 300, 3, 77, 0, 0, 2, 302, null));
        add(
                "outcomes",
                new Result.SentWithStatus(List.of(
                        new SendOutcome(300, SendOutcome.Kind.STORED, 0, 7),
                        new SendOutcome(301, SendOutcome.Kind.REPLACED, 300, 0),
                        new SendOutcome(301, SendOutcome.Kind.KEPT, 0, 0),
                        new SendOutcome(8, SendOutcome.Kind.DUPLICATE, 0, 0))));
        add(
                "tenants",
                new Result.Tenants(List.of(new TenantStats("a", 300, 2, 3, 4, 5, TenantStats.AT_RATE_LIMIT))),
                new Result.Refused(Result.Refusal.QUEUE_FULL, 7, "a"));
        var counted = new SubscriberStats(subscriber("a", true, "h=v"), 300, 2, 3, 4);
        add("subscribers", new Result.Subscribers(List.of(new SubscriberReport(counted, 5, true, false))));
        results.put(
                "refused-by-queue",
                Stream.<Result>concat(
                                Stream.of(new Result.Refused(Result.Refusal.QUEUE_FULL, 7, "a", "q")),
                                EnumSet.range(Result.Refusal.IS_TOPIC, Result.Refusal.TOO_MANY_COPIES).stream()
                                        .map(reason -> Result.Refused.by("q", reason)))
                        .toList());
        add("looked-up", new Result.LookedUp(List.of(new StoredOutcome(300, OutcomeKind.REJECTED, 5, 6, "d", 7))));
        add(
                "looked-up-kinds",
                new Result.LookedUp(Stream.of(OutcomeKind.values())
                        .map(kind -> new StoredOutcome(1, kind))
                        .toList()));
        var attempts = new StoredOutcome.Attempts(StoredState.DELAYED, 3, 9);
        add(
                "long-jobs",
                new Result.Leased(5, 7, 1, 5, 7, 2, 77, 0).withProgress(new Result.Checkpoint(6, 9)),
                new Result.Settled(List.of(0), List.of(2)),
                new Result.LookedUp(List.of(new StoredOutcome(7, OutcomeKind.DELAYED, 6, 8, null, 0, attempts))),
                new Result.Refused(Result.Refusal.IS_DEAD_LETTER));
        add("cancelled", new Result.Cancelled(300, 7));
        add("refused-message", new Result.Refused(Result.Refusal.KEY_REUSED, 300));

        assertPinned("/golden/results-v1.txt", results, ResultCodec::encode, ResultCodec::decode);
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
