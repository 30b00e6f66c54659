package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.CodecException;
import io.raftqueue.Message;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.StorageFullException;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A taken message is either delivered or returned to its original position. It is never buffered for a later caller.
 */
@Timeout(180)
class PutBackTest extends SingleNodeTestBase {
    /** {@link CallbackThreads} gradually adds up to 256 threads, so some of this many blocking handlers never start. */
    private static final int MORE_THAN_THREADS = 300 + Runtime.getRuntime().availableProcessors();

    private final CountDownLatch handlersProceed = new CountDownLatch(1);

    PutBackTest() {
        super(new SingleNodeFixture(10_000));
    }

    @AfterEach
    void releaseHandlers() {
        handlersProceed.countDown();
    }

    /** Starts a take and cancels it while it is in flight. */
    private void takeAndCancel() {
        inFlight(this::longPoll).cancel(false);
    }

    /**
     * Starts polls with blocking handlers. Commands are held until the handlers are attached, which would otherwise run
     * on this thread.
     */
    private List<CompletableFuture<String>> slowHandlers(int count) {
        replica.hold();
        List<CompletableFuture<String>> handled = IntStream.range(0, count)
                .mapToObj(i -> queue.pollAsync(LONG).thenApply(this::handle))
                .toList();
        replica.release();
        return handled;
    }

    private String handle(String message) {
        Threads.waitFor(handlersProceed);
        return message;
    }

    private List<String> waiting() {
        return queue.browse(1_000).stream().map(Message::payload).toList();
    }

    @Test
    void cancelledTakeRestoresThePosition() {
        queue.sendAll(List.of("first", "second"));
        takeAndCancel();
        replica.release();
        await().until(() -> replica.putBacks.get() == 1);
        assertThat(waiting()).containsExactly("first", "second");
        assertThat(queue.poll()).isEqualTo("first");
    }

    @Test
    void nextPollDoesNotOvertakeAReturningMessage() {
        queue.sendAll(List.of("first", "second"));
        takeAndCancel();
        CompletableFuture<String> next = queue.pollAsync();
        replica.release();
        assertThat(next.join()).isEqualTo("first");
        assertThat(queue.poll()).isEqualTo("second");
    }

    @Test
    void aMessageFromBeforeAPurgeDoesNotComeOutAfterIt() throws Exception {
        queue.send("old");
        takeAndCancel();
        FutureTask<Long> purge = Threads.runOnNewThread(queue::purge);
        await().until(() -> replica.heldCommands() == 2);
        replica.release();
        purge.get(60, TimeUnit.SECONDS);
        assertThat(queue.poll()).isNull();
        queue.send("new");
        assertThat(queue.poll()).isEqualTo("new");
    }

    @Test
    void aNewQueueOfTheSameNameBeginsEmpty() {
        queue.send("old");
        takeAndCancel();
        CompletableFuture<Boolean> deleted = fixture.node.deleteQueue("orders");
        await().until(() -> replica.heldCommands() == 2);
        replica.release();
        assertThat(deleted.join()).isTrue();
        queue.send("new");
        assertThat(queue.poll()).isEqualTo("new");
        assertThat(queue.poll()).isNull();
    }

    /** Each take is a log entry, which also needs disk space. */
    @Test
    void waiterWritesNothingWhilePutBackFails() {
        queue.send("patience");
        takeAndCancel();
        replica.full(true);
        replica.release();
        await().until(() -> fixture.node.queues().get(0).inFlight() == 1);
        CompletableFuture<String> waiter = queue.pollAsync(LONG);
        await().pollDelay(Duration.ofMillis(200)).until(() -> !waiter.isDone());
        assertThat(replica.takes).hasValue(1);
        replica.full(false);
        assertThat(waiter.join()).isEqualTo("patience");
    }

    @Test
    void pollReportsWhyPutBackFails() {
        queue.send("patience");
        takeAndCancel();
        replica.full(true);
        replica.release();
        await().until(() -> replica.rejectedAsFull.get() > 0);
        replica.hold();
        replica.full(false);
        await("the next attempt is in flight").until(() -> replica.heldCommands() == 1);
        assertThatThrownBy(() -> queue.withTimeout(Duration.ofMillis(50)).poll())
                .isInstanceOf(StorageFullException.class)
                .hasMessageContaining("are being returned")
                .hasMessageContaining("no room");
        replica.release();
        await().until(() -> fixture.node.queues().get(0).inFlight() == 0);
        assertThat(queue.poll()).isEqualTo("patience");
    }

    @Test
    void putBackFallsBackToSendWithOldMembers() {
        queue.sendAll(List.of("first", "second"));
        replica.formatLevel(1);
        takeAndCancel();
        replica.release();
        await().until(() -> queue.size() == 2);
        assertThat(replica.putBacks).hasValue(0);
        assertThat(waiting()).containsExactly("second", "first");
    }

    @Test
    void messagesAreReadAtOnceThoughAllHandlersAreBusy() {
        queue.sendAll(messages(50));
        List<CompletableFuture<String>> handled = slowHandlers(50);
        await().until(() -> replica.bodiesRead.size() == 50);
        replica.forgetBodies(); // as log compaction may do with removed messages
        handlersProceed.countDown();
        assertThat(handled).extracting(CompletableFuture::join).containsExactlyElementsOf(messages(50));
    }

    @Test
    void noMoreIsTakenThanThereIsMemoryFor() {
        String large = "x".repeat(1_000);
        for (int i = 0; i < 200; i++) {
            queue.send(large);
        }
        replica.hold();
        List<CompletableFuture<String>> handled = IntStream.range(0, 200)
                .mapToObj(i -> queue.pollAsync(LONG).thenApply(this::handle))
                .toList();
        replica.holdOnly(Command.Take.class); // applies the takes that were proposed before any handler started
        assertThat(replica.queueStats("orders").taken()).isBetween(1L, 10L);
        replica.release();
        await().until(() -> replica.bodiesRead.size() >= 20);
        assertThat(stats().inFlight())
                .as("messages whose handlers have not started")
                .isLessThanOrEqualTo(10);
        handlersProceed.countDown();
        assertThat(handled).allSatisfy(future -> assertThat(future.join()).isEqualTo(large));
    }

    @Test
    void pollReportsThatMemoryIsExhausted() {
        queue.send("a");
        RaftQueue<String> other = fixture.node.queue("other", PayloadCodec.string());
        List<TakenMessages<String>> taken = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            other.send("x".repeat(1_000));
            taken.add(other.pollAsync(1, LONG).join());
        }
        replica.holdOnly(Command.PutBack.class);
        List<CompletableFuture<Void>> returns =
                taken.stream().map(TakenMessages::putBack).toList();

        assertThatThrownBy(() -> queue.withTimeout(Duration.ofMillis(50)).poll())
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("wait for the handlers");

        replica.release();
        returns.forEach(CompletableFuture::join);
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void closeReturnsUnclaimedMessages() {
        queue.sendAll(messages(50));
        List<CompletableFuture<String>> callers = new ArrayList<>();
        replica.hold();
        for (int i = 0; i < 50; i++) {
            callers.add(queue.pollAsync());
        }
        await().until(() -> replica.heldCommands() > 1);
        callers.forEach(caller -> caller.cancel(false));
        replica.release();
        fixture.close();
        assertThat(replica.queueStats("orders").depth()).isEqualTo(50);
    }

    @Test
    void closeReturnsMessagesOfUnstartedHandlers() {
        queue.sendAll(messages(MORE_THAN_THREADS));
        List<CompletableFuture<String>> handled = slowHandlers(MORE_THAN_THREADS);
        await().until(() -> replica.bodiesRead.size() == MORE_THAN_THREADS);
        fixture.close();
        handlersProceed.countDown();
        long delivered = handled.stream()
                .filter(future ->
                        future.handle((message, failure) -> failure == null).join())
                .count();
        assertThat(delivered).isBetween(1L, MORE_THAN_THREADS - 1L);
        assertThat(replica.queueStats("orders").depth()).isEqualTo(MORE_THAN_THREADS - delivered);
        assertThatThrownBy(handled.get(MORE_THAN_THREADS - 1)::join).hasCauseInstanceOf(ClosedException.class);
    }

    /** Without a leader the messages cannot be returned, and the node does not wait forever. */
    @Test
    @Tag("gate")
    void failedPutBackIsOutcomeUnknown() {
        queue.sendAll(messages(MORE_THAN_THREADS));
        List<CompletableFuture<String>> handled = slowHandlers(MORE_THAN_THREADS);
        await().until(() -> replica.bodiesRead.size() == MORE_THAN_THREADS);
        replica.leaderless(true);
        fixture.close();
        handlersProceed.countDown();
        assertThat(replica.queueStats("orders").depth()).isZero();
        assertThatThrownBy(handled.get(MORE_THAN_THREADS - 1)::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void aBatchIsTakenInOneStepWithIdsAndHeaders() throws Exception {
        queue.send("a", SendOptions.none().header("source", "shop"));
        queue.sendAll(List.of("b", "c"));
        List<Message<String>> batch = queue.poll(2, Duration.ZERO);
        assertThat(batch).extracting(Message::id).containsExactly(1L, 2L);
        assertThat(batch.get(0).headers()).isEqualTo(Map.of("source", "shop"));
        assertThat(replica.takes).hasValue(1);
        assertThat(queue.poll(10, Duration.ZERO)).extracting(Message::payload).containsExactly("c");
        assertThat(queue.poll(10, Duration.ofMillis(20))).isEmpty();
        assertThatThrownBy(() -> queue.poll(0, Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aBatchWaitsForTheFirstMessageOnly() throws Exception {
        CompletableFuture<TakenMessages<String>> batch = queue.pollAsync(10, LONG);
        queue.send("first");
        assertThat(batch.get(60, TimeUnit.SECONDS).messages())
                .extracting(Message::payload)
                .containsExactly("first");
    }

    @Test
    void aBatchThatCouldNotBePassedOnIsPutBackOnce() {
        queue.sendAll(messages(5));
        TakenMessages<String> batch = queue.pollAsync(3, LONG).join();
        assertThat(batch.messages()).hasSize(3);
        CompletableFuture<Void> back = batch.putBack();
        CompletableFuture.allOf(back, batch.putBack()).join();
        assertThat(waiting()).isEqualTo(messages(5));
        assertThat(replica.putBacks).hasValue(1);
    }

    @Test
    void undecodableMessageEndsTheBatchAndFailsTheNext() throws Exception {
        RaftQueue<Integer> numbers = fixture.node.queue("orders", PayloadCodec.json(Integer.class));
        fixture.node.queue("orders", PayloadCodec.json(Object.class)).sendAll(List.of(1, 2, "three", 4));
        assertThat(numbers.poll(10, Duration.ZERO)).extracting(Message::payload).containsExactly(1, 2);
        assertThatThrownBy(() -> numbers.poll(10, Duration.ZERO))
                .isInstanceOfSatisfying(
                        CodecException.class,
                        e -> assertThat(e.undecoded().id()).isEqualTo(3));
        assertThat(numbers.poll(10, Duration.ZERO)).extracting(Message::payload).containsExactly(4);
    }

    @Test
    void messagesAfterPutBackReturnsNothingAgain() {
        RaftQueue<Integer> numbers = fixture.node.queue("orders", PayloadCodec.json(Integer.class));
        fixture.node.queue("orders", PayloadCodec.json(Object.class)).sendAll(List.of(1, "two", 3));
        TakenMessages<Integer> batch = numbers.pollAsync(3, LONG).join();
        batch.putBack().join();
        assertThat(queue.pollAsync(3, LONG).join().messages())
                .as("another caller has them")
                .hasSize(3);

        assertThat(batch.messages()).extracting(Message::payload).containsExactly(1);

        assertThat(waiting()).isEmpty();
    }

    @Test
    void pollingManyQueuesDoesNotLeak() {
        for (int i = 0; i < 1_000; i++) {
            RaftQueue<String> missing = fixture.node.queue("nowhere-" + i, PayloadCodec.string());
            assertThat(missing.poll()).isNull();
        }
        assertThat(fixture.node.consumers.waitQueueCount()).isLessThan(100);
    }

    @Test
    void aSecondCloseWaitsForTheFirst() throws Exception {
        queue.send("a");
        CompletableFuture<String> caller = inFlight(queue::pollAsync);
        FutureTask<Void> first = closeOnNewThread(fixture);
        await().until(() -> !first.isDone() && rejectsCalls());
        FutureTask<Void> second = closeOnNewThread(fixture);
        await().pollDelay(Duration.ofMillis(100)).until(() -> !second.isDone());
        replica.release();
        second.get(60, TimeUnit.SECONDS);
        assertThat(replica.isClosed()).isTrue();
        assertThat(caller.join()).isEqualTo("a");
    }

    private boolean rejectsCalls() {
        try {
            fixture.node.checkRunning();
            return false;
        } catch (ClosedException expected) {
            return true;
        }
    }

    @Test
    void theRestOfABatchIsPutBackOnceHoweverOftenItsMessagesAreAskedFor() {
        RaftQueue<Integer> numbers = fixture.node.queue("orders", PayloadCodec.json(Integer.class));
        fixture.node.queue("orders", PayloadCodec.json(Object.class)).sendAll(List.of("one", 2));
        TakenMessages<Integer> batch = numbers.pollAsync(2, LONG).join();
        assertThatThrownBy(batch::messages).isInstanceOf(CodecException.class);
        batch.putBack().join();
        assertThat(numbers.poll()).isEqualTo(2);
        assertThatThrownBy(batch::messages).isInstanceOf(CodecException.class);
        batch.putBack().join();
        assertThat(numbers.poll()).as("another caller has it").isNull();
    }

    @Test
    void theLargestBatchIsPutBackWhole() throws InterruptedException {
        queue.sendAll(messages(1_000).subList(0, 500));
        queue.sendAll(messages(1_000).subList(500, 1_000));
        TakenMessages<String> batch = queue.pollAsync(1_000, LONG).join();
        assertThat(batch.messages()).hasSize(1_000);

        batch.putBack().join();

        assertThat(queue.poll(1_000, Duration.ZERO))
                .extracting(Message::payload)
                .isEqualTo(messages(1_000));
    }
}
