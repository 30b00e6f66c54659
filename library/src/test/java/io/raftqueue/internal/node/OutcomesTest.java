package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.CodecException;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Setting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Results, lookups and waits through the Java API. */
class OutcomesTest extends AccessModesTestBase {
    private static final int MAX_BYTES = 200_000;

    record Export(String url, int rows) {}

    OutcomesTest(SingleNodeFixture.AccessMode mode) {
        super(mode, 1 << 20, MAX_BYTES);
        queue.changeSettings(Map.of("keepOutcomes", "1h"));
    }

    private List<Long> send(int count) {
        return queue.sendAll(
                IntStream.range(0, count).mapToObj(Integer::toString).toList());
    }

    /** Returns once the node holds a wait for each message. */
    private List<CompletableFuture<MessageOutcome>> waitFor(List<Long> ids) {
        List<CompletableFuture<MessageOutcome>> waits =
                ids.stream().map(id -> queue.outcomeAsync(id, LONG)).toList();
        awaitWatched(ids.size());
        return waits;
    }

    private void awaitWatched(int messages) {
        await().pollInterval(Duration.ofMillis(5)).until(() -> replica.watchedMessages.get() == messages);
    }

    @Test
    void callerGetsTheResultOfAWorkerByIdAndByKey() {
        long id = queue.send("report", SendOptions.none().key("k"));
        CompletableFuture<MessageOutcome> waiting = queue.outcomeByKeyAsync("k", LONG);
        assertThat(queue.outcome(id).state()).isEqualTo(State.READY);
        awaitWatched(1);
        queue.subscribe(1, job -> job.setResult(new Export("/" + job.payload(), 7)));

        assertThat(waiting.join().id()).isEqualTo(id);
        assertThat(waiting.join().result(Export.class)).isEqualTo(new Export("/report", 7));
        assertThat(queue.outcome(id).result(PayloadCodec.raw()).contentType()).isEqualTo("application/json");
        assertThatThrownBy(() -> queue.outcomeByKey("k").result(Integer.class)).isInstanceOf(CodecException.class);
        assertThat(queue.outcomeByKey("other").state()).isEqualTo(State.UNKNOWN);
    }

    @Test
    void resultGoesWithSendsAndByReceipt() throws InterruptedException {
        List<Long> ids = send(2);
        RaftQueue<String> mails = fixture.queue("mails", PayloadCodec.string());
        Delivery<String> first = queue.lease();
        first.setResult("one");
        first.ack(sends -> sends.send(mails, "sent"));
        assertThatThrownBy(() -> first.setResult("late")).isInstanceOf(IllegalStateException.class);
        queue.ackAsync(queue.lease().receipt(), "two", PayloadCodec.string(), sends -> {})
                .join();

        assertThat(mails.poll()).isEqualTo("sent");
        assertThat(queue.outcome(ids.get(0)).result(String.class)).isEqualTo("one");
        assertThat(queue.outcome(ids.get(1)).result(PayloadCodec.string())).isEqualTo("two");
    }

    @Test
    void resultThatCannotBeStoredFailsTheJobWithTheReason() {
        queue.changeSettings(Map.of("maxDeliveries", "1"));
        List<CompletableFuture<MessageOutcome>> waits = waitFor(send(2));
        queue.subscribe(1, job -> job.setResult(job.payload().equals("0") ? "x".repeat(MAX_BYTES) : new Object()));

        assertThat(waits.get(0).join().error()).contains("a result in queue orders has 200002 bytes");
        assertThat(waits.get(1).join().error()).contains("a java.lang.Object, cannot be encoded");
        assertThat(waits.get(1).join().state()).isEqualTo(State.DEAD);
        assertThat(queue.deadLetters().size()).isEqualTo(2);
    }

    @Test
    void batchWithMoreResultsThanOneCommandOrResponseHolds() throws InterruptedException {
        List<Long> ids = send(12);
        List<CompletableFuture<MessageOutcome>> waits = waitFor(ids);
        Deliveries<String> batch = queue.lease(12, LONG);
        batch.forEach(job -> job.setResult(job.payload() + " ".repeat(120_000), PayloadCodec.string()));
        queue.release(ids.get(11));

        assertThat(batch.ackAll()).containsExactly(batch.all().get(11));
        for (int i = 0; i < 11; i++) {
            assertThat(waits.get(i).join().result(PayloadCodec.string()).strip())
                    .isEqualTo("" + i);
        }
        assertThat(ids.stream().map(id -> queue.outcomeAsync(id, Duration.ZERO)).toList())
                .map(each -> each.join().result(PayloadCodec.bytes()) != null)
                .containsExactly(true, true, true, true, true, true, true, true, true, true, true, false);
    }

    @Test
    void manyCallersShareFewRequests() {
        List<CompletableFuture<MessageOutcome>> waits = waitFor(send(1_200));
        assertThat(replica.outcomeWaits.get())
                .isLessThanOrEqualTo(mode == SingleNodeFixture.AccessMode.MEMBER ? 1_200 : 6);
        queue.pipelined().subscribe(1, job -> job.setResult(Integer.valueOf(job.payload())));

        for (int i = 0; i < waits.size(); i++) {
            assertThat(waits.get(i).join().result(Integer.class)).isEqualTo(i);
        }
    }

    @Test
    void waitEndsAtItsDeadlineWithTheCurrentState() throws InterruptedException {
        long id = queue.send("job");
        queue.lease();
        assertThat(queue.outcomeAsync(id, Duration.ofMillis(30)).join().state()).isEqualTo(State.LEASED);
    }

    @Test
    void waitEndsWhenItsMessageIsPurgedOrItsQueueDeleted() {
        CompletableFuture<MessageOutcome> purged = waitFor(send(1)).get(0);
        queue.purge();
        assertThat(purged.join().state()).isEqualTo(State.CANCELLED);

        CompletableFuture<MessageOutcome> deleted = waitFor(send(1)).get(0);
        fixture.node.deleteQueue("orders").join();
        assertThat(deleted.join().state()).isEqualTo(State.UNKNOWN);
    }

    @Test
    void waitEndsWithItsHandleItsNodeOrItsCaller() {
        long id = queue.send("job");
        RaftQueue<String> other = fixture.queue();
        CompletableFuture<MessageOutcome> ofHandle = other.outcomeAsync(id, LONG);
        CompletableFuture<MessageOutcome> cancelled = queue.outcomeAsync(id, LONG);
        CompletableFuture<MessageOutcome> ofNode = queue.outcomeAsync(id, LONG);
        awaitWatched(3);
        other.close();
        cancelled.cancel(false);
        assertThatThrownBy(ofHandle::join).hasCauseInstanceOf(ClosedException.class);
        if (mode == SingleNodeFixture.AccessMode.MEMBER) { // a client's poll ends by itself
            awaitWatched(1);
        }
        assertThat(ofNode).isNotDone();
        fixture.owner().close();
        assertThatThrownBy(ofNode::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void queueWithoutTheSettingAndTopicSaySo() throws InterruptedException {
        CompletableFuture<MessageOutcome> waiting = waitFor(send(1)).get(0);
        queue.changeSettings(Map.of("keepOutcomes", ""));
        assertThatThrownBy(waiting::join)
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("set its keepOutcomes");
        Delivery<String> job = queue.lease();
        job.setResult("discarded");
        job.ack();

        queue.convertToTopic(List.of(Subscription.of("billing")));
        assertThatThrownBy(() -> queue.outcome(queue.send("forwarded"))).hasMessageContaining("is a topic");
    }

    @Test
    void olderClusterRefusesTheSettingByNameAndAcceptsAcks() throws InterruptedException {
        replica.formatLevel(CommandCodec.LEVEL_8);
        RaftQueue<String> old = fixture.queue("old", PayloadCodec.string());
        long id = old.send("job");
        Delivery<String> job = old.lease();
        job.setResult("discarded");
        job.ack();

        assertThatThrownBy(() -> old.outcome(id)).hasMessageContaining("a release that has outcomes (0.5.0)");
        assertThat(CommandCodec.capability(new Command.Configure("old", Map.of(Setting.KEEP_OUTCOMES, 1L))))
                .isEqualTo("has outcomes (0.5.0)");
    }
}
