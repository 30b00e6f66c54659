package io.raftqueue.system.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.faults.FakeClock;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The wall clocks of three running nodes jump back and forth by an hour during a lease, a delay, a TTL and a
 * deduplication window. Each must last as long as configured.
 */
@Tag("campaign")
class JumpingClocksIT extends ThreeNodeFixture {
    private static final long DURATION_MILLIS = 4_000;

    /** A busy machine may be late, but never early. */
    private static final long TOLERANCE_MILLIS = 10_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final List<FakeClock> clocks = new ArrayList<>();

    @Test
    void timersAreUnaffectedByClockJumps() throws Exception {
        Prerequisites.require(FakeClock.isAvailable(), "Linux and a C compiler (cc)");
        for (int node = 0; node < 3; node++) {
            clocks.add(FakeClock.in(processes.directory()));
            cluster.environment(node, clocks.get(node).environment());
        }
        cluster.startAll();
        request(0, "PUT", "/queues/keys", "{\"deduplicationWindow\":\"4s\"}");
        request(0, "POST", "/queues/leased/messages", "1");

        Map<String, CompletableFuture<Long>> all = new TreeMap<>();
        long start = System.nanoTime();
        request(0, "POST", "/queues/leased/lease?lease=4s", "");
        all.put("lease", timeUntil(start, 1, "POST", "/queues/leased/lease?wait=1m", "", has("\"deliveryCount\":2")));

        start = System.nanoTime();
        request(0, "POST", "/queues/delayed/messages?delay=4s", "1");
        all.put("delay", timeUntil(start, 2, "POST", "/queues/delayed/receive?wait=1m", "", has("\"payload\":1")));

        start = System.nanoTime();
        request(0, "POST", "/queues/living/messages?ttl=4s", "1");
        all.put(
                "life",
                timeUntil(
                        start,
                        1,
                        "GET",
                        "/queues/living/messages",
                        "",
                        has("\"id\"").negate()));

        start = System.nanoTime();
        String keyed = "{\"messages\":[{\"payload\":1,\"key\":\"A-1\"}]}";
        String id = request(0, "POST", "/queues/keys/messages:batch", keyed);
        all.put("key", timeUntil(start, 2, "POST", "/queues/keys/messages:batch", keyed, has(id).negate()));

        var jumps = new AtomicInteger();
        await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> {
            int jump = jumps.getAndIncrement();
            clocks.get(jump % 3).jump(Duration.ofHours(jump % 2 == 0 ? 1 : -1));
            return all.values().stream().allMatch(CompletableFuture::isDone);
        });
        all.forEach((timer, millis) ->
                assertThat(millis.join()).as(timer).isBetween(DURATION_MILLIS, DURATION_MILLIS + TOLERANCE_MILLIS));
    }

    private static Predicate<String> has(String part) {
        return response -> response.contains(part);
    }

    /** Repeats the request until the response matches, and returns the milliseconds elapsed since {@code since}. */
    private CompletableFuture<Long> timeUntil(
            long since, int node, String method, String path, String body, Predicate<String> expired) {
        return CompletableFuture.supplyAsync(
                () -> {
                    await().atMost(TIMEOUT)
                            .pollInterval(POLL_INTERVAL)
                            .until(() -> expired.test(request(node, method, path, body)));
                    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
                },
                task -> new Thread(task).start());
    }

    private String request(int node, String method, String path, String body) throws IOException {
        try (var connection = new HttpConnection(cluster.httpAddress(node))) {
            HttpConnection.Response response = connection.exchange(method, path, body, (int) TIMEOUT.toMillis());
            assertThat(response.status()).as("%s", response).isBetween(200, 299);
            return response.body();
        }
    }
}
