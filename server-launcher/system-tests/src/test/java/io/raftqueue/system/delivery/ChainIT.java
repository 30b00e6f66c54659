package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Workers pass orders from queue to queue with an atomic ack-and-send while workers crash and nodes are killed. Every
 * order must reach the last queue exactly once. Use {@code -Dchain.orders=100000 -Dchain.kills=20} for a long run.
 */
@Tag("campaign")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class ChainIT extends ThreeNodeFixture {
    private static final int ORDERS = Integer.getInteger("chain.orders", 1_500);
    private static final int KILLS = Integer.getInteger("chain.kills", 3);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final int WORKERS = 12;
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final List<String> CHAIN = List.of("orders", "invoices", "done");
    private static final Pattern MESSAGE = Pattern.compile("\"payload\":([0-9]+),\"receipt\":\"([^\"]+)\"");
    private static final Pattern PAYLOAD = Pattern.compile("\"payload\":([0-9]+)");

    private final ClientThreads workers = processes.register(new ClientThreads());
    private final AtomicInteger crashes = new AtomicInteger();

    @Test
    void everyOrderArrivesExactlyOnce() throws Exception {
        cluster.startAll();
        for (String queue : CHAIN) {
            requestWithFailover(0, "PUT", "/queues/" + queue, "{\"lease\":\"2s\",\"maxDeliveries\":0}");
        }

        for (int i = 0; i < WORKERS; i++) {
            int number = i;
            var own = new Random(SEED + number);
            workers.repeat("worker" + number, 0, () -> work(own, CHAIN.get(number % 2), CHAIN.get(number % 2 + 1)));
        }
        Random random = new Random(SEED);
        for (int kill = 0; kill <= KILLS; kill++) {
            send(ORDERS * kill / (KILLS + 1), ORDERS * (kill + 1) / (KILLS + 1));
            if (kill < KILLS) {
                int victim = random.nextInt(3);
                cluster.node(victim).kill();
                Thread.sleep(random.nextInt(500));
                cluster.rejoin(victim);
            }
        }
        while (!requestWithFailover(0, "GET", "/queues/done", "").body().contains("\"depth\":" + ORDERS + ",")) {
            workers.assertNoneFailed();
            Thread.sleep(200);
        }
        Thread.sleep(3_000); // leases last 2 s, so any duplicate has appeared by now
        workers.stop();
        System.out.printf(
                "%d orders through %d queues, %d worker crashes, %d node kills%n",
                ORDERS, CHAIN.size(), crashes.get(), KILLS);
        assertThat(drain())
                .as("seed %d", SEED)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, ORDERS).boxed().toList());
        assertThat(crashes).hasPositiveValue();
    }

    /** Sends with idempotency keys, so that a batch with an unknown outcome can be retried. */
    private void send(int from, int to) throws InterruptedException {
        for (int first = from; first < to; first += 100) {
            StringBuilder batch = new StringBuilder("{\"messages\":[");
            for (int order = first; order < Math.min(to, first + 100); order++) {
                batch.append(order == first ? "" : ",")
                        .append("{\"payload\":%d,\"key\":\"%d\"}".formatted(order, order));
            }
            requestWithFailover(
                    201,
                    "POST",
                    "/queues/orders/messages:batch",
                    batch.append("]}").toString());
        }
    }

    private void work(Random random, String from, String to) throws InterruptedException {
        Response leased = tryRequest(random.nextInt(3), "POST", "/queues/" + from + "/lease?wait=1s", "");
        Matcher message = leased == null || leased.status() != 200 ? null : MESSAGE.matcher(leased.body());
        if (message == null || !message.find()) {
            Thread.sleep(10);
        } else if (random.nextInt(25) == 0) {
            crashes.incrementAndGet(); // simulated crash: neither ack nor nack
        } else {
            String sends = "{\"sends\":[{\"queue\":\"%s\",\"payload\":%s}]}".formatted(to, message.group(1));
            requestWithFailover(0, "POST", "/queues/" + from + "/deliveries/" + message.group(2) + "/ack", sends);
        }
    }

    /** Tries the nodes in turn until one responds with a definite outcome. */
    private Response requestWithFailover(int expected, String method, String path, String body)
            throws InterruptedException {
        for (int node = 0; ; node = (node + 1) % 3) {
            Response response = tryRequest(node, method, path, body);
            boolean retryable = response == null || response.status() >= 500 || response.status() == 429;
            if (!retryable) {
                assertThat(expected == 0 || response.status() == expected)
                        .as("%s", response)
                        .isTrue();
                return response;
            }
            Thread.sleep(20);
        }
    }

    /** Returns null if there was no response. */
    private Response tryRequest(int node, String method, String path, String body) {
        try (HttpConnection connection = new HttpConnection(cluster.httpAddress(node))) {
            return connection.exchange(method, path, body, TIMEOUT_MILLIS);
        } catch (IOException killed) {
            return null;
        }
    }

    private List<Integer> drain() throws InterruptedException {
        List<Integer> orders = new ArrayList<>();
        Response response = requestWithFailover(0, "POST", "/queues/done/receive?max=100", "");
        while (response.status() == 200) {
            Matcher payload = PAYLOAD.matcher(response.body());
            while (payload.find()) {
                orders.add(Integer.parseInt(payload.group(1)));
            }
            response = requestWithFailover(0, "POST", "/queues/done/receive?max=100", "");
        }
        Collections.sort(orders);
        return orders;
    }
}
