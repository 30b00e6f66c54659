package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A worker keeps running while more than 1,000 dead letters are requeued. */
class RequeueTest extends ProxiedNodeFixture {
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
        injectFaults(applying(DeliveryCommand.Requeue.class), request -> {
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
        injectFaults(applying(DeliveryCommand.Requeue.class), allFail, allFail, allFail, allFail);

        assertThat(run("requeue", name).exitedWith(1).err())
                .startsWith("4000 messages were requeued, but they fail again immediately");
    }

    @Test
    void reportsProgressOnFailure() throws InterruptedException {
        queue.sendAll(numbers(1_001));
        rejectReady();
        injectFaults(applying(DeliveryCommand.Requeue.class), ProxiedNodeFixture::forward, ProxiedNodeFixture::forbid);
        assertThat(run("requeue", name).exitedWith(1).err()).startsWith("1000 messages were requeued");
    }
}
