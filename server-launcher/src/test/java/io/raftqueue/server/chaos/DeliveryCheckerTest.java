package io.raftqueue.server.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.chaos.DeliveryChecker.Delivery;
import io.raftqueue.server.chaos.DeliveryChecker.End;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** In these tests, leases last ten time units and a message is delivered at most three times. */
class DeliveryCheckerTest {
    private final DeliveryChecker checker = new DeliveryChecker(3);

    private void sent(long value, String group) {
        checker.sendBegins(value, group);
        checker.sent(value, "id" + value);
    }

    /** Records a delivery that is requested at the given time and received one unit later. */
    private Delivery leased(long value, int count, long at) {
        return checker.leased(value, "id" + value, count, at, at + 1, 10);
    }

    private void ends(Delivery delivery, End end, boolean stale, long at) {
        checker.settles(delivery, end);
        checker.settled(delivery, stale, at);
    }

    private void finds(String wrong) {
        assertThat(checker.end(Map.of(), 1))
                .anySatisfy(verdict -> assertThat(verdict).contains(wrong));
    }

    @Test
    void acceptsWhatAQueueDoes() {
        sent(1, "a");
        sent(2, "a");
        sent(3, null);
        Delivery forgotten = leased(1, 1, 0);
        Delivery released = leased(1, 2, 10);
        ends(forgotten, End.ACK, true, 12);
        ends(released, End.RELEASE, false, 13);
        ends(leased(1, 2, 13), End.ACK, false, 15);
        ends(leased(2, 1, 15), End.REJECT, false, 17);
        for (int count = 1; count <= 3; count++) {
            ends(leased(3, count, count), End.NACK, false, count + 1);
        }
        assertThat(checker.end(Map.of(2L, 1, 3L, 3), 3)).isEmpty();
    }

    @Test
    void seesADeliveryAfterAnAck() {
        sent(1, null);
        ends(leased(1, 1, 0), End.ACK, false, 2);
        leased(1, 2, 20);
        finds("was redelivered after its ack");
    }

    @Test
    void seesADeliveryBeforeTheLeaseEnded() {
        sent(1, null);
        leased(1, 1, 0);
        leased(1, 2, 8);
        finds("before its lease expired");
    }

    @Test
    void seesAnExtensionThatDidNotHold() {
        sent(1, null);
        checker.extended(leased(1, 1, 0), 9, 10);
        leased(1, 2, 17);
        finds("before its lease expired");
    }

    @Test
    void seesAStaleReceiptBeforeTheLeaseEnded() {
        sent(1, null);
        ends(leased(1, 1, 0), End.ACK, true, 9);
        finds("had a stale receipt");
    }

    @Test
    void seesAWrongCount() {
        sent(1, null);
        leased(1, 2, 0);
        finds("had delivery count 2 after 0 deliveries");
    }

    @Test
    void seesOneDeliveryTooMany() {
        sent(1, null);
        leased(1, 4, 0);
        finds("of 3");
    }

    @Test
    void seesTwoOfAGroupAtATime() {
        sent(1, "a");
        sent(2, "a");
        leased(1, 1, 0);
        leased(2, 1, 5);
        finds("was delivered while 1 of its group was leased");
    }

    @Test
    void seesAGroupOutOfOrder() {
        sent(1, "a");
        sent(2, "a");
        leased(2, 1, 0);
        leased(1, 1, 5);
        finds("was delivered after 2, the next of its group");
    }

    @Test
    void seesAKeyThatWasStoredTwice() {
        sent(1, null);
        checker.leased(1, "another", 1, 0, 1, 10);
        finds("is stored as id1 and as another");
        assertThat(checker.end(Map.of(), 2)).contains("1 messages were sent, each with a key, and 2 were stored");
    }

    @Test
    void seesALostMessage() {
        sent(1, null);
        finds("is lost");
    }

    @Test
    void seesAMessageThatIsSetAsideForNoReason() {
        sent(1, null);
        assertThat(checker.end(Map.of(1L, 2), 1)).singleElement().asString().contains("without being rejected");
    }

    @Test
    void seesAnAcknowledgedMessageSetAside() {
        sent(1, null);
        ends(leased(1, 1, 0), End.ACK, false, 2);
        assertThat(checker.end(Map.of(1L, 3), 1)).singleElement().asString().contains("although it was acknowledged");
    }
}
