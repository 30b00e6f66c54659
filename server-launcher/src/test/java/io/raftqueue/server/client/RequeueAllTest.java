package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** After an outage, a few of many dead letters are bad indeed, and a worker rejects them again at once. */
class RequeueAllTest extends BehindProxy {
    private void reject(int count) throws InterruptedException {
        List<String> receipts = queue.lease(count, Duration.ZERO).all().stream()
                .map(Delivery::receipt)
                .toList();
        queue.settleAsync(receipts, Settlement.reject(null)).join();
    }

    @Test
    void eachThatWasDeadAtTheStartIsRequeued() throws InterruptedException {
        queue.sendAll(numbers(1_100));
        while (queue.size() > 0) {
            reject(500);
        }
        proxy(with(":requeue"), request -> {
            String answer = pass(request);
            reject(10);
            return answer;
        });

        Typed requeued = typed("requeue", name);

        assertThat(stored().contains("1001099"))
                .as("the newest is ready after %s", requeued)
                .isTrue();
    }
}
