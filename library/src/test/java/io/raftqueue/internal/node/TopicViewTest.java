package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueSettings;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A member's {@link QueueView} of a topic. */
class TopicViewTest extends SingleNodeTestBase {
    /** Each rejected send would be an entry in every member's log. */
    @Test
    void putThatASubscriberBlocksWritesNothing() throws InterruptedException {
        queue.addSubscription(Subscription.of("billing"));
        queue.addSubscription(Subscription.of("audit").dropWhenFull(true));
        fixture.node.configureQueue("billing", new QueueSettings(0, 100)).join();
        fixture.node.configureQueue("audit", new QueueSettings(1, 0)).join();
        BlockingQueue<String> view = queue.asBlockingQueue();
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
        queue.addSubscription(Subscription.of("billing").whereAbsent("test"));
        fixture.node.configureQueue("billing", new QueueSettings(1, 0)).join();
        BlockingQueue<String> view = queue.asBlockingQueue();
        view.add("a");
        assertThat(view.offer("b", 500, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(queue.subscriptions().get(0).refused()).isBetween(1L, 5L);
    }
}
