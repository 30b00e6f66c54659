package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.chaos.HttpConnection;
import io.raftqueue.server.faults.FakeClock;
import io.raftqueue.simulation.Prerequisites;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The wall clocks of three running nodes jump back and forth by an hour during a lease, a delay, a TTL and a
 * deduplication window. Each must last as long as configured.
 */
@Tag("campaign")
@Timeout(180)
class JumpingClocksIT {
    private static final long LASTS_MILLIS = 4_000;

    /** A busy machine may be late, but never early. */
    private static final long LATE_MILLIS = 10_000;

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration MOMENT = Duration.ofMillis(50);

    @RegisterExtension
    final Processes processes = new Processes();

    private final List<FakeClock> clocks = new ArrayList<>();
    private SeedCluster cluster;

    @Test
    void whatLastsForATimeEndsNeitherEarlyNorNever() throws Exception {
        Prerequisites.require(FakeClock.isAvailable(), "Linux and a C compiler (cc)");
        cluster = new SeedCluster(processes);
        for (int node = 0; node < 3; node++) {
            clocks.add(FakeClock.in(processes.directory()));
            cluster.environment(node, clocks.get(node).environment());
        }
        cluster.startAll();
        ask(0, "PUT", "/queues/keys", "{\"deduplicationWindow\":\"4s\"}");
        ask(0, "POST", "/queues/leased/messages", "1");

        Map<String, CompletableFuture<Long>> all = new TreeMap<>();
        long begun = System.nanoTime();
        ask(0, "POST", "/queues/leased/lease?lease=4s", "");
        all.put("lease", lasted(begun, 1, "POST", "/queues/leased/lease?wait=1m", "", has("\"deliveryCount\":2")));

        begun = System.nanoTime();
        ask(0, "POST", "/queues/delayed/messages?delay=4s", "1");
        all.put("delay", lasted(begun, 2, "POST", "/queues/delayed/receive?wait=1m", "", has("\"payload\":1")));

        begun = System.nanoTime();
        ask(0, "POST", "/queues/living/messages?ttl=4s", "1");
        all.put(
                "life",
                lasted(
                        begun,
                        1,
                        "GET",
                        "/queues/living/messages",
                        "",
                        has("\"id\"").negate()));

        begun = System.nanoTime();
        String keyed = "{\"messages\":[{\"payload\":1,\"key\":\"A-1\"}]}";
        String id = ask(0, "POST", "/queues/keys/messages:batch", keyed);
        all.put("key", lasted(begun, 2, "POST", "/queues/keys/messages:batch", keyed, has(id).negate()));

        var jumps = new AtomicInteger();
        await().atMost(PATIENCE).pollInterval(MOMENT).until(() -> {
            int jump = jumps.getAndIncrement();
            clocks.get(jump % 3).jump(Duration.ofHours(jump % 2 == 0 ? 1 : -1));
            return all.values().stream().allMatch(CompletableFuture::isDone);
        });
        all.forEach((what, millis) ->
                assertThat(millis.join()).as(what).isBetween(LASTS_MILLIS, LASTS_MILLIS + LATE_MILLIS));
    }

    private static Predicate<String> has(String part) {
        return answer -> answer.contains(part);
    }

    /** Repeats the request until the response matches, and returns the milliseconds elapsed since {@code since}. */
    private CompletableFuture<Long> lasted(
            long since, int node, String method, String path, String body, Predicate<String> over) {
        return CompletableFuture.supplyAsync(
                () -> {
                    await().atMost(PATIENCE).pollInterval(MOMENT).until(() -> over.test(ask(node, method, path, body)));
                    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
                },
                task -> new Thread(task).start());
    }

    private String ask(int node, String method, String path, String body) throws IOException {
        try (var connection = new HttpConnection(cluster.httpAddress(node))) {
            HttpConnection.Answer answer = connection.exchange(method, path, body, (int) PATIENCE.toMillis());
            assertThat(answer.status()).as("%s", answer).isBetween(200, 299);
            return answer.body();
        }
    }
}
