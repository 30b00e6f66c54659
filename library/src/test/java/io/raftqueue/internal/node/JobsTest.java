package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Backoff;
import io.raftqueue.Cancellation;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.KeyReusedException;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.SendResult.Status;
import io.raftqueue.Settlement;
import io.raftqueue.TakenMessages;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Priorities, names, times, delivery limits, backoffs and sends to several queues, through the Java API. */
class JobsTest extends AccessModesTestBase {
    private static final SendOptions REMINDER = SendOptions.none().name("reminder-17");

    JobsTest(SingleNodeFixture.AccessMode mode) {
        super(mode, 1 << 20, 10_000);
    }

    private static SendOptions priority(int value) {
        return SendOptions.none().priority(value);
    }

    private static int lastDigit(String payload) {
        return payload.charAt(payload.length() - 1) - '0';
    }

    /** Sends messages whose priority is their last digit, and returns them in the order of delivery. */
    private List<String> sendMixedPriorities(int count) {
        List<String> payloads =
                IntStream.range(0, count).mapToObj(i -> "m" + i * 7).toList();
        queue.sendAll(payloads, payload -> priority(lastDigit(payload)));
        return payloads.stream()
                .sorted(Comparator.comparingInt(JobsTest::lastDigit).reversed())
                .toList();
    }

    @Test
    void browsePeekAndPollFollowThePriorities() throws Exception {
        List<String> expected = sendMixedPriorities(100);

        assertThat(queue.peek().payload()).isEqualTo(expected.get(0));
        assertThat(queue.peek().priority()).isEqualTo(9);
        assertThat(queue.browse(1_000)).extracting(Message::payload).isEqualTo(expected);
        assertThat(queue.poll(100, Duration.ZERO))
                .as("in one call, although their ids are not consecutive")
                .extracting(Message::payload)
                .isEqualTo(expected);
    }

    @Test
    void browseContinuesOverPagesInPriorityOrder() {
        List<String> expected = sendMixedPriorities(BrowseIterator.PAGE_SIZE + 1_000);
        assertThat(queue.browse(Integer.MAX_VALUE)).extracting(Message::payload).isEqualTo(expected);
    }

    @Test
    void returnedMessagesKeepTheirPriorities() throws Exception {
        List<String> expected = sendMixedPriorities(30);
        TakenMessages<String> taken = queue.pollAsync(20, Duration.ZERO).get();
        taken.putBack().get();
        Deliveries<String> leased = queue.lease(30, Duration.ZERO);
        assertThat(leased.all()).extracting(Delivery::payload).isEqualTo(expected);

        leased.forEach(delivery -> delivery.nack(Duration.ZERO));

        assertThat(queue.browse(30)).extracting(Message::payload).isEqualTo(expected);
    }

    @Test
    void ackOfAMessageThatOvertookOthersCanBeRetried() throws Exception {
        queue.send("bulk");
        queue.send("urgent", priority(1));
        Delivery<String> urgent = queue.lease();
        urgent.ack();

        assertThat(queue.settleAsync(List.of(urgent.receipt()), Settlement.ack())
                        .get())
                .as("stale")
                .isEmpty();
    }

    @Test
    void sendReplacesOrKeepsTheWaitingMessageOfItsName() {
        long first = queue.send("at 9", REMINDER.delay(LONG));

        SendResult moved = queue.submit("at 10", REMINDER.delay(LONG));
        SendResult kept = queue.submit("at 11", REMINDER.keepExisting(true));

        assertThat(moved).isEqualTo(new SendResult(first + 1, Status.REPLACED, first, 0));
        assertThat(kept).isEqualTo(new SendResult(moved.id(), Status.KEPT, 0, 0));
        assertThat(queue.find("reminder-17").message().payload()).isEqualTo("at 10");
        assertThat(queue.find(moved.id()).state()).isEqualTo(MessageState.DELAYED);
        assertThat(queue.find(first)).isNull();
        assertThat(queue.cancel("reminder-17")).isEqualTo(new Cancellation(moved.id(), 0));
        assertThat(queue.cancel("reminder-17").cancelled()).isFalse();
        assertThat(queue.find("reminder-17")).isNull();
    }

    @Test
    void leasedMessageIsReportedAndLosesItsName() throws Exception {
        queue.send("old", REMINDER);
        Delivery<String> running = queue.lease();
        assertThat(queue.find("reminder-17").state()).isEqualTo(MessageState.LEASED);
        assertThat(queue.cancel("reminder-17")).isEqualTo(new Cancellation(0, running.id()));

        SendResult next = queue.submit("new", REMINDER);
        running.release();

        assertThat(next.leasedId()).isEqualTo(running.id());
        assertThat(queue.browse(10)).extracting(Message::name).containsExactly(null, "reminder-17");
        assertThat(queue.cancel("reminder-17").cancelledId()).isEqualTo(next.id());
        assertThat(queue.poll()).isEqualTo("old");
    }

    @Test
    void sendTellsThatItsKeyBelongsToADeletedMessage() {
        SendOptions keyed = SendOptions.none().key("reminder-17").delay(LONG);
        SendResult first = queue.submit("call", keyed);
        queue.delete(first.id());

        SendResult again = queue.submit("call", keyed);

        assertThat(first.stored()).isTrue();
        assertThat(again).isEqualTo(new SendResult(first.id(), Status.DUPLICATE, 0, 0));
    }

    @Test
    void rawCopyShowsNoNameOrPriorityThatItDoesNotHave() throws Exception {
        queue.send("original", REMINDER.priority(7).header("source", "shop"));
        RaftQueue<EncodedMessage> raw = queue.node().queue(queue.name(), PayloadCodec.raw());

        long id = raw.send(raw.peek().payload());

        assertThat(queue.find(id).message().headers()).containsOnlyKeys("source");
        assertThat(queue.find("reminder-17").message().id()).isEqualTo(1);
    }

    @Test
    void messageIsReadyAtItsTime() {
        queue.send("later", SendOptions.none().at(Instant.now().plus(LONG)));
        queue.send("past", SendOptions.none().at(Instant.MIN));

        assertThat(queue.poll()).isEqualTo("past");
        replica.advanceTime(LONG.minusMinutes(5));
        assertThat(queue.poll()).isNull();
        replica.advanceTime(Duration.ofMinutes(5));
        assertThat(queue.poll()).isEqualTo("later");
    }

    @Test
    void ackWithATimedSendCanBeRetried() throws Exception {
        queue.send("tonight", REMINDER);
        Delivery<String> delivery = queue.lease();
        Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
        List<Long> ids = delivery.ack(sends -> sends.send(queue, "tomorrow", REMINDER.at(tomorrow)));
        long sentAt = System.currentTimeMillis();
        await().pollInterval(Duration.ofMillis(1)).until(() -> System.currentTimeMillis() > sentAt + 1);

        assertThat(delivery.ack(sends -> sends.send(queue, "tomorrow", REMINDER.at(tomorrow))))
                .isEqualTo(ids);
        assertThat(queue.find("reminder-17").message().id()).isEqualTo(ids.get(0));
    }

    @Test
    void impossibleOptionsAreRefusedByName() {
        SendOptions grouped = SendOptions.none().group("g");
        assertThatIllegalArgumentException().isThrownBy(() -> priority(10)).withMessageContaining("priority is 10");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> grouped.priority(1))
                .withMessageContaining("priority");
        assertThatIllegalArgumentException().isThrownBy(() -> grouped.name("n")).withMessageContaining("name");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> grouped.at(Instant.now()))
                .withMessageContaining("group");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> REMINDER.name("a\nb"))
                .withMessageContaining("control");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> REMINDER.delay(LONG).at(Instant.now()))
                .withMessageContaining("not both");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> queue.send("a", SendOptions.none().keepExisting(true)))
                .withMessageContaining("needs a name");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> queue.send("a", SendOptions.none().at(Instant.MAX)))
                .withMessageContaining("366d");
        assertThat(fixture.node.queues()).isEmpty();
    }

    @Test
    void sendToSeveralQueuesIsAllOrNothing() {
        RaftQueue<String> billing = fixture.queue("billing", PayloadCodec.string());
        RaftQueue<String> search = fixture.queue("search", PayloadCodec.string());
        billing.configure(settings -> settings.maxMessages(1).maxMessageBytes(5));
        SendOptions once = SendOptions.none().key("event-1");

        assertThat(fixture.owner()
                        .sendAtomically(sends -> sends.send(queue, "a", once).send(billing, "a", once)))
                .allMatch(SendResult::stored);
        assertThat(fixture.owner()
                        .sendAtomically(sends -> sends.send(queue, "a", once).send(billing, "a", once)))
                .noneMatch(SendResult::stored);
        assertThatThrownBy(() -> fixture.owner()
                        .sendAtomically(sends -> sends.send(search, "b").send(billing, "b")))
                .isInstanceOf(QueueFullException.class)
                .hasMessageContaining("queue billing is full");
        assertThatThrownBy(() -> fixture.owner()
                        .sendAtomically(sends -> sends.send(search, "b").send(billing, "too long")))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("queue billing");
        assertThatThrownBy(() -> fixture.owner()
                        .sendAtomically(sends -> sends.send(search, "b").send(queue, "b", once)))
                .isInstanceOf(KeyReusedException.class);

        assertThat(queue.size()).isEqualTo(1);
        assertThat(fixture.node.queueStats("search")).isNull();
    }

    @Test
    void waitingCallerIsWokenWhenALeaseEnds() throws Exception {
        queue.configure(settings -> settings.maxLeased(2));
        queue.sendAll(List.of("a", "b", "c"));
        List<Delivery<String>> running = queue.lease(3, Duration.ZERO).all();
        CompletableFuture<Delivery<String>> next = queue.leaseAsync(LONG);
        assertThat(running).hasSize(2);
        assertThat(queue.lease(Duration.ZERO)).isNull();

        running.get(0).ack();

        assertThat(next.get(60, TimeUnit.SECONDS).payload()).isEqualTo("c");
    }

    @Test
    void waitingCallerIsWokenWhenTheRateAllows() throws Exception {
        queue.configure(settings -> settings.rateLimit(RateLimit.parse("1/h")));
        queue.sendAll(List.of("a", "b"));
        assertThat(queue.poll()).isEqualTo("a");
        CompletableFuture<Delivery<String>> next = queue.leaseAsync(LONG);
        assertThat(queue.poll()).isNull();

        replica.advanceTime(LONG);

        assertThat(next.get(60, TimeUnit.SECONDS).payload()).isEqualTo("b");
    }

    @Test
    void workerPrefetchesNothingFromALimitedQueue() throws Exception {
        queue.configure(settings -> settings.maxLeased(50));
        queue.sendAll(IntStream.range(0, 50).mapToObj(Integer::toString).toList());
        var started = new CountDownLatch(2);
        var finish = new CountDownLatch(1);
        queue.subscribe(WorkerOptions.of(2).prefetch(20), delivery -> {
            started.countDown();
            finish.await();
        });
        try {
            assertThat(started.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(queue.size()).isEqualTo(48);
        } finally {
            finish.countDown();
        }
    }

    @Test
    void nackWithADelayKeepsItsError() throws Exception {
        long id = queue.send("a");
        queue.lease().nack(LONG, "429 from the partner");

        assertThat(queue.find(id).error()).isEqualTo("429 from the partner");
        assertThat(queue.find(id).until()).isAfter(Instant.now().plus(LONG).minusSeconds(300));
    }

    @Test
    void workerAppliesItsOwnBackoff() {
        long own = queue.send("a");
        long broken = queue.send("b");
        queue.configure(settings -> settings.retryDelay(Duration.ofMinutes(2)));
        Backoff backoff = (count, failure) -> failure.getMessage().equals("a") ? LONG.multipliedBy(count) : null;
        queue.subscribe(WorkerOptions.of(1).backoff(backoff), delivery -> {
            throw new IllegalStateException(delivery.payload());
        });
        await().until(() -> stats().delayed() == 2);

        MessageStatus<String> status = queue.find(own);
        assertThat(status.error()).isEqualTo("java.lang.IllegalStateException: a");
        Instant due = Instant.now().plus(LONG);
        assertThat(status.until()).isBetween(due.minusSeconds(300), due.plusSeconds(1));
        assertThat(queue.find(broken).until()).isBefore(Instant.now().plusSeconds(121));
    }

    @Test
    void deadLetterQueueMustExistAndCloseNoCycle() {
        RaftQueue<String> dead = fixture.queue("dead", PayloadCodec.string());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> queue.configure(settings -> settings.deadLetterQueue("dead")))
                .withMessageContaining("there is no such queue");
        assertThat(fixture.node.queues()).isEmpty();

        dead.configure(settings -> settings);
        queue.configure(settings -> settings.deadLetterQueue("dead"));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> dead.configure(settings -> settings.deadLetterQueue("orders")))
                .withMessageContaining("would return to it");
        queue.configure(settings -> {
            assertThat(settings.deadLetterQueue()).isEqualTo("dead");
            return settings.deadLetterQueue(null);
        });
        assertThat(stats().settings().deadLetterQueue()).isNull();
    }
}
