package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests {@code queue requeue} when responses are lost, and when the messages fail again while it runs. */
class RequeueTest extends ProxiedNodeFixture {
    private static final Predicate<String> REQUEUEING = applying(DeliveryCommand.Requeue.class);

    @Test
    void requeueCountsAttemptWithLostResponse() throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        injectFaults(REQUEUEING, ProxiedNodeFixture::loseResponse);

        assertThat(run("requeue", name).lines()).containsExactly("{\"requeued\":1}");
    }

    @Test
    void requeueReportsUnknownOutcome() throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        injectFaults(REQUEUEING, ProxiedNodeFixture::loseResponse, ProxiedNodeFixture::tooLarge);

        assertThat(run("requeue", name).err()).startsWith("messages may or may not have been requeued");
        assertThat(stored(name)).containsExactly("a");
    }

    @Test
    void requeueOfMissingQueueOrMessageExitsWithThree() {
        queue.send("a");
        injectFaults(REQUEUEING, ProxiedNodeFixture::loseResponse);

        assertThat(run("requeue", name + "-not").exitedWith(3).err()).startsWith("there is no queue");
        run("requeue", name, "7").exitedWith(3);
    }

    /** Acts as a worker that keeps running while more than 1,000 dead letters are requeued. */
    private void rejectReady() throws InterruptedException {
        while (queue.size() > 0) {
            reject(500);
        }
    }

    private void reject(int count) throws InterruptedException {
        List<String> receipts = queue.lease(count, Duration.ZERO).all().stream()
                .map(Delivery::receipt)
                .toList();
        queue.settleAsync(receipts, Settlement.reject(null)).join();
    }

    /** After an outage, a few of the many dead letters are poison messages. */
    @Test
    void allInitialDeadLettersAreRequeued() throws InterruptedException {
        queue.sendAll(numbers(1_100));
        rejectReady();
        injectFaults(REQUEUEING, request -> {
            String response = forward(request);
            reject(10);
            return response;
        });

        CommandRun requeued = run("requeue", name);

        assertThat(stored().contains("1001099"))
                .as("the newest is ready after %s", requeued)
                .isTrue();
    }

    /** Without a bound, a worker that always fails this fast would keep the command running forever. */
    @Test
    void stopsWithErrorIfAllFailAgainImmediately() throws InterruptedException {
        queue.sendAll(numbers(1_001));
        rejectReady();
        Fault allFail = request -> {
            String response = forward(request);
            rejectReady();
            return response;
        };
        injectFaults(REQUEUEING, allFail, allFail, allFail, allFail);

        assertThat(run("requeue", name).exitedWith(1).err())
                .startsWith("4000 messages were requeued, but they fail again immediately");
    }

    @Test
    void reportsProgressOnFailure() throws InterruptedException {
        queue.sendAll(numbers(1_001));
        rejectReady();
        injectFaults(REQUEUEING, ProxiedNodeFixture::forward, ProxiedNodeFixture::forbid);
        assertThat(run("requeue", name).exitedWith(1).err()).startsWith("1000 messages were requeued");
    }
}
