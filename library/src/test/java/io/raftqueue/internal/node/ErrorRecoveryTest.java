package io.raftqueue.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.Proxies;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A client's code reads its clock everywhere, also under locks and between the steps of a change. A clock that throws an
 * OutOfMemoryError therefore interrupts it as a full heap does. {@code OutOfMemoryIT} fills a real one.
 */
@Tag("gate")
class ErrorRecoveryTest {
    private final RaftNode server = RaftNode.temporary();
    private final HttpAdapter http = Loopback.serve(server);

    /** The reading of the clock that takes this to 0 fails. */
    private final AtomicInteger untilError = new AtomicInteger();

    private final ConnectedClient client =
            WritePath.LANE_THREAD.connect(failingClock(), ofSeconds(20), 1_000, http.address());
    private final RaftQueue<String> queue = client.queue("orders", PayloadCodec.string());
    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    private Clock failingClock() {
        return Proxies.of(Clock.class, (proxy, method, arguments) -> {
            if (method.getName().equals("nanoTime") && untilError.decrementAndGet() == 0) {
                throw new OutOfMemoryError("injected");
            }
            return Proxies.forward(Clock.SYSTEM, method, arguments);
        });
    }

    @AfterEach
    void close() {
        untilError.set(0);
        client.close();
        http.close();
        server.close();
    }

    private void recover() throws InterruptedException {
        recoverFrom(new OutOfMemoryError("injected"));
    }

    /** Returns once a recovery that begins after this call has ended. */
    private void recoverFrom(VirtualMachineError error) throws InterruptedException {
        var recovered = new CountDownLatch(1);
        var supervisor = ((ReplicatedNode) queue.node()).backend.supervisor();
        supervisor.onRecovery(recovered::countDown);
        supervisor.report(error);
        recovered.await();
    }

    @Test
    void everyCallEndsAndEveryStoredMessageIsHandled() {
        queue.configure(settings -> settings.lease(ofSeconds(1)));
        queue.subscribe(4, delivery -> handled.add(delivery.payload()));

        for (int round = 1; round <= Integer.getInteger("errors.rounds", 60); round++) {
            untilError.set(round);
            List<CompletableFuture<?>> sends = new ArrayList<>();
            Set<String> stored = ConcurrentHashMap.newKeySet();
            for (int i = 0; i < 3; i++) {
                String payload = round + "." + i;
                try {
                    sends.add(queue.sendAsync(payload).thenRun(() -> stored.add(payload)));
                } catch (OutOfMemoryError onThisThread) {
                    // the application's request fails
                }
            }
            await("the error of round " + round).until(() -> untilError.get() <= 0);
            await("the sends of round " + round).until(() -> sends.stream().allMatch(CompletableFuture::isDone));
            String probe = "after " + round;
            await(probe).ignoreExceptionsInstanceOf(RaftQueueException.class).until(() -> queue.send(probe) > 0);
            stored.add(probe);
            await().untilAsserted(() -> assertThat(handled).containsAll(stored));
        }
    }

    @Test
    void runningHandlerKeepsItsSlotAndItsLease() throws Exception {
        var started = new CountDownLatch(1);
        var finish = new CountDownLatch(1);
        queue.sendAll(List.of("slow", "next"));
        Worker worker = queue.subscribe(1, delivery -> {
            started.countDown();
            finish.await();
            handled.add(delivery.payload() + " " + delivery.deliveryCount());
        });
        started.await();

        recover();

        assertThat(worker.running()).isEqualTo(1);
        finish.countDown();
        await().until(() -> server.queueStats("orders").acked() == 2);
        assertThat(handled).containsExactlyInAnyOrder("slow 1", "next 1");
    }

    @Test
    void pausedWorkerStaysPaused() throws Exception {
        Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()));
        worker.resize(3);
        worker.pause();

        recover();

        assertThat(worker.isPaused()).isTrue();
        assertThat(worker.concurrency()).isEqualTo(3);
    }

    @Test
    void waitingCallerFailsAndTheNextIsServed() throws Exception {
        CompletableFuture<String> waiting = queue.pollAsync(Duration.ofMinutes(10));

        recover();

        assertThatThrownBy(waiting::join)
                .hasCauseInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("ran out of memory");
        queue.send("order");
        assertThat(queue.take()).isEqualTo("order");
    }

    @Test
    void anotherErrorIsNotBlamedOnTheHeap() throws Exception {
        CompletableFuture<String> waiting = queue.pollAsync(Duration.ofMinutes(10));

        recoverFrom(new StackOverflowError());

        assertThatThrownBy(waiting::join)
                .hasMessageContaining("StackOverflowError")
                .hasMessageNotContaining("memory");
    }

    @Test
    void takenMessageThatHasNotReachedItsCallerIsPutBack() throws Exception {
        var decoding = new CountDownLatch(1);
        var recovered = new CountDownLatch(1);
        PayloadCodec<String> slow = PayloadCodec.of("text/plain", text -> text.getBytes(UTF_8), bytes -> {
            decoding.countDown();
            recovered.await();
            return new String(bytes, UTF_8);
        });
        queue.send("order");
        CompletableFuture<String> taking = client.queue("orders", slow).pollAsync(Duration.ofMinutes(10));
        decoding.await();

        recover();
        await().until(taking::isCompletedExceptionally);
        recovered.countDown();

        assertThat(queue.poll(ofSeconds(20))).isEqualTo("order");
    }
}
