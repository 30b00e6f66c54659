package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The cleaner rewrites the bodies that keep released ones in the log, if that pays, and changes no message. */
@Tag("deterministic")
class CleaningTest {
    /** What the cleaner adds to the payload of a body for its frame in the log. */
    private static final int FRAME = 64;

    private final StateWithLog node = new StateWithLog();

    private void sendNumbered(String queue, int count, int bytes) {
        node.send(queue, count, number -> outgoing(body("" + (number + 1), bytes)));
    }

    private void delete(String queue, long first, long last) {
        node.applyAll(LongStream.rangeClosed(first, last)
                .mapToObj(id -> new DeliveryCommand.Delete(queue, id))
                .toList());
    }

    private List<Long> pinning(long minDeadBytes) {
        return node.state.findPinningBodies(minDeadBytes, 100).stream()
                .flatMap(found -> found.bodies().stream())
                .map(StoredMessage::id)
                .toList();
    }

    private Rewrite rewrite(String queue, List<StoredMessage> bodies) {
        return new Rewrite(queue, node.uid(queue), node.copies(bodies));
    }

    private void clean(int limit) {
        for (int round = 0; !node.state.findPinningBodies(1, limit).isEmpty(); round++) {
            QueueState.PinningBodies found =
                    node.state.findPinningBodies(1, limit).get(0);
            assertThat(found.bodies()).hasSizeBetween(1, limit);
            assertThat(round).isLessThan(100);
            node.apply(rewrite(found.queue(), found.bodies()));
        }
    }

    @Test
    void nothingIsRewrittenForFewerBytesThanTheThresholdInAllQueues() {
        for (String queue : List.of("a", "b")) {
            sendNumbered(queue, 4, 100);
            node.lease(queue, 1);
        }
        delete("a", 2, 3);
        delete("b", 2, 4);

        assertThat(node.state.findPinningBodies(5 * (100 + FRAME) + 1, 10)).isEmpty();
        assertThat(node.state.findPinningBodies(5 * (100 + FRAME), 10).get(0).queue())
                .isEqualTo("b");
    }

    @ParameterizedTest
    @CsvSource({"99, false", "100, true"})
    void aTrackedMessageIsRewrittenForAtLeastItsOwnSize(int releasedBytes, boolean rewritten) {
        node.send("q", body("held", 100), body("acked", releasedBytes));
        node.ack("q", node.lease("q", 2).subList(1, 2));

        assertThat(pinning(1)).isEqualTo(rewritten ? List.of(1L) : List.of());
    }

    @ParameterizedTest
    @CsvSource({"5, false", "4, true"})
    void waitingMessagesAreRewrittenForAtLeastTheirOwnSize(int firstDeleted, boolean rewritten) {
        sendNumbered("q", 6, 100);
        delete("q", firstDeleted, 6);

        assertThat(pinning(1)).isEqualTo(rewritten ? List.of(1L, 2L, 3L) : List.of());
    }

    @Test
    void beforeALargeBacklogOnlyTheBodiesReleasedAheadOfItCount() {
        sendNumbered("q", 100, 100);
        node.ack("q", node.lease("q", 4).subList(1, 4));
        delete("q", 10, 20);

        assertThat(pinning(3 * (100 + FRAME) + 1)).isEmpty();
        assertThat(pinning(3 * (100 + FRAME))).containsExactly(1L);
    }

    @Test
    void whatIsReleasedBehindALargeBacklogDoesNotHideWhatIsReleasedAheadOfIt() {
        node.send("q", body("held", 10), body("acked", 50_000));
        sendNumbered("q", 200, 1_000);
        node.ack("q", node.lease("q", 2).subList(1, 2));
        delete("q", 150, 199);

        assertThat(pinning(50_000)).containsExactly(1L);
    }

    private static MessageBody withMetadata(String kind, int number) {
        String text = "x".repeat(1_000) + number;
        String type = kind.equals("content type") ? text : "";
        Map<String, String> headers = kind.equals("header") ? Map.of("name", text) : Map.of();
        return new MessageBody(new byte[1], type, headers, 1, kind.equals("key") ? text : null);
    }

    private void sendWithMetadata(String kind, long delayMillis) {
        node.send("q", List.of(new OutgoingMessage(body("delayed", 7), 3_600_000, -1)));
        node.send("q", 600, number -> new OutgoingMessage(withMetadata(kind, number), delayMillis, -1));
        node.time += 10;
        node.restart();
    }

    @ParameterizedTest
    @CsvSource({"header, -1", "header, 1", "key, -1", "content type, -1"})
    void theMetadataOfAcknowledgedMessagesIsGarbage(String kind, long delayMillis) {
        sendWithMetadata(kind, delayMillis);
        List<Delivery> leased = node.lease("q", 600);
        node.restart();
        node.ack("q", leased);

        assertThat(pinning(600_000)).containsExactly(1L);
        assertThat(pinning(700_000)).isEmpty();
    }

    @Test
    void theMetadataOfTakenMessagesIsGarbage() {
        sendWithMetadata("header", -1);
        node.apply(new Command.Take("q", 599));

        assertThat(pinning(590_000)).containsExactly(1L);
    }

    @Test
    void theMetadataOfPurgedMessagesIsGarbage() {
        node.send("q", body("leased", 6));
        node.lease("q", 1);
        sendWithMetadata("header", -1);
        node.apply(new Command.Purge("q"));

        assertThat(pinning(600_000)).containsExactly(1L);
    }

    @Test
    void aMessageWithLargeHeadersIsNotRewrittenForLessGarbage() {
        node.send("q", withMetadata("header", 1), body("acked", 500));
        node.ack("q", node.lease("q", 2).subList(1, 2));

        assertThat(pinning(1)).isEmpty();
    }

    @Test
    void anErrorTextIsRewrittenLikeABody() {
        sendNumbered("q", 4, 1);
        List<Delivery> deliveries = node.lease("q", 4);
        node.reject("q", deliveries.subList(0, 1), body("kept", 4));
        node.reject("q", deliveries.subList(1, 4), body("long", 1_000));
        delete("q", 2, 4);

        clean(10);

        StoredMessage dead = node.messages("q").get(0);
        assertThat(StateWithLog.text(node.read(dead.errorQueue(), dead.errorBody())))
                .isEqualTo("kept");
        assertThat(node.read(dead.errorQueue(), 1)).as("its first copy").isNull();
        delete("q", 1, 1);
        assertThat(node.bodiesInLog()).isZero();
    }

    @Test
    void aRewriteDoesNotUndoAnEditThatOvertookIt() {
        sendNumbered("q", 1, 1);
        node.reject("q", node.lease("q", 1), null);
        Rewrite late = rewrite("q", node.messages("q"));

        node.apply(new DeliveryCommand.RequeueEdited("q", 1, body("edited", 6)));
        node.apply(late);

        assertThat(node.texts("q")).containsExactly("edited");
        assertThat(node.bodiesInLog()).isEqualTo(1);
    }

    /** Each round deletes more than half of the waiting messages, so the others are rewritten again and again. */
    @ParameterizedTest
    @CsvSource({"1, 1", "2, 3", "3, 100"})
    void rewritesKeepEveryWaitingMessageAndLeakNoBody(int seed, int limit) {
        var random = new Random(seed);
        sendNumbered("q", 60, 10);
        List<Long> waiting = new ArrayList<>(node.ids("q", StoredState.READY));
        while (!waiting.isEmpty()) {
            for (int left = waiting.size() * 3 / 5 + 1; left > 0; left--) {
                long id = waiting.remove(random.nextInt(waiting.size()));
                delete("q", id, id);
            }

            clean(limit);
            node.restart();

            assertThat(node.texts("q"))
                    .isEqualTo(waiting.stream().map(String::valueOf).toList());
            assertThat(node.bodiesInLog()).isLessThanOrEqualTo(2 * waiting.size());
        }
    }

    @Test
    void aTakeReturnsNoRunAcrossBodiesThatWereRewrittenApart() {
        sendNumbered("q", 6, 1);
        node.apply(rewrite("q", node.messages("q").subList(1, 5)));
        node.apply(rewrite("q", node.messages("q").subList(2, 3)));
        node.restart();

        List<String> taken = new ArrayList<>();
        while (!node.messages("q").isEmpty()) {
            List<StoredMessage> before = node.messages("q");
            List<String> texts = node.texts("q");
            var run = (Result.Taken) node.apply(new Command.Take("q", 10));
            for (int i = 0; i < run.count(); i++) {
                assertThat(before.get(i).bodyQueue()).isEqualTo(run.bodyQueue());
                assertThat(before.get(i).body()).isEqualTo(run.firstBody() + i);
            }
            taken.add(String.join("", texts.subList(0, run.count())));
            assertThat(run.count()).isPositive();
        }

        assertThat(taken).containsExactly("1", "2", "3", "45", "6");
        assertThat(node.bodiesInLog()).isZero();
    }

    @Test
    void aLeasedMessageIsRewrittenAgainWhenItsCopyKeepsOthersInTheLog() {
        sendNumbered("q", 3, 10);
        node.apply(rewrite("q", node.messages("q")));
        List<Delivery> deliveries = node.lease("q", 3);
        node.restart();
        node.ack("q", deliveries.subList(1, 3));

        clean(10);

        assertThat(node.texts("q")).containsExactly("1");
        assertThat(node.bodiesInLog()).isEqualTo(1);
    }

    @Test
    void atLevel5TheHeadOfTheQueueIsRewrittenAndKeepsItsPlace() {
        node.level = CommandCodec.LEVEL_5;
        sendNumbered("q", 2, 1);
        StoredMessage head = node.messages("q").get(0);

        node.apply(rewrite("q", List.of(head)));

        assertThat(node.read(head.bodyQueue(), head.body())).isNull();
        assertThat(node.texts("q")).containsExactly("1", "2");
    }
}
