package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.GoldenBytes;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Redrive;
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
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pins the snapshot format, so that a node can read what the previous release wrote. */
@Tag("deterministic")
class GoldenSnapshotTest {
    private static final UUID ONE = UUID.fromString("00112233-4455-6677-0101-010101010101");
    private static final UUID TWO = UUID.fromString("00112233-4455-6677-0202-020202020202");

    private QueueState state = new QueueState();

    @Test
    void anEmptyStateKeepsItsBytes() {
        assertPinned("v1", "empty");
    }

    @Test
    void level1StateKeepsItsBytes() {
        state.advance(2, 2_000);
        state.retainSessions(Set.of(TWO, ONE));
        apply(1, 3, new Command.Configure("orders", 10, 1_000));
        apply(
                1,
                4,
                new Command.SendAll("orders", List.of(message(5, 4_000), message(7, 4_001), message(7, 4_002))),
                new Command.Send("temporary", message(1, 4_003)));
        MessageBody big = message(300, 5_000);
        apply(
                1,
                5,
                new Command.Take("orders", 1),
                new Command.SendAll("orders", List.of(big, big, big, big)),
                new Command.DeleteQueue("temporary"));

        assertPinned("v1", "orders");
    }

    @Test
    void level5StateKeepsItsBytes() {
        state.advance(2, 2_000);
        state.retainSessions(Set.of(ONE));
        MessageBody second = message(6, 4_001);
        apply(1, 3, new Command.SendAll("orders", List.of(message(5, 4_000), second, message(7, 4_002))));
        apply(5, 4, new Command.Take("orders", 2));
        apply(5, 5, new Command.PutBack("orders", 1, List.of(new Command.Returned(2, second))));
        apply(5, 6, new Lease("orders", 1, 0, 0, 7));
        var retry = new Nack("orders", 1, List.of(new Delivery(2, 6)), NackType.RETRY, 5_000, message(4, 7_000));
        apply(5, 7, retry, new Lease("orders", 1, 0, 60_000, 0));

        assertPinned("v5", "orders");
    }

    @Test
    void upgradedLevel1QueueKeepsItsBytes() {
        apply(1, 3, new Command.SendAll("q", List.of(message(5, 4_000), message(7, 4_001))));
        apply(5, 4, new Command.Purge("none"));

        assertPinned("v5", "upgraded");
    }

    @Test
    void settledDeliveriesKeepTheirBytes() {
        apply(5, 3, new Command.SendAll("q", List.of(message(5, 4_000), message(5, 4_000), message(5, 4_000))));
        apply(5, 4, new Lease("q", 1, 0, 1_000, 7));
        apply(5, 5, new Lease("q", 1, 0, 1_000, 0));
        apply(5, 6, new Command.Take("q", 1));
        apply(5, 7, new Lease("q", 1, 0, 9_000, 0));
        var send = new TargetedSend("q", outgoing(message(1, 8_000)));
        apply(5, 8, new AckAndSend("q", 1, new Delivery(2, 7), List.of(send)));

        assertPinned("v5", "settled");
    }

    @Test
    void recentTakesKeepTheirBytes() {
        apply(5, 3, new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 60_000L)));
        apply(5, 4, new Command.SendAll("q", List.of(message(5, 4_000), message(5, 4_000))));
        apply(5, 5, new Command.Take("q", 1));
        apply(5, 6, new Command.Take("q", 1));

        assertPinned("v5", "taken");
    }

    @Test
    void level6StateKeepsItsBytes() {
        MessageBody body = message(5, 4_000);
        apply(6, 3, new Command.Send("q", body));
        apply(6, 4, new Lease("q", 1, 0, 0, 7));
        var reject = new Nack("q", 1, List.of(new Delivery(1, 4)), NackType.REJECT, -1, null);
        apply(6, 5, reject, new Command.Purge("q"));
        apply(
                6,
                6,
                new SendEach("q", List.of(keyed("k1"))),
                new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 60_000L)),
                new Command.SendAll("q", List.of(body, body, body, body)),
                new Command.Take("q", 3));
        apply(
                6,
                7,
                new Rewrite("q", 1, List.of(new Rewritten(5, 1, 5, body))),
                new Command.Configure("q", Map.of(Setting.DEDUPLICATION_WINDOW, 500L)));

        assertPinned("v6", "everything");
    }

    @Test
    void clientSessionsKeepTheirBytes() {
        Command send = new Command.Send("q", message(5, 4_000));
        apply(6, 3, new ClientCommand(300, 1, 0, send));
        apply(
                6,
                4,
                new ClientCommand(300, 2, 0, send),
                new ClientCommand(300, 2, 1, send),
                new ClientCommand(300, 2, 2, new Command.Purge("q")));

        assertPinned("v6", "clients");
    }

    @Test
    void level7StateKeepsItsBytes() {
        MessageBody body = message(5, 4_000);
        apply(7, 3, new Command.SendAll("q", List.of(body, body)));
        apply(7, 4, new Lease("q", 2, 0, 0, 7, "w1"));
        apply(7, 5, new Nack("q", 1, List.of(new Delivery(1, 4)), NackType.REJECT, -1, null));
        assertPinned("v7", "failures");
    }

    @Test
    void schedulingAndLimitsKeepTheirBytes() {
        var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, "d", Map.of("a", "b"), Set.of(), 3_000);
        Map<Setting, Long> limits =
                Map.of(Setting.MAX_LEASED, 3L, Setting.RATE_MESSAGES, 10L, Setting.MAX_MESSAGE_BYTES, 9L);
        var named = new OutgoingMessage(
                message(5, 4_000).withHeaders(Map.of(ReservedHeaders.NAME, "n")),
                -1,
                -1,
                new Scheduling(5, Scheduling.OnName.REPLACE, false));
        Command sendNamed = new SendEach("q", List.of(named));
        Command lease = new Lease("q", 1, 0, 0, 7, null, true, 4_000);
        var mode = new SendingCommand.SendMode(false, false, "r");
        Command retriable = new SendEach("d", List.of(outgoing(message(5, 4_000))), mode);
        apply(7, 3, retriable, new Command.Configure("q", limits, options));
        Command makeReady = new DeliveryCommand.MakeReady("q", 1);
        apply(7, 4, sendNamed, lease, sendNamed, lease, sendNamed, makeReady, new Command.Take("q", 1));
        assertPinned("v7", "scheduling");
    }

    /** The second release wrote such snapshots right after a member joined. */
    @Test
    void interimLevelSnapshotRestoresMessagesAndResults() {
        QueueState two = restore("v2", "orders");
        assertThat(two.messages("orders", EnumSet.allOf(StoredState.class), 0, 9))
                .extracting(StoredMessage::id, StoredMessage::state, StoredMessage::until)
                .containsExactly(tuple(2L, StoredState.DELAYED, 12_000L), tuple(3L, StoredState.LEASED, 67_000L));

        QueueState three = restore("v3", "once");
        MessageBody body = message(5, 4_000);
        var last = new Delivery(1, 6);
        var before = new Delivery(1, 5);
        var sends = List.of(new TargetedSend("q", body));
        assertThat(results(
                        three,
                        9,
                        new DeliveryCommand.Ack("q", 1, List.of(last, before)),
                        new AckAndSend("q", 1, new Delivery(2, 6), sends),
                        new SendEach("q", List.of(keyed("k1"), keyed("k2"))),
                        new Command.PutBack("q", 1, List.of(new Command.Returned(3, body))),
                        new Command.Take("q", 1)))
                .containsExactly(
                        new Result.Settled(List.of(1)),
                        new Result.SentEach(List.of(7L)),
                        new Result.SentEach(List.of(1L, 2L)),
                        new Result.PutBack(1),
                        new Result.Taken(1, 3, 1, 2, 1));
        assertThat(QueueState.restore(three.snapshot()).hash()).isEqualTo(three.hash());
        assertThat(three.level()).isEqualTo(CommandCodec.LEVEL);
    }

    /** The purge was applied by rules that release one body or run at a time. */
    @Test
    void level8HasUnfinishedPurges() {
        state = new QueueState(
                1_000, level -> new Rules(Rules.of(level).enabled(), new Rules.Limits(1, 1, 1, 1, 1, 1)));
        var plain = outgoing(message(5, 3_000));
        var delayed = new OutgoingMessage(message(5, 3_000), 9_000, -1);
        apply(8, 3, new SendEach("q", List.of(plain, delayed, plain, delayed, plain)));
        apply(8, 4, new Command.Purge("q"));

        assertPinned("v8", "purge");
    }

    @Test
    void level8HasRedrives() {
        apply(8, 3, new Command.Configure("a", Map.of()));
        apply(8, 4, new Command.SendAll("q", List.of(message(5, 3_000), message(5, 3_000))));
        apply(8, 5, new StartRedrive("q", true, null, true, List.of("q"), List.of(), null, 0, 7));
        apply(8, 6, new StartRedrive("q", false, "q", false, List.of("a"), List.of(), null, 100, 9));
        apply(8, 7, state.findRedrivePage(0, 7_000, 1).prepare((bodyQueue, body) -> message(5, 3_000)));

        assertThat(state.snapshot()).endsWith(new GoldenBytes("/golden/redrives-v8.txt").bytes("redrives"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level9HasSizes() {
        MessageBody withHeader = message(5, 3_000).withHeaders(Map.of("h", "x".repeat(60)));
        apply(8, 3, new Command.Send("q", message(5, 3_000)), new Lease("q", 1, 0, 0, 7));
        apply(9, 4, new Command.SendAll("q", List.of(withHeader, withHeader)));
        apply(9, 5, new Lease("q", 1, 0, 0, 7));

        assertPinned("v9", "sizes");
    }

    @Test
    void level9HasTheAppendedGroupsOfARedrive() {
        var groups = new AppendedGroups();
        groups.add(message(5, 3_000).withHeaders(Map.of(ReservedHeaders.GROUP, "g")));
        var out = new WireWriter(16);

        groups.write(out);

        assertThat(hex(out.toByteArray())).isEqualTo(hex(new GoldenBytes("/golden/redrives-v9.txt").bytes("appended")));
    }

    @Test
    void level9HasTenants() {
        apply(9, 3, new Command.Configure("q", Map.of(Setting.TENANT_RATE_MESSAGES, 1L)));
        apply(9, 4, new Command.SendAll("q", List.of(ofTenant("a"), ofTenant("b"))));
        apply(9, 5, new Command.Take("q", 1));

        GoldenBytes golden = new GoldenBytes("/golden/tenants-v9.txt");
        assertThat(state.snapshot()).containsSequence(golden.bytes("message")).endsWith(golden.bytes("tenants"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level9MarksTheBucketsOfAnEarlierRate() {
        apply(9, 3, new Command.Configure("q", Map.of(Setting.TENANT_RATE_MESSAGES, 1L)));
        apply(9, 4, new Command.SendAll("q", List.of(ofTenant("a"), ofTenant("b"))));
        Command take = new Command.Take("q", 1);
        apply(9, 5, take, new Command.Configure("q", Map.of(Setting.TENANT_RATE_MESSAGES, 2L)), take);

        assertThat(state.snapshot()).endsWith(new GoldenBytes("/golden/tenants-v9.txt").bytes("stale"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level9HasTopics() {
        MessageBody matching = message(5, 3_000).withHeaders(Map.of("h", "v"));
        Command send = new Command.Send("t", matching);
        apply(9, 3, subscribe("t", subscriber("a", true, "h=v"), subscriber("b", false, "h=*")));
        apply(9, 4, new Command.Configure("a", 1, 0), new Command.Configure("b", 3, 0));
        apply(9, 5, send, send, send, send, new Command.Send("t", message(5, 3_000)));
        assertThat(state.snapshot()).endsWith(new GoldenBytes("/golden/topics-v9.txt").bytes("topic"));
        assertThat(QueueState.restore(state.snapshot()).allStats()).isEqualTo(state.allStats());
    }

    @Test
    void level9HasOutcomes() {
        MessageBody body = message(5, 3_000);
        List<Delivery> leased =
                IntStream.rangeClosed(1, 5).mapToObj(id -> new Delivery(id, 4)).toList();
        apply(
                9,
                3,
                new Command.Configure("a", 0, 0),
                new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 100_000L)));
        apply(9, 4, new Command.SendAll("q", Collections.nCopies(5, body)), new Lease("q", 5, 0, 0, 7));
        apply(
                9,
                5,
                new AckWithResults(new DeliveryCommand.Ack("q", 2, leased.subList(0, 3)), List.of(2), List.of(body)),
                new AckWithResults(new DeliveryCommand.Ack("q", 2, leased.subList(3, 4)), List.of(0), List.of()));
        apply(
                9,
                6,
                new Nack("q", 2, leased.subList(4, 5), NackType.REJECT, -1, body),
                new Redrive("q", 2, true, "a", List.of(new Rewritten(5, 2, 5, body))),
                new LimitOutcomes("q", 300));

        GoldenBytes golden = new GoldenBytes("/golden/outcomes-v9.txt");
        assertThat(state.snapshot()).containsSequence(golden.bytes("budget")).endsWith(golden.bytes("table"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level9HasOutcomesOfUnprocessedMessages() {
        MessageBody body = message(5, 3_000);
        var printed = new DeliveryCommand.Ack("q", 2, List.of(new Delivery(1, 4)));
        var copy = new TargetedSend("a", new OutgoingMessage(body, -1, -1));
        var moved = new AckAndSend("q", 2, new Delivery(2, 4), List.of(copy));
        apply(
                9,
                3,
                new Command.Configure("a", 0, 0),
                new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 100_000L)));
        apply(9, 4, new Command.SendAll("q", List.of(body, body)), new Lease("q", 2, 0, 0, 7));
        apply(9, 5, AckWithResults.ofUnprocessed(printed), AckWithResults.ofUnprocessed(moved));

        assertThat(state.snapshot()).endsWith(new GoldenBytes("/golden/outcomes-v9.txt").bytes("unprocessed"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level10HasTheKeysOfOutcomes() {
        apply(9, 3, new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 100_000L)));
        apply(9, 4, new SendEach("q", List.of(keyed("early")), null));
        apply(10, 5, new SendEach("q", List.of(keyed("a"), keyed("b")), null));

        assertThat(state.snapshot()).endsWith(new GoldenBytes("/golden/outcomes-v10.txt").bytes("keys"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level10HasProgress() {
        var body = new MessageBody(new byte[5], "text/plain", Map.of(), 3, null);
        var progress = new StoreProgress("q", 1, new Delivery(1, 3), body);
        apply(10, 3, new Command.Send("q", body), new Lease("q", 1, 0, 0, 7));
        apply(10, 4, progress, progress, new CancelMessage("q", 1));

        assertThat(state.snapshot()).containsSequence(new GoldenBytes("/golden/progress-v10.txt").bytes("message"));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
    }

    @Test
    void level11HasTheRemovalIndexOfAClosedSessionAndTheDroppedEpoch() {
        byte[] pinned = new GoldenBytes("/golden/sessions-v11.txt").bytes("closed");
        assertThat(withClosedSession(CommandCodec.LEVEL_11)).startsWith(pinned);
    }

    @Test
    void level10HasNeitherInAClosedSession() {
        byte[] pinned = new GoldenBytes("/golden/sessions-v11.txt").bytes("level10");
        assertThat(withClosedSession(CommandCodec.LEVEL_10)).startsWith(pinned);
    }

    private byte[] withClosedSession(int level) {
        apply(level, 3, new Command.Purge("q"));
        state.advance(4, 4_000);
        state.retainSessions(Set.of(TWO));
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
        return state.snapshot();
    }

    private static MessageBody ofTenant(String tenant) {
        return new MessageBody(new byte[5], "text/plain", Map.of("raftqueue.tenant", tenant), 3, null);
    }

    private static QueueState restore(String version, String name) {
        return QueueState.restore(new GoldenBytes("/golden/snapshots-" + version + ".txt").bytes(name));
    }

    private static OutgoingMessage keyed(String key) {
        return outgoing(new MessageBody(new byte[5], "text/plain", Map.of(), 4_000, key));
    }

    @Test
    void newerFormatIsRejectedWithItsVersion() {
        int newer = CommandCodec.LEVEL + 1;
        assertThatThrownBy(() -> QueueState.restore(new byte[] {(byte) newer, 0, 0}))
                .isInstanceOf(MalformedBytesException.class)
                .hasMessage("malformed state snapshot: version %d is not read by this release at byte 1 of 3", newer);
    }

    /** Members running different releases compare this hash: 64-bit FNV-1a over the snapshot without its header. */
    @Test
    @Tag("heavy")
    void hashOfALargeStateMatchesItsSnapshot() {
        for (int i = 0; i < 100; i++) {
            List<OutgoingMessage> keys = IntStream.range(1_000 * i, 1_000 * (i + 1))
                    .mapToObj(number -> keyed("k" + number))
                    .toList();
            apply(CommandCodec.LEVEL, 3 + i, new SendEach("q", keys));
        }
        byte[] bytes = state.snapshot();
        assertThat(bytes).hasSizeGreaterThan(2_000_000);
        WireReader head = new WireReader("snapshot", bytes);
        head.getByte();
        head.getNumber("index");
        head.getNumber("time");
        head.getNumber("ahead");
        long hash = 0xcbf29ce484222325L;
        for (int i = bytes.length - head.remaining(); i < bytes.length; i++) {
            hash = (hash ^ (bytes[i] & 0xFF)) * 0x100000001b3L;
        }
        assertThat(state.hash()).isEqualTo(hash);
    }

    private void assertPinned(String version, String name) {
        byte[] pinned = new GoldenBytes("/golden/snapshots-" + version + ".txt").bytes(name);
        assertThat(hex(state.snapshot())).isEqualTo(hex(pinned));
        assertThat(hex(QueueState.restore(pinned).snapshot())).isEqualTo(hex(pinned));
        assertThat(QueueState.restore(pinned).hash()).isEqualTo(state.hash());
    }

    private void apply(int level, long index, Command... commands) {
        CommandBatch batch = new CommandBatch(level, ONE, 2, index - 2, List.of(commands));
        assertThat(state.apply(index, 1_000 * index, batch, Changes.NONE)).isInstanceOf(BatchResult.Applied.class);
    }

    private static List<Result> results(QueueState target, long index, Command... commands) {
        CommandBatch batch = new CommandBatch(ONE, 2, index - 2, List.of(commands));
        return ((BatchResult.Applied) target.apply(index, 1_000 * index, batch, Changes.NONE)).results();
    }

    private static MessageBody message(int size, long sentAt) {
        return new MessageBody(new byte[size], "text/plain", Map.of(), sentAt, null);
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}
