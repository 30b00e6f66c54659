package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import io.raftqueue.system.traffic.RetryingClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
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
    private static final List<String> CHAIN = List.of("orders", "invoices", "done");

    private final ClientThreads workers = processes.register(new ClientThreads());
    private final AtomicInteger crashes = new AtomicInteger();

    private final RetryingClient client = new RetryingClient(List.of(cluster.httpAddresses()), SEED);

    @Test
    void everyOrderArrivesExactlyOnce() throws Exception {
        cluster.startAll();
        for (String queue : CHAIN) {
            client.requestWithRetry("PUT", "/queues/" + queue, "{\"lease\":\"2s\",\"maxDeliveries\":0}");
        }

        for (int i = 0; i < WORKERS; i++) {
            int number = i;
            var own = new RetryingClient(List.of(cluster.httpAddresses()), SEED + number);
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
        while (!client.requestWithRetry("GET", "/queues/done", "").body().contains("\"depth\":" + ORDERS + ",")) {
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
    private void send(int from, int to) {
        for (int first = from; first < to; first += 100) {
            String batch = IntStream.range(first, Math.min(to, first + 100))
                    .mapToObj(order -> "{\"payload\":%d,\"key\":\"%d\"}".formatted(order, order))
                    .collect(Collectors.joining(",", "{\"messages\":[", "]}"));
            Response response = client.requestWithRetry("POST", "/queues/orders/messages:batch", batch);
            assertThat(response.status()).as("%s", response).isEqualTo(201);
        }
    }

    private void work(RetryingClient worker, String from, String to) throws InterruptedException {
        Response leased = worker.tryRequest("POST", "/queues/" + from + "/lease?wait=1s", "");
        if (leased == null || leased.status() != 200) {
            Thread.sleep(10);
        } else if (worker.random.nextInt(25) == 0) {
            crashes.incrementAndGet(); // simulated crash: neither ack nor nack
        } else {
            JsonNode message = leased.json().at("/messages/0");
            String sends = "{\"sends\":[{\"queue\":\"%s\",\"payload\":%s}]}".formatted(to, message.path("payload"));
            String receipt = message.path("receipt").asText();
            worker.requestWithRetry("POST", "/queues/" + from + "/deliveries/" + receipt + "/ack", sends);
        }
    }

    private List<Integer> drain() {
        List<Integer> orders = new ArrayList<>();
        Response response = client.requestWithRetry("POST", "/queues/done/receive?max=100", "");
        while (response.status() == 200) {
            response.json()
                    .path("messages")
                    .forEach(message -> orders.add(message.path("payload").asInt()));
            response = client.requestWithRetry("POST", "/queues/done/receive?max=100", "");
        }

        return orders;
    }
}
