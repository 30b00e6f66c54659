package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests browsing concurrently with sends and takes. */
class BrowseTest extends SingleNodeTestBase {
    private static final int WAITING = 300;
    private static final int BROWSES = 2_000;

    private final AtomicBoolean stop = new AtomicBoolean();

    /**
     * Sends and takes in batches in the background. Sends come first, so the depth never drops below its initial value.
     */
    private CompletableFuture<Void> sendAndTake(int batchSize) {
        for (int i = 0; i < WAITING; i++) {
            queue.send("m");
        }
        return CompletableFuture.runAsync(
                () -> {
                    while (!stop.get()) {
                        queue.sendAll(Collections.nCopies(batchSize, "m"));
                        queue.pollAsync(batchSize, Duration.ZERO).join();
                    }
                },
                task -> new Thread(task, "others").start());
    }

    /** Takes and returns messages, which moves them in the log, while a slow reader holds the first one. */
    private void moveMessages() {
        queue.pollAsync(5, Duration.ZERO).join().putBack().join();
        replica.forgetOldBodies();
    }

    private RaftQueue<String> slowlyRead(Runnable duringDecode) {
        return fixture.node.queue("orders", new PayloadCodec<>() {
            @Override
            public EncodedPayload encode(String payload) throws Exception {
                return PayloadCodec.string().encode(payload);
            }

            @Override
            public String decode(EncodedMessage message) throws Exception {
                if (message.id() == 1) {
                    duringDecode.run();
                }
                return PayloadCodec.string().decode(message);
            }
        });
    }

    @Test
    void slowReaderSeesReturnedMessages() {
        List<String> all = List.of("a", "b", "c", "d", "e");
        queue.sendAll(all);
        assertThat(slowlyRead(this::moveMessages).browse(10))
                .extracting(Message::payload)
                .isEqualTo(all);
        assertThat(slowlyRead(this::moveMessages).inspect(Set.of(MessageState.READY), 0, 10))
                .extracting(status -> status.message().payload())
                .isEqualTo(all);
        Iterator<String> view = queue.asBlockingQueue().iterator();
        assertThat(view.next()).isEqualTo("a");
        moveMessages();
        assertThat(view).toIterable().containsExactly("b", "c", "d", "e");
    }

    @Test
    void peekMatchesPoll() throws Exception {
        BlockingQueue<String> view = queue.asBlockingQueue();
        SendOptions ada = SendOptions.none().group("ada");
        queue.sendAll(List.of("a1", "a2", "a3"), each -> ada);
        Delivery<String> first = queue.lease();
        assertThat(queue.peek()).isNull();
        assertThat(view.isEmpty()).isTrue();
        assertThat(view).isEmpty();
        assertThat(queue.poll()).isNull();
        assertThat(queue.size()).isEqualTo(2);
        assertThat(stats().blocked()).isEqualTo(2);
        queue.send("bob's");
        assertThat(queue.peek()).extracting(Message::payload).isEqualTo("bob's");
        assertThat(view).containsExactly("bob's");
        assertThat(queue.poll()).isEqualTo("bob's");
        first.ack();
        assertThat(view.peek()).isEqualTo("a2");
        assertThat(view).hasSize(1);
        queue.configure(settings -> settings.paused(true));
        assertThat(view.peek()).isNull();
        assertThat(view.size()).isZero();
    }

    private record Order(int id) {}

    @Test
    void browseSkipsUndecodableMessages() {
        RaftQueue<Order> orders = fixture.node.queue("orders", Order.class);
        orders.send(new Order(1));
        queue.send("no order");
        orders.send(new Order(3));
        try (LoggedLines lines = new LoggedLines(ReplicatedQueue.class)) {
            assertThat(orders.browse(10)).extracting(Message::id).containsExactly(1L, 3L);
            assertThat(lines.drain()).singleElement().asString().contains("skipped 1 of 3", "message 2");
        }
        orders.configure(settings -> settings.maxDeliveries(1));
        try (Worker worker = orders.subscribe(3, delivery -> {
            throw new IllegalStateException("down");
        })) {
            await().until(() -> orders.deadLetters().size() == 3 && worker.running() == 0);
        }
        assertThat(orders.deadLetters().browse(10))
                .extracting(dead -> dead.message().id())
                .containsExactly(1L, 3L);
        orders.deadLetters().delete(1);
        orders.deadLetters().delete(3);
        assertThatThrownBy(() -> orders.deadLetters().browse(10))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("message 2");
    }

    /** Otherwise "while (!queue.isEmpty()) queue.drainTo(...)" would end too early. */
    @Test
    void aQueueIsNotEmptyWhileADrainPutsMessagesBack() {
        RaftQueue<Order> orders = fixture.node.queue("orders", Order.class);
        BlockingQueue<Order> view = orders.asBlockingQueue();
        for (int round = 0; round < 100; round++) {
            orders.send(new Order(1));
            queue.send("no order");
            orders.send(new Order(3));
            List<Order> drained = new ArrayList<>();
            assertThatThrownBy(() -> view.drainTo(drained)).isInstanceOf(CodecException.class);
            assertThat(view.isEmpty()).isFalse();
            assertThat(view.drainTo(drained)).isEqualTo(1);
            assertThat(drained).containsExactly(new Order(1), new Order(3));
        }
    }

    @Test
    void aQueueThatIsNeverEmptyAlwaysHasAHead() {
        CompletableFuture<Void> others = sendAndTake(1);
        for (int i = 0; i < BROWSES; i++) {
            assertThat(queue.peek()).as("look %d", i).isNotNull();
        }
        stop.set(true);
        others.join();
    }

    @Test
    void browseIsAConsistentSnapshot() {
        CompletableFuture<Void> others = sendAndTake(WAITING); // more than one page
        for (int i = 0; i < BROWSES / 10; i++) {
            List<Long> ids = queue.browse(WAITING).stream().map(Message::id).toList();
            assertThat(ids).as("look %d", i).hasSize(WAITING);
            assertThat(ids.get(WAITING - 1) - ids.get(0))
                    .as("no gaps in the ids")
                    .isEqualTo(WAITING - 1L);
        }
        stop.set(true);
        others.join();
    }
}
