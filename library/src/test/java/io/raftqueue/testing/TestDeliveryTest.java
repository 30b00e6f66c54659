package io.raftqueue.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TestDeliveryTest {
    @Test
    void recordsTheFirstSettlementAndRefusesADifferentOne() {
        TestDelivery<String> delivery = TestDelivery.of("a").withDeliveryCount(3);
        delivery.extend(Duration.ofMinutes(2));
        assertThat(delivery.leaseRemaining()).hasMinutes(2);
        assertThat(delivery.settlement()).isNull();

        delivery.nack(Duration.ofSeconds(5), "busy");
        delivery.close();

        assertThat(delivery.deliveryCount()).isEqualTo(3);
        assertThat(delivery.settlement()).isEqualTo(Settlement.nack(Duration.ofSeconds(5), "busy"));
        assertThatThrownBy(delivery::ack).isInstanceOf(StaleDeliveryException.class);
        assertThat(delivery.ackAsync()).isCompletedExceptionally();
    }

    @Test
    void closeWithoutSettlementIsANack() {
        TestDelivery<String> delivery = TestDelivery.of("a");
        delivery.close();
        assertThat(delivery.settlement()).isEqualTo(Settlement.nack(null));
    }

    @Test
    void recordsTheSendsOfAnAckWithoutSendingThem() {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> orders = fixture.queue();
            TestDelivery<String> delivery = TestDelivery.of("a");

            assertThat(delivery.ack(sends -> sends.send(orders, "b"))).containsExactly(1L);

            assertThat(delivery.sent()).containsExactly(new TestDelivery.Sent("orders", "b", SendOptions.none()));
            assertThat(delivery.settlement()).isEqualTo(Settlement.ack());
            assertThat(orders.size()).isZero();
        }
    }
}
