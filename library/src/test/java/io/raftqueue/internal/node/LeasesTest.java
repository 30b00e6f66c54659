package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.KeyReusedException;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A worker leases a message for a limited time. Unless it acks the message, the message is redelivered. */
@Timeout(180)
class LeasesTest extends AccessModesTestBase {
    LeasesTest(AccessMode mode) {
        super(mode, 10_000, 1_000);
    }

    @Test
    void ackRemovesTheMessage() throws Exception {
        queue.sendAll(List.of("first", "second"));
        try (Delivery<String> delivery = queue.lease()) {
            assertThat(delivery.payload()).isEqualTo("first");
            assertThat(delivery.deliveryCount()).isEqualTo(1);
            assertThat(delivery.leaseRemaining()).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(30));
            assertThat(queue.poll()).isEqualTo("second");
            assertThat(queue.lease(Duration.ZERO)).isNull();
            delivery.ack();
            delivery.ack(); // idempotent, because the response may have been lost
        }
        replica.advanceTime(LONG);
        assertThat(queue.poll()).isNull();
        assertThat(stats().acked()).isEqualTo(1);
    }

    @Test
    void expiredLeaseIsRedelivered() throws Exception {
        queue.send("patience");
        Delivery<String> dead = queue.lease();
        CompletableFuture<Deliveries<String>> next = queue.leaseAsync(1, LONG);
        replica.advanceTime(Duration.ofSeconds(29));
        assertThat(next).isNotDone();
        replica.advanceTime(Duration.ofSeconds(2));
        Delivery<String> again = next.get(60, TimeUnit.SECONDS).all().get(0);
        assertThat(again.deliveryCount()).isEqualTo(2);
        assertThatThrownBy(dead::ack)
                .isInstanceOf(StaleDeliveryException.class)
                .hasMessageContaining("message 1 of queue orders");
        again.ack();
    }

    /** One command changes at most 10,000 dead letters. */
    @Test
    void allDeadLettersAreRequeuedOrDeletedHoweverManyThereAre() {
        int many = 25_000;
        queue.configure(settings -> settings.timeToLive(Duration.ofSeconds(1)).keepExpired(true));
        queue.sendAll(Collections.nCopies(many, ""));
        while (queue.deadLetters().size() < many) {
            replica.advanceTime(Duration.ofSeconds(2));
        }
        queue.configure(settings -> settings.timeToLive(Duration.ZERO));
        assertThat(queue.deadLetters().requeueFirst(12_000)).isEqualTo(12_000);
        assertThat(queue.size()).isEqualTo(12_000);
        assertThat(queue.deadLetters().purge()).isEqualTo(13_000);
        assertThat(queue.deadLetters().size()).isZero();
    }

    /** After a partial change, the error must not claim that nothing changed. */
    @Test
    @Tag("slow")
    void partialDeadLetterChangeReportsItsCount() {
        mode.assumeDirect("behind a proxy, the rejected second command may still be applied");
        queue.configure(settings -> settings.timeToLive(Duration.ofSeconds(1)).keepExpired(true));
        queue.sendAll(Collections.nCopies(21_000, ""));
        while (queue.deadLetters().size() < 21_000) {
            replica.advanceTime(Duration.ofSeconds(2));
        }
        queue.configure(settings -> settings.timeToLive(Duration.ZERO));
        // A client retries until its timeout.
        DeadLetters<String> dead = queue.withTimeout(Duration.ofSeconds(5)).deadLetters();
        assertFailsPartway(() -> dead.requeueFirst(21_000), "10000 dead letters of queue orders were requeued");
        assertFailsPartway(dead::purge, "10000 dead letters of queue orders were deleted");
        assertThat(queue.deadLetters().size()).isEqualTo(1_000);
    }

    /** Asserts that the call fails when the leader is lost after its first command. */
    private void assertFailsPartway(ThrowingCallable call, String expectedPrefix) {
        replica.holdResponses();
        var result = CompletableFuture.supplyAsync(() -> catchThrowable(call), Threads::startDaemon);
        await().until(() -> replica.heldResponses() == 1);
        replica.leaderless(true);
        replica.releaseResponses();
        assertThat(result.join())
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageStartingWith(expectedPrefix)
                .hasMessageContaining("no leader");
        replica.leaderless(false);
    }

    @Test
    void everyKindOfNackBacksOff() throws Exception {
        Duration first = Duration.ofMinutes(10);
        Duration max = Duration.ofMinutes(15);
        queue.configure(settings -> settings.retryDelay(first).maxRetryDelay(max));
        List<Consumer<Delivery<String>>> nacks = List.of(
                Delivery::nack,
                delivery -> delivery.nack("no such customer"),
                Delivery::close,
                delivery -> queue.settleAsync(List.of(delivery.receipt()), Settlement.nack(null))
                        .join());
        for (Consumer<Delivery<String>> nack : nacks) {
            queue.send("a");
            for (Duration wait : List.of(first, max, max)) {
                nack.accept(queue.lease());
                assertWaits(wait);
            }
            assertThat(queue.poll()).isEqualTo("a");
        }
        queue.send("a");
        queue.lease(1, Duration.ZERO).close();
        assertWaits(first);
        try (Worker worker = queue.subscribe(1, FAILING)) {
            await().until(() -> stats().delayed() == 1);
            assertWaits(max);
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        }
    }

    /** Asserts that the retry delay is between 75% and 100% of {@code max}, then advances time by {@code max}. */
    private void assertWaits(Duration max) {
        MessageStatus<String> waiting =
                queue.inspect(Set.of(MessageState.DELAYED), 0, 1).get(0);
        assertThat(Duration.between(Instant.now(), waiting.until()))
                .isBetween(max.multipliedBy(3).dividedBy(4).minusSeconds(60), max);
        replica.advanceTime(max);
    }

    @Test
    void inspectShowsLeaseHolderAndDeadLetterReason() throws Exception {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("poison", "held", "ready"));
        queue.lease().nack("no such customer");
        queue.lease();
        List<MessageStatus<String>> all = queue.inspect(EnumSet.allOf(MessageState.class), 0, 10);
        assertThat(all)
                .extracting(MessageStatus::state)
                .containsExactly(MessageState.DEAD, MessageState.LEASED, MessageState.READY);
        assertThat(all.get(0).error()).isEqualTo("no such customer");
        assertThat(all).extracting(MessageStatus::reason).containsExactly(MessageStatus.Reason.FAILED, null, null);
        assertThat(all.get(1).heldBy()).isEqualTo(fixture.node.id());
        assertThat(all.get(1).until()).isNotNull();
        assertThat(queue.deadLetters().size()).isEqualTo(1);
        assertThat(queue.deadLetters().requeue(2)).isFalse();
        assertThat(queue.deadLetters().requeue(1)).isTrue();
        assertThat(queue.poll()).isEqualTo("poison");
        assertThat(queue.delete(2)).as("a leased message cannot be deleted").isFalse();

        replica.advanceTime(LONG);
        queue.send("time passes with it");
        assertThat(queue.deadLetters().browse(1).get(0).error()).contains("lease expired");
    }

    @Test
    void expiryAfterNackHasReasonExpired() throws Exception {
        queue.configure(settings -> settings.keepExpired(true));
        queue.send("a", SendOptions.none().timeToLive(Duration.ofMinutes(1)));
        queue.send("b");
        queue.lease().nack("no such customer");
        queue.lease().reject("no such product");
        replica.advanceTime(LONG);
        assertThat(queue.deadLetters().browse(9))
                .extracting(MessageStatus::reason, MessageStatus::error)
                .containsExactly(
                        tuple(MessageStatus.Reason.EXPIRED, "no such customer"),
                        tuple(MessageStatus.Reason.REJECTED, "no such product"));
    }

    @Test
    void leaseAsyncReturnsOneMessageOrNull() throws Exception {
        assertThat(queue.leaseAsync(Duration.ZERO).join()).isNull();
        CompletableFuture<Delivery<String>> next = queue.leaseAsync(LONG);
        queue.send("a");
        next.get(60, TimeUnit.SECONDS).ack();
        assertThat(stats().acked()).isEqualTo(1);
    }

    @Test
    void receiptSettlesAndCannotBeForged() throws Exception {
        queue.sendAll(List.of("a", "b", "c"));
        Deliveries<String> leased = queue.lease(3, Duration.ZERO);
        List<String> receipts = leased.all().stream().map(Delivery::receipt).toList();
        leased.all().get(1).ack();
        replica.advanceTime(LONG);
        Delivery<String> again = queue.lease();
        assertThat(again.payload()).isEqualTo("a");

        assertThat(queue.settleAsync(receipts, Settlement.ack()).join()).containsExactly(receipts.get(0));

        char last = receipts.get(2).charAt(44);
        String forged = receipts.get(2).substring(0, 44) + (last == 'x' ? 'y' : 'x');
        assertThatThrownBy(() -> queue.settleAsync(List.of(forged), Settlement.ack()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("is not a receipt of this cluster");
        assertThatThrownBy(() -> queue.settleAsync(List.of("x y"), Settlement.ack()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void restartedMemberAcceptsExistingReceipts() throws Exception {
        mode.assumeMember("tests member startup");
        queue.sendAll(List.of("a", "b"));
        List<String> receipts = queue.lease(2, Duration.ZERO).all().stream()
                .map(Delivery::receipt)
                .toList();

        replica.simulateRestart();
        assertThat(queue.settleAsync(receipts.subList(0, 1), Settlement.ack()).join())
                .isEmpty();
        replica.simulateRestart();
        assertThat(queue.ackAsync(receipts.get(1), sends -> sends.send(queue, "c"))
                        .join())
                .hasSize(1);
        assertThat(stats().acked()).isEqualTo(2);

        replica.simulateRestart();
        assertThat(queue.settleAsync(List.of("made-up"), Settlement.ack()))
                .failsWithin(Duration.ofSeconds(5))
                .withThrowableThat()
                .withCauseInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void cancelledLeaseIsReleased() {
        queue.send("a");
        CompletableFuture<Deliveries<String>> impatient = inFlight(() -> queue.leaseAsync(1, LONG));
        impatient.cancel(false);
        replica.release();
        await().until(() -> replica.heldCommands() == 0); // the depth is also 1 before the lease
        await().until(() -> stats().depth() == 1);
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void pausedQueueDeliversAndWritesNothing() throws Exception {
        queue.configure(settings -> settings.paused(true));
        queue.send("a");
        CompletableFuture<Deliveries<String>> worker = queue.leaseAsync(1, LONG);
        assertThat(queue.poll()).isNull();
        long written = fixture.node.status().appliedIndex();
        assertThat(queue.poll()).isNull();
        assertThat(fixture.node.status().appliedIndex()).isEqualTo(written);
        queue.configure(settings -> settings.paused(false));
        assertThat(worker.get(60, TimeUnit.SECONDS).all()).hasSize(1);
    }

    @Test
    void idempotencyKeyDeduplicates() {
        long first = queue.send("a", SendOptions.none().key("order-1"));
        assertThat(queue.poll()).isEqualTo("a");
        assertThat(queue.send("a", SendOptions.none().key("order-1"))).isEqualTo(first);
        assertThatThrownBy(() -> queue.send("b", SendOptions.none().key("order-1")))
                .isInstanceOf(KeyReusedException.class)
                .hasMessageContaining("within the deduplication window of 10m");
        assertThat(queue.sendAll(
                        List.of("a", "b"),
                        payload -> SendOptions.none().key(payload.equals("a") ? "order-1" : "order-2")))
                .containsExactly(first, 2L);
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void groupDeliversOneMessageAtATime() throws Exception {
        queue.sendAll(List.of("a1", "a2", "b1"), payload -> SendOptions.none().group(payload.substring(0, 1)));
        Delivery<String> first = queue.lease();
        assertThat(first.message().group()).isEqualTo("a");
        assertThat(queue.lease().payload()).isEqualTo("b1");
        CompletableFuture<Deliveries<String>> next = queue.leaseAsync(5, LONG);
        first.ack();
        assertThat(next.get(60, TimeUnit.SECONDS).all())
                .extracting(Delivery::payload)
                .containsExactly("a2");
    }

    @Test
    void ackWithSendsIsAtomic() throws Exception {
        RaftQueue<String> mails = fixture.queue("mails", PayloadCodec.string());
        mails.configure(settings -> settings.maxMessages(1));
        mails.send("full");
        queue.send("order");
        try (Delivery<String> delivery = queue.lease()) {
            assertThatThrownBy(() -> delivery.ack(sends -> sends.send(mails, "shipped")))
                    .isInstanceOf(QueueFullException.class);
            assertThat(mails.poll()).isEqualTo("full");
            assertThat(delivery.ack(sends -> sends.send(mails, "shipped"))).containsExactly(2L);
            assertThat(delivery.ack(sends -> sends.send(mails, "shipped")))
                    .as("a repeated ack is idempotent")
                    .containsExactly(2L);
            assertThatThrownBy(() -> delivery.ack(sends -> sends.send(mails, "lost")))
                    .isInstanceOf(KeyReusedException.class);
        }
        assertThat(mails.browse(9)).hasSize(1);
        assertThat(stats().acked()).isEqualTo(1);
    }

    @Test
    void ackWithSendsSupportsDelayAndTtl() throws Exception {
        RaftQueue<String> mails = fixture.queue("mails", PayloadCodec.string());
        queue.send("order");
        queue.lease()
                .ack(sends -> sends.send(mails, "reminder", SendOptions.none().delay(Duration.ofMinutes(2)))
                        .send(mails, "offer", SendOptions.none().timeToLive(Duration.ofMinutes(1))));
        assertThat(mails.browse(9)).extracting(message -> message.payload()).containsExactly("offer");
        replica.advanceTime(Duration.ofMinutes(2));
        assertThat(mails.poll()).isEqualTo("reminder");
        assertThat(mails.poll()).isNull();
    }

    @Test
    void aBatchIsAcknowledgedInOneStep() throws Exception {
        queue.sendAll(List.of("a", "b", "c"));
        try (Deliveries<String> batch = queue.lease(10, Duration.ZERO)) {
            batch.all().get(0).nack(Duration.ZERO);
            assertThat(batch.ackAll()).isEmpty();
        }
        assertThat(queue.browse(9)).extracting(message -> message.payload()).containsExactly("a");
    }

    @Test
    void anAckThatSendsTooMuchIsNotSubmitted() throws Exception {
        String half = "x".repeat(8 << 20);
        try (var large = new SingleNodeFixture(64 << 20, half.length())) {
            RaftQueue<String> orders = large.queue();
            orders.send("order");
            Delivery<String> delivery = orders.lease();
            long written = large.node.status().appliedIndex();
            assertThatThrownBy(() -> delivery.ack(
                            sends -> sends.send(orders, half).send(orders, half).send(orders, "y")))
                    .isInstanceOf(MessageTooLargeException.class)
                    .hasMessageContaining("message 1 of queue orders was not acknowledged");
            assertThat(large.node.status().appliedIndex()).isEqualTo(written);
            assertThat(delivery.ack(sends -> sends.send(orders, half).send(orders, half)))
                    .hasSize(2);
        }
    }

    @Test
    void aBatchThatWasNotAcknowledgedCanBeAcknowledgedAgain() throws Exception {
        mode.assumeDirect("a retry that is under way at the deadline makes the outcome unknown");
        queue.sendAll(List.of("a", "b"));
        try (Deliveries<String> batch = queue.withTimeout(Duration.ofSeconds(2)).lease(10, Duration.ZERO)) {
            replica.leaderless(true);
            assertThatThrownBy(batch::ackAll).isInstanceOf(NoLeaderException.class);
            replica.leaderless(false);
            assertThat(batch.ackAll()).isEmpty();
        }
        replica.advanceTime(LONG);
        assertThat(queue.poll()).as("it was acknowledged").isNull();
    }

    /** Otherwise a poison message would dead-letter the messages leased with it. */
    @Test
    void unreadMessagesOfABatchAreReleased() throws Exception {
        queue.sendAll(List.of("done", "bad", "not begun"));
        try (Deliveries<String> batch = queue.lease(10, Duration.ZERO)) {
            batch.all().get(0).ack();
            assertThat(batch.all().get(1).payload()).isEqualTo("bad");
        }
        try (Delivery<String> next = queue.lease(Duration.ZERO)) {
            assertThat(next).as("ready at once").isNotNull();
            assertThat(next.payload()).isEqualTo("not begun");
            assertThat(next.deliveryCount()).isEqualTo(1);
        }
    }

    @Test
    void aDeadLetterThatCannotBeDecodedCanBeDeleted() throws Exception {
        fixture.queue("orders", PayloadCodec.bytes()).send(new byte[] {1});
        try (Delivery<String> delivery = queue.lease(Duration.ZERO)) {
            delivery.reject("not text");
            assertThat(queue.deadLetters().delete(delivery.id() + 1)).isFalse();
            assertThat(queue.deadLetters().delete(delivery.id())).isTrue();
        }
        assertThat(queue.deadLetters().size()).isZero();
    }

    @Test
    void aClosedHandleChangesNoDeadLetters() {
        DeadLetters<String> dead = queue.deadLetters();
        queue.close();
        assertThatThrownBy(() -> dead.requeue(1)).isInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> dead.requeueFirst(1)).isInstanceOf(ClosedException.class);
        assertThatThrownBy(dead::purge).isInstanceOf(ClosedException.class);
    }

    @Test
    void aFutureOfAClosedHandleFails() {
        queue.close();
        assertThat(queue.settleAsync(List.of("receipt"), Settlement.ack()))
                .failsWithin(Duration.ofSeconds(10))
                .withThrowableThat()
                .withCauseInstanceOf(ClosedException.class);
        assertThat(queue.ackAsync("receipt", sends -> {}))
                .failsWithin(Duration.ofSeconds(10))
                .withThrowableThat()
                .withCauseInstanceOf(ClosedException.class);
    }

    /** 0 ms would mean no expiry. */
    @Test
    void subMillisecondTtlExpires() {
        queue.send("a", SendOptions.none().timeToLive(Duration.ofNanos(1)));
        replica.advanceTime(LONG);
        assertThat(stats().expired()).isEqualTo(1);
        assertThat(queue.poll()).isNull();
    }

    /** A message added after the ack was submitted would be lost silently. */
    @Test
    void sendAfterAckIsRejected() throws Exception {
        queue.send("a");
        var kept = new CompletableFuture<Sends>();
        try (Delivery<String> delivery = queue.lease()) {
            delivery.ack(kept::complete);
        }
        assertThatThrownBy(() -> kept.join().send(queue, "late")).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void severalThreadsAddToAnAck() {
        mode.assumeMember("members and clients share this class");
        assertThat(CollectedSends.collect(
                        fixture.node,
                        true,
                        sends -> IntStream.range(0, 100_000).parallel().forEach(i -> sends.send(queue, "a"))))
                .hasSize(100_000);
    }

    @Test
    void ttlWithinDelayIsRejected() {
        SendOptions never = SendOptions.none().delay(LONG).timeToLive(LONG);
        assertThatThrownBy(() -> queue.send("a", never))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("expire");
        queue.send("b", never.timeToLive(LONG.plusSeconds(1)));
        replica.advanceTime(LONG);
        assertThat(queue.poll()).isEqualTo("b");
    }

    @Test
    void theDelayAndTheTimeToLiveOfTheQueueCountToo() {
        SendOptions expires = SendOptions.none().timeToLive(LONG);
        queue.configure(now -> now.delay(LONG));
        assertThatThrownBy(() -> queue.send("a", expires)).hasMessageContaining("would expire after");
        assertThatThrownBy(() -> queue.configure(now -> now.timeToLive(LONG))).hasMessageContaining("would expire");
        queue.send("b", expires.group("not delayed"));
        assertThat(queue.poll()).isEqualTo("b");

        queue.configure(now -> now.delay(Duration.ZERO).timeToLive(LONG));
        assertThatThrownBy(() -> queue.send("c", SendOptions.none().delay(LONG)))
                .hasMessageContaining("would expire after");
        assertThat(replica.queueStats("orders").sent()).isEqualTo(1);
    }
}
