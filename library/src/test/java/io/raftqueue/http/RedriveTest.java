package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Redrives through the Java API, of a member and of a client. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class RedriveTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final RaftQueue<String> orders;
    private final RaftQueue<String> parked;
    private final RaftQueue<String> other;

    RedriveTest(boolean remote) {
        QueueProvider provider = remote ? client : node;

        orders = provider.queue(name, PayloadCodec.string());
        parked = provider.queue(name + "-dead", PayloadCodec.string());
        other = provider.queue(name + "-other", PayloadCodec.string());
        List.of(orders, parked, other).forEach(queue -> queue.configure(settings -> settings));
    }

    private void fail(String payload, SendOptions options) {
        orders.send(payload, options);
        orders.leaseAsync(WAIT).join().reject("no customer 7");
    }

    private RedriveStatus awaitLatest(RedriveStatus.State state) {
        return await().until(() -> orders.deadLetters().redrives().get(0), status -> status.state() == state);
    }

    @Test
    void aMovedMessageIsNoDuplicateAndReplacesNone() {
        orders.configure(settings -> settings.deadLetterQueue(parked.name()));
        fail("named", SendOptions.none().name("n").key("k").header("h", "v"));
        fail("urgent", SendOptions.none().priority(5));
        awaitParked(2);
        long newer = orders.send("newer", SendOptions.none().name("n"));

        orders.deadLetters().redrive(RedriveOptions.byError(RedriveOptions.errorId("no customer 99")));

        assertThat(awaitLatest(RedriveStatus.State.COMPLETED).redriven()).isEqualTo(2);
        assertThat(orders.browse(9)).extracting(Message::payload).containsExactly("urgent", "newer", "named");
        assertThat(orders.find("n").message().id()).isEqualTo(newer);
        assertThat(orders.find(newer + 1).message().headers()).isEqualTo(Map.of("h", "v"));
        assertThat(parked.size()).isZero();
    }

    @Test
    void redrivesThatWaitForAFullTargetAreLimitedAndMoveEachMessageOnce() {
        other.configure(settings -> settings.maxMessages(1));
        List.of("a", "b", "c").forEach(payload -> fail(payload, SendOptions.none()));
        RedriveOptions all = RedriveOptions.all().to(other.name());
        IntStream.range(0, 10).forEach(i -> orders.deadLetters().redrive(all.rate(1_000 + i)));

        assertThat(awaitLatest(RedriveStatus.State.WAITING).reason()).contains("is full");
        assertThatThrownBy(() -> orders.deadLetters().redrive(all)).isInstanceOf(OverloadedException.class);
        assertThat(orders.deadLetters().cancelRedrive(1).state()).isEqualTo(RedriveStatus.State.CANCELLED);
        assertThat(orders.deadLetters().cancelRedrive(11)).isNull();
        other.configure(settings -> settings.maxMessages(9));

        await().until(() -> orders.deadLetters().redrives().stream().allMatch(RedriveStatus::hasEnded));
        assertThat(other.browse(9)).extracting(Message::payload).containsExactly("a", "b", "c");
    }

    @Test
    void movedDeadLettersAreBrowsedAmongOtherMessagesAndRedrivenById() {
        assertThat(orders.deadLetters().browseMoved(9)).isEmpty();
        node.queue(parked.name(), PayloadCodec.bytes()).sendAll(Collections.nCopies(2_500, new byte[] {(byte) 0xff}));
        orders.configure(settings -> settings.deadLetterQueue(parked.name()));
        List.of("a", "b", "c").forEach(payload -> fail(payload, SendOptions.none()));
        awaitParked(2_503);

        List<MessageStatus<String>> moved = orders.deadLetters().browseMoved(2);
        orders.deadLetters()
                .redrive(RedriveOptions.byIds(List.of(moved.get(1).message().id()))
                        .moved(true));

        assertThat(moved)
                .map(dead -> dead.message().payload() + ": " + dead.error())
                .containsExactly("a: no customer 7", "b: no customer 7");
        awaitLatest(RedriveStatus.State.COMPLETED);
        assertThat(orders.browse(9)).extracting(Message::payload).containsExactly("b");
    }

    @Test
    void anUndecodableMovedDeadLetterSaysWhoseIdItHasAndHidesNoOthers() {
        orders.configure(settings -> settings.deadLetterQueue(parked.name()));
        RaftQueue<byte[]> bytes = node.queue(orders.name(), PayloadCodec.bytes());
        bytes.send(new byte[] {(byte) 0xff});
        bytes.leaseAsync(WAIT).join().reject("no");
        fail("a", SendOptions.none());
        awaitParked(2);

        assertThat(orders.deadLetters().browseMoved(2))
                .map(dead -> dead.message().payload())
                .containsExactly("a");
        assertThatThrownBy(() -> orders.deadLetters().browseMoved(1))
                .hasMessageContaining("that is its id in queue " + parked.name());
    }

    @Test
    void theTotalCountsOwnAndMovedDeadLettersButNoOthers() {
        fail("a", SendOptions.none());
        assertThat(orders.deadLetters().total()).isEqualTo(1);

        parked.configure(settings -> settings.maxMessages(4));
        parked.send("foreign");
        List.of(orders, other).forEach(queue -> queue.configure(settings -> settings.deadLetterQueue(parked.name())));
        awaitParked(2);
        assertThat(orders.deadLetters().size()).isZero();
        assertThat(orders.deadLetters().total()).isEqualTo(1);

        other.send("x");
        other.leaseAsync(WAIT).join().reject("no");
        awaitParked(3);
        fail("b", SendOptions.none());
        awaitParked(4);
        fail("stays, because the dead-letter queue is full", SendOptions.none());
        assertThat(orders.deadLetters().total()).isEqualTo(3);
        assertThat(other.deadLetters().total()).isEqualTo(1);

        // The next one takes its place, so the length of the dead-letter queue does not show the change.
        parked.delete(other.deadLetters().browseMoved(1).get(0).message().id());
        awaitParked(4);
        assertThat(orders.deadLetters().total()).isEqualTo(3);
        assertThat(other.deadLetters().total()).isZero();

        orders.deadLetters().redrive(RedriveOptions.all());
        awaitParked(1);
        assertThat(orders.deadLetters().total()).isZero();
    }

    private void awaitParked(long count) {
        await().until(() -> parked.size() == count);
    }
}
