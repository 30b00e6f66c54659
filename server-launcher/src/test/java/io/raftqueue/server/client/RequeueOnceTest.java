package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A worker is at work while more than 1,000 dead letters are requeued. */
class RequeueOnceTest extends BehindProxy {
    private void rejectReady() throws InterruptedException {
        while (queue.size() > 0) {
            List<String> receipts = queue.lease(500, Duration.ZERO).all().stream()
                    .map(Delivery::receipt)
                    .toList();
            queue.settleAsync(receipts, Settlement.reject(null)).join();
        }
    }

    /** With a worker that is always that fast, the command would never end. */
    @Test
    void noMoreAreRequeuedThanWereDeadAtTheStart() throws InterruptedException {
        queue.sendAll(numbers(1_001));
        rejectReady();
        proxy(with(":requeue"), request -> {
            String answer = pass(request);
            rejectReady();
            return answer;
        });

        assertThat(typed("requeue", name).lines()).containsExactly("{\"requeued\":1001}");
    }

    @Test
    void itSaysHowFarItCame() throws InterruptedException {
        queue.sendAll(numbers(1_001));
        rejectReady();
        proxy(with(":requeue"), BehindProxy::pass, request -> page(404, "gone"));
        Typed requeued = typed("requeue", name);
        assertThat(requeued.code()).isEqualTo(1);
        assertThat(requeued.err()).startsWith("1000 messages are ready again");
    }
}
