package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.QueueSettings;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The table in {@link QueueView}'s Javadoc, row by row. */
class QueueViewTest extends AccessModesTestBase {
    private final BlockingQueue<String> view;

    QueueViewTest(AccessMode mode) {
        super(mode);
        view = queue.asBlockingQueue();
    }

    private void limit(long messages) {
        fixture.node.configureQueue("orders", new QueueSettings(messages, 0)).join();
    }

    private FutureTask<Boolean> putOnNewThread(String message) {
        return Threads.runOnNewThread(() -> {
            view.put(message);
            return true;
        });
    }

    @Test
    void sending() throws Exception {
        assertThat(view.add("a")).isTrue();
        assertThat(view.offer("b")).isTrue();
        view.put("c");
        assertThat(view.offer("d", 1, TimeUnit.SECONDS)).isTrue();
        assertThat(view.addAll(List.of("e", "f"))).isTrue();
        assertThat(view.addAll(List.of())).isFalse();
        assertThat(view).containsExactly("a", "b", "c", "d", "e", "f");
    }

    @Test
    void aFullQueue() throws Exception {
        limit(1);
        await().until(() -> view.remainingCapacity() == 1); // a client learns the capacity from the last response
        view.add("a");
        await().until(() -> view.remainingCapacity() == 0);
        assertThatThrownBy(() -> view.add("b"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("full");
        assertThat(view.offer("b")).isFalse();
        assertThat(view.offer("b", 30, TimeUnit.MILLISECONDS)).isFalse();
        FutureTask<Boolean> putting = putOnNewThread("b");
        await().pollDelay(50, TimeUnit.MILLISECONDS).until(() -> !putting.isDone());
        assertThat(view.poll()).isEqualTo("a");
        assertThat(putting.get(60, TimeUnit.SECONDS)).isTrue();
        assertThat(view.poll()).isEqualTo("b");
    }

    /** Each rejected send would be an entry in every member's log. */
    @Test
    void leasedMessagesCountAgainstCapacity() throws Exception {
        limit(1);
        view.add("a");
        try (var leased = fixture.queue().lease()) {
            assertThat(view.remainingCapacity()).isZero();
            assertThat(view.offer("b", 100, TimeUnit.MILLISECONDS)).isFalse();
            assertThat(stats().refused()).isZero();
            leased.ack();
        }
        assertThat(view.offer("b", 1, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void addingAllToAFullQueueFailsAsAddingOne() {
        limit(1);
        assertThatThrownBy(() -> view.addAll(List.of("a", "b")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("full");
        assertThat(view).isEmpty();
    }

    @Test
    void putsRunConcurrentlyWhenThereIsCapacity() throws Exception {
        mode.assumeMember("a client has one request in flight at a time");
        replica.hold();
        List<FutureTask<Boolean>> putting = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            putting.add(putOnNewThread("a"));
        }
        await().until(() -> replica.heldCommands() == 3);
        replica.release();
        for (FutureTask<Boolean> put : putting) {
            assertThat(put.get(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** Even a refused send is replicated. The clock is frozen, because a client's stats refresh can hide a send. */
    @Test
    void blockedPutWritesNothing() throws Exception {
        try (var frozen = new SingleNodeFixture(mode, new ManualClock(), 1 << 20, 1_000)) {
            frozen.node.configureQueue("orders", new QueueSettings(0, 100)).join();
            BlockingQueue<String> bounded = frozen.queue().asBlockingQueue();
            assertThat(bounded.size()).isZero(); // fills a client's cache, so that it starts no refresh
            bounded.add("x".repeat(60));
            var puts = new ExecutorCompletionService<Boolean>(task -> {
                Thread putter = Threads.startDaemon(task);
                await().until(() -> putter.getState() == Thread.State.TIMED_WAITING); // a first attempt takes no lock
            });
            for (int i = 0; i < 4; i++) {
                var unused = puts.submit(() -> bounded.offer("y".repeat(60), 1, TimeUnit.HOURS));
            }
            for (int i = 0; i < 4; i++) {
                assertThat(bounded.take()).hasSize(60);
                assertThat(puts.take().get()).isTrue();
            }
            assertThat(bounded.take()).hasSize(60);
            assertThat(frozen.node.queueStats("orders").refused()).isZero();
        }
    }

    @Test
    void putWaitsWithoutWritingAndFailsOnClose() throws Exception {
        limit(1);
        view.add("a");
        assertThat(view.size()).isOne(); // brings a client's stats up to date
        FutureTask<Boolean> putting = putOnNewThread("b");
        assertThat(view.offer("b", 200, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(stats().refused()).isZero();
        fixture.close();
        assertThatThrownBy(() -> putting.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void offerWithoutALeaderHonorsItsTimeout() {
        replica.leaderless(true);
        assertThatThrownBy(() -> view.offer("a", 20, TimeUnit.MILLISECONDS))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("within 20ms");
    }

    @Test
    void putIsInterruptible() throws Exception {
        limit(1);
        view.add("a");
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> view.put("b")).isInstanceOf(InterruptedException.class);
        assertThat(view).containsExactly("a");
    }

    @Test
    void streamingWhileOthersSendAndTake() {
        for (int from = 0; from < 5_000; from += 500) {
            view.addAll(IntStream.range(from, from + 500).mapToObj(i -> "m" + i).toList());
        }
        Iterator<String> reader = view.iterator();
        assertThat(reader.next()).isEqualTo("m0");
        assertThat(view.spliterator().hasCharacteristics(Spliterator.SIZED)).isFalse();
        view.poll();
        view.add("later");
        assertThat(view.stream().toList()).hasSize(5_000).startsWith("m1").endsWith("later");
        assertThat(reader.next()).as("it was queued when the iteration started").isEqualTo("m1");
    }

    @Test
    void removing() throws Exception {
        view.addAll(List.of("a", "b", "c", "d"));
        assertThat(view.peek()).isEqualTo("a");
        assertThat(view.element()).isEqualTo("a");
        assertThat(view.poll()).isEqualTo("a");
        assertThat(view.remove()).isEqualTo("b");
        assertThat(view.take()).isEqualTo("c");
        assertThat(view.poll(1, TimeUnit.SECONDS)).isEqualTo("d");
        assertThat(view.poll()).isNull();
        assertThat(view.poll(1, TimeUnit.MILLISECONDS)).isNull();
        assertThat(view.peek()).isNull();
        assertThatThrownBy(view::remove).isInstanceOf(NoSuchElementException.class);
        assertThatThrownBy(view::element).isInstanceOf(NoSuchElementException.class);
    }

    @Test
    void draining() {
        List<String> all = messages(2_500);
        fixture.queue().sendAll(all.subList(0, 700));
        fixture.queue().sendAll(all.subList(700, 1_400));
        fixture.queue().sendAll(all.subList(1_400, 1_900));
        fixture.queue().sendAll(all.subList(1_900, 2_500));
        var drained = new ArrayList<String>();
        assertThat(view.drainTo(drained, 3)).isEqualTo(3);
        assertThat(drained).containsExactly("m0", "m1", "m2");
        assertThat(view.drainTo(drained)).isEqualTo(2_497);
        assertThat(drained).isEqualTo(all);
        assertThat(view.drainTo(drained)).isZero();
        assertThat(view.drainTo(drained, 0)).isZero();
        assertThatThrownBy(() -> view.drainTo(view)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void drainToFullTargetLosesNothing() {
        view.addAll(List.of("a", "b", "c"));
        var small = new ArrayBlockingQueue<String>(1);
        assertThatThrownBy(() -> view.drainTo(small)).isInstanceOf(IllegalStateException.class);
        assertThat(small).containsExactly("a");
        assertThat(view.poll()).isEqualTo("b");
        assertThat(view.poll()).isEqualTo("c");
    }

    @Test
    void inspecting() {
        assertThat(view.isEmpty()).isTrue();
        view.addAll(List.of("a", "b"));
        assertThat(view).hasSize(2);
        assertThat(view.contains("b")).isTrue();
        assertThat(view.contains("z")).isFalse();
        assertThat(view.toArray()).containsExactly("a", "b");
        assertThat(view.stream().toList()).containsExactly("a", "b");
        assertThat(view.remainingCapacity()).isEqualTo(Integer.MAX_VALUE);
        assertThat(view.toString())
                .isEqualTo("view of queue orders on " + fixture.owner().id());
    }

    @Test
    void iteratorSkipsRemovedMessages() {
        int page = BrowseIterator.PAGE_SIZE; // the first page is a snapshot, which may still return removed messages
        List<String> sent = messages(page + 10);
        for (int from = 0; from < sent.size(); from += 500) { // within the fixture's limit on batches
            view.addAll(sent.subList(from, Math.min(sent.size(), from + 500)));
        }
        Iterator<String> messages = view.iterator();
        assertThat(messages.next()).isEqualTo("m0");
        assertThat(view.drainTo(new ArrayList<>(), page + 5)).isEqualTo(page + 5);
        List<String> seen = new ArrayList<>();
        messages.forEachRemaining(seen::add);
        seen.removeAll(Set.copyOf(sent.subList(0, page)));
        assertThat(seen).isEqualTo(sent.subList(page + 5, page + 10));
        assertThatThrownBy(messages::next).isInstanceOf(NoSuchElementException.class);
    }

    @Test
    void messagesLeaveAtTheHeadOnly() {
        view.add("a");
        assertThatThrownBy(() -> view.remove("a")).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> view.removeAll(List.of("a"))).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> view.retainAll(List.of())).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> view.removeIf(any -> true)).isInstanceOf(UnsupportedOperationException.class);
        Iterator<String> messages = view.iterator();
        messages.next();
        assertThatThrownBy(messages::remove).isInstanceOf(UnsupportedOperationException.class);
        assertThat(view).hasSize(1);
    }

    @Test
    void offerToClosedQueueFails() {
        limit(1);
        view.add("a");
        queue.close();
        assertThatThrownBy(() -> view.offer("a", 0, TimeUnit.SECONDS)).isInstanceOf(ClosedException.class);
    }

    /** The exception would claim that nothing was removed. */
    @Test
    void drainThatIsRefusedHalfwayReturnsItsCount() {
        view.add("a");
        List<String> drained = new ArrayList<>() {
            @Override
            public boolean add(String message) {
                queue.close();
                return super.add(message);
            }
        };

        assertThat(view.drainTo(drained, 2)).isOne();
    }

    /** Each rejected send would be an entry in every member's log. */
    @Test
    void putThatASubscriberBlocksWritesNothing() throws InterruptedException {
        mode.assumeMember("this is a member's view of a topic");
        queue.addSubscription(Subscription.of("billing"));
        queue.addSubscription(Subscription.of("audit").dropWhenFull(true));
        fixture.node.configureQueue("billing", new QueueSettings(0, 100)).join();
        fixture.node.configureQueue("audit", new QueueSettings(1, 0)).join();
        view.add("x".repeat(60));
        assertThat(view.offer("y".repeat(60), 100, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(queue.subscriptions())
                .extracting(SubscriptionStatus::refused)
                .containsOnly(0L);
        assertThat(view.offer("small", 1, TimeUnit.MINUTES)).isTrue();
    }

    /** The stats do not tell whether a filter will match. */
    @Test
    void putThatIsRefusedBacksOff() throws InterruptedException {
        mode.assumeMember("this is a member's view of a topic");
        queue.addSubscription(Subscription.of("billing").whereAbsent("test"));
        fixture.node.configureQueue("billing", new QueueSettings(1, 0)).join();
        view.add("a");
        assertThat(view.offer("b", 500, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(queue.subscriptions().get(0).refused()).isBetween(1L, 5L);
    }
}
