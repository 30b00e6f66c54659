package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A purge also discards leased messages, so it must never run unconfirmed. */
class PurgeTest extends ProxiedNodeFixture {
    @Test
    void leasedMessagesNeedConfirmation() throws InterruptedException {
        queue.sendAll(numbers(3));
        List<Delivery<String>> leased = queue.lease(3, Duration.ZERO).all();

        CommandRun purge = run("purge", name);

        leased.forEach(Delivery::release);
        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(purge.code()).isEqualTo(2);
        assertThat(purge.err()).startsWith("remove 3 messages from " + name + ", 3 of them leased?");
    }

    @Test
    void messageSentAfterTheCountIsNotPurgedUnconfirmed() {
        queue.configure(settings -> settings.maxDeliveries(3));
        injectFaults(containing(name), request -> {
            String empty = forward(request);
            queue.send("late");
            return empty;
        });

        CommandRun purge = run("purge", name);

        assertThat(stored()).containsExactly("late");
        assertThat(purge.code()).isIn(2, 3);
    }
}
