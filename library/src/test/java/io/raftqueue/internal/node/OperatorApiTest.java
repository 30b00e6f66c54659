package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ConsumerStatus;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.SendOptions;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** An operator finds out why a queue does not drain, and repairs single messages. */
class OperatorApiTest extends AccessModesTestBase {
    OperatorApiTest(AccessMode mode) {
        super(mode, 10_000, 1_000);
    }

    private MessageStatus<String> status(long id) {
        return queue.inspect(EnumSet.allOf(MessageState.class), id, 1).get(0);
    }

    @Test
    void blockedMessageHasAnAgeAndNamesItsBlocker() throws Exception {
        queue.sendAll(List.of("a", "b"), payload -> SendOptions.none().group("g"));
        queue.lease().nack(Duration.ofHours(1));

        assertThat(status(2).blockedBy()).isEqualTo(1);
        assertThat(queue.node().queueStats("orders").failed()).isEqualTo(1);
        await().until(() -> queue.node().queueStats("orders").oldestAgeMillis() > 0);
        assertThat(queue.node().queueStats("orders").oldestAgeMillis())
                .isLessThan(Duration.ofHours(1).toMillis());

        assertThat(queue.release(1)).isTrue();
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void editedDeadLetterKeepsItsMetadata() throws Exception {
        long id = queue.send("typo", SendOptions.none().key("A-17").group("g").header("source", "shop"));
        Message<String> sent = status(id).message();
        assertThat(queue.deadLetters().requeue(id, "early")).isFalse();
        queue.lease().reject("cannot parse");
        assertThat(status(id).diedAt())
                .isBetween(sent.sentAt().minusSeconds(600), Instant.now().plusSeconds(600));

        assertThatThrownBy(() -> queue.deadLetters().requeue(id, "x".repeat(20_000)))
                .isInstanceOf(MessageTooLargeException.class);
        assertThat(queue.deadLetters().requeue(id, "corrected")).isTrue();
        assertThat(queue.deadLetters().requeue(id, "late")).isFalse();

        Delivery<String> delivery = queue.lease();
        assertThat(delivery.deliveryCount()).isEqualTo(1);
        assertThat(delivery.message())
                .isEqualTo(new Message<>(id, "corrected", sent.contentType(), sent.headers(), sent.sentAt(), "A-17"));
    }

    @Test
    void releasedLeaseIsStaleAndUncounted() throws Exception {
        long id = queue.send("stuck");
        assertThat(queue.release(id)).as("it is ready").isFalse();
        Delivery<String> stuck = queue.lease();
        assertThat(status(id).holder())
                .startsWith(Long.toString(ProcessHandle.current().pid()));

        assertThat(queue.release(id)).isTrue();

        assertThat(status(id).holder()).isNull();
        assertThatThrownBy(stuck::ack).isInstanceOf(StaleDeliveryException.class);
        assertThat(queue.lease().deliveryCount()).isEqualTo(1);
    }

    @Test
    void workerIsListedUnderItsNameFromItsFirstMessage() {
        fixture.node.queue("orders", PayloadCodec.string()).send("a");
        var finish = new CountDownLatch(1);
        try (Worker worker = queue.subscribe(WorkerOptions.of(2).name("shipping"), delivery -> finish.await())) {
            try {
                await().until(() -> stats().leased() == 1);
                queue.send("b");
                await().until(() -> stats().leased() == 2);
                assertThat(queue.consumers())
                        .extracting(ConsumerStatus::name, ConsumerStatus::leased, ConsumerStatus::firstId)
                        .containsExactly(tuple("shipping", 2, 1L));
            } finally {
                finish.countDown();
            }
            await().until(() -> worker.running() == 0 && queue.consumers().isEmpty());
        }
    }

    @Test
    void leasesWorkWithoutNamesDuringARollingUpgrade() throws Exception {
        replica.formatLevel(CommandCodec.LEVEL_6);
        long id = queue.send("a");

        assertThat(queue.lease().id()).isEqualTo(id);
        assertThat(status(id).holder()).isNull();
    }

    @Test
    void nameMustBePrintable() {
        assertThatThrownBy(() -> WorkerOptions.of(1).name("two\nlines")).isInstanceOf(IllegalArgumentException.class);
    }
}
