package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.client.messages.LeaseKeeper;
import io.raftqueue.server.client.messages.Leased;
import io.raftqueue.server.client.messages.QueueClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseKeeperTest extends ProxiedNodeFixture {
    private final BlockingQueue<Long> sleeps = new LinkedBlockingQueue<>();
    private final Semaphore wakeUps = new Semaphore(0);
    private final CountDownLatch stopped = new CountDownLatch(1);

    private void sleep(long millis) throws InterruptedException {
        sleeps.add(millis);
        try {
            wakeUps.acquire();
        } catch (InterruptedException e) {
            stopped.countDown();
            throw e;
        }
    }

    private Duration remaining(long id) {
        return Duration.between(Instant.now(), queue.find(id).until());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void extendsAfterEveryThirdEvenAfterAFailureUntilItIsClosed(boolean plainRoutes) throws InterruptedException {
        Fault usual = request ->
                plainRoutes && request.startsWith("POST /client") ? proxyResponse(404, "") : forward(request);
        onEveryRequest(usual);
        long id = queue.send("a");
        long third = Duration.ofHours(1).toMillis();
        try (QueueClient client = connect(Duration.ofSeconds(30))) {
            List<Leased> batch = client.lease(name, 1, Duration.ZERO, Duration.ofMinutes(10));
            try (var keeper = LeaseKeeper.start(client, name, batch, Duration.ofHours(3), this::sleep)) {
                assertThat(sleeps.take()).isEqualTo(third);

                onEveryRequest(ProxiedNodeFixture::forbid);
                wakeUps.release();
                assertThat(sleeps.take()).isEqualTo(third);
                assertThat(remaining(id)).isLessThan(Duration.ofHours(1));

                onEveryRequest(usual);
                wakeUps.release();
                assertThat(sleeps.take()).isEqualTo(third);
                assertThat(remaining(id)).isGreaterThan(Duration.ofHours(2));
            }
            stopped.await();
        }
    }
}
