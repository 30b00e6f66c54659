package io.raftqueue.system.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.chaos.DeliveryChecker.Delivery;
import io.raftqueue.system.chaos.DeliveryChecker.Settlement;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In these tests, leases last ten time units and a message is delivered at most three times. */
@Tag("deterministic")
class DeliveryCheckerTest {
    private final DeliveryChecker checker = new DeliveryChecker(3);

    private void sent(long value, String group) {
        checker.onSendStart(value, group);
        checker.onSent(value, "id" + value);
    }

    /** Records a delivery that is requested at the given time and received one unit later. */
    private Delivery leased(long value, int count, long at) {
        return checker.onDelivery(value, "id" + value, count, at, at + 1, 10);
    }

    private void settle(Delivery delivery, Settlement end, boolean stale, long at) {
        checker.onSettleStart(delivery, end);
        checker.onSettled(delivery, stale, at);
    }

    private void assertViolation(String expected) {
        assertThat(checker.finish(Map.of(), 1))
                .anySatisfy(violation -> assertThat(violation).contains(expected));
    }

    @Test
    void acceptsValidHistory() {
        sent(1, "a");
        sent(2, "a");
        sent(3, null);
        Delivery forgotten = leased(1, 1, 0);
        Delivery released = leased(1, 2, 10);
        settle(forgotten, Settlement.ACK, true, 12);
        settle(released, Settlement.RELEASE, false, 13);
        settle(leased(1, 2, 13), Settlement.ACK, false, 15);
        settle(leased(2, 1, 15), Settlement.REJECT, false, 17);
        for (int count = 1; count <= 3; count++) {
            settle(leased(3, count, count), Settlement.NACK, false, count + 1);
        }
        assertThat(checker.finish(Map.of(2L, 1, 3L, 3), 3)).isEmpty();
    }

    @Test
    void detectsDeliveryAfterAck() {
        sent(1, null);
        settle(leased(1, 1, 0), Settlement.ACK, false, 2);
        leased(1, 2, 20);
        assertViolation("was redelivered after its ack");
    }

    @Test
    void detectsRedeliveryBeforeLeaseExpiry() {
        sent(1, null);
        leased(1, 1, 0);
        leased(1, 2, 8);
        assertViolation("before its lease expired");
    }

    @Test
    void detectsIgnoredLeaseExtension() {
        sent(1, null);
        checker.onExtended(leased(1, 1, 0), 9, 10);
        leased(1, 2, 17);
        assertViolation("before its lease expired");
    }

    @Test
    void detectsStaleReceiptBeforeLeaseExpiry() {
        sent(1, null);
        settle(leased(1, 1, 0), Settlement.ACK, true, 9);
        assertViolation("had a stale receipt");
    }

    @Test
    void detectsWrongDeliveryCount() {
        sent(1, null);
        leased(1, 2, 0);
        assertViolation("had delivery count 2 after 0 deliveries");
    }

    @Test
    void detectsExceededMaxDeliveries() {
        sent(1, null);
        leased(1, 4, 0);
        assertViolation("of 3");
    }

    @Test
    void detectsConcurrentDeliveriesInGroup() {
        sent(1, "a");
        sent(2, "a");
        leased(1, 1, 0);
        leased(2, 1, 5);
        assertViolation("was delivered while 1 of its group was leased");
    }

    @Test
    void detectsGroupOutOfOrder() {
        sent(1, "a");
        sent(2, "a");
        leased(2, 1, 0);
        leased(1, 1, 5);
        assertViolation("was delivered after 2, the next of its group");
    }

    @Test
    void detectsIdempotencyKeyStoredTwice() {
        sent(1, null);
        checker.onDelivery(1, "another", 1, 0, 1, 10);
        assertViolation("is stored as id1 and as another");
        assertThat(checker.finish(Map.of(), 2)).contains("1 messages were sent, each with a key, and 2 were stored");
    }

    @Test
    void detectsLostMessage() {
        sent(1, null);
        assertViolation("is lost");
    }

    @Test
    void detectsDeadLetterWithoutCause() {
        sent(1, null);
        assertThat(checker.finish(Map.of(1L, 2), 1)).singleElement().asString().contains("without being rejected");
    }

    @Test
    void detectsAcknowledgedDeadLetter() {
        sent(1, null);
        settle(leased(1, 1, 0), Settlement.ACK, false, 2);
        assertThat(checker.finish(Map.of(1L, 3), 1))
                .singleElement()
                .asString()
                .contains("although it was acknowledged");
    }
}
