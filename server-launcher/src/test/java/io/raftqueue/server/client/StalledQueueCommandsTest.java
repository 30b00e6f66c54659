package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commands for a backlog that nobody consumes. */
class StalledQueueCommandsTest extends ProxiedNodeFixture {
    @Test
    void moveSaysThatItsSourceIsPaused() {
        queue.send("a");
        queue.changeSettings(Map.of("paused", "true"));

        assertThat(run("move", name, name + "-to").err()).contains("is paused");
    }

    @Test
    void onlyALongerTimeToLiveIsAppliedToWaitingMessages() {
        run("set", name, "timeToLive=2h");

        assertThat(run("set", name, "timeToLive=1h", "--extend-waiting").err()).contains("only a longer timeToLive");
        run("set", name, "timeToLive=3h", "--extend-waiting").exitedWith(0);
    }

    /** A purge also discards leased messages, so it must never run unconfirmed. */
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
