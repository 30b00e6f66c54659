package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limits and the order of each tenant, on server processes that are killed, wiped and restored. */
@Tag("campaign")
class TenantFaultsIT extends ThreeNodeFixture {
    private static final int BATCH = 100;

    private int sent;

    @BeforeEach
    void startCluster() {
        cluster.startAll();
    }

    /** No handler returns and no token accrues before the limits are lifted, so each tenant's deliveries are exact. */
    @Test
    void limitsHoldOverAllWorkersAndAcrossALeaderKill() throws Exception {
        List<String> held = new CopyOnWriteArrayList<>();
        List<String> paced = new CopyOnWriteArrayList<>();
        var finish = new CountDownLatch(1);
        try (RaftQueueClient first = cluster.connect();
                RaftQueueClient second = cluster.connect()) {
            RaftQueue<String> slow = first.queue("slow", String.class);
            RaftQueue<String> rated = first.queue("rated", String.class);
            slow.changeSettings(Map.of("tenantMaxLeased", "2", "tenantMaxMessages", "5", "lease", "1h"));
            rated.changeSettings(Map.of("tenantRateLimit", "1/h", "lease", "1h"));
            for (RaftQueueClient client : List.of(first, second)) {
                client.queue("rated", String.class).subscribe(4, delivery -> paced.add(delivery.payload()));
                client.queue("slow", String.class).subscribe(6, delivery -> {
                    held.add(delivery.payload());
                    finish.await();
                });
            }
            List<String> tenants = new ArrayList<>();
            for (String newcomer : List.of("a", "b", "c", "d")) {
                if (newcomer.equals("c")) {
                    cluster.killLeader();
                }
                SendOptions options = SendOptions.none().tenant(newcomer);
                slow.sendAll(Collections.nCopies(5, newcomer), payload -> options);
                rated.sendAll(Collections.nCopies(5, newcomer), payload -> options);
                tenants.add(newcomer);

                eventually().until(() -> Collections.frequency(held, newcomer) >= 2 && paced.contains(newcomer));
                assertThat(held).hasSize(2 * tenants.size());
                assertThat(paced).isEqualTo(tenants);
                assertThat(slow.tenants(9)).extracting(TenantStatus::leased).containsOnly(2L);
                assertThat(rated.tenants(9)).extracting(TenantStatus::ready).containsOnly(4L);
                assertThatThrownBy(() -> slow.send("a", SendOptions.none().tenant("a")))
                        .isInstanceOfSatisfying(
                                QueueFullException.class,
                                full -> assertThat(full.tenant()).isEqualTo("a"));
            }

            finish.countDown();
            rated.changeSettings(Map.of("tenantRateLimit", ""));

            eventually()
                    .until(() -> slow.tenants(9).isEmpty() && rated.tenants(9).isEmpty());
            assertThat(List.of(held, paced))
                    .allSatisfy(handled -> assertThat(handled).hasSize(5 * tenants.size()));
        }
    }

    @Test
    void killsAWipedMemberARestoreAndAnImportKeepEachTenantsOrder() throws Exception {
        List<Integer> consumed = new ArrayList<>();
        List<Integer> rest;
        try (RaftQueueClient client = cluster.connect()) {
            RaftQueue<Integer> orders = client.queue("orders", Integer.class);
            orders.changeSettings(Map.of("lease", "1h"));
            send(orders).get();
            consumed.addAll(consume(orders, 50));

            int leader = cluster.leader();
            List<CompletableFuture<?>> inFlight = List.of(send(orders), send(orders), send(orders));
            cluster.node(leader).kill();
            for (CompletableFuture<?> batch : inFlight) {
                batch.get();
            }
            consumed.addAll(consume(orders, 50));
            cluster.rejoin(leader);

            cluster.wipe(1);
            send(orders).get();
            cluster.rejoin(1);
            cluster.lead(1);
            consumed.addAll(consume(orders, 50));

            processes.run("backup shop.backup --server=" + cluster.httpAddress(1));
            rest = consume(orders, sent);
        }
        consumed.addAll(rest);
        assertThat(byTenant(consumed))
                .isEqualTo(byTenant(IntStream.range(0, sent).boxed().toList()));
        cluster.killAll();

        processes.run("restore shop.backup restored");
        Path export = Files.write(processes.directory().resolve("orders.json"), processes.run("export restored"));
        String address = processes.startRestored("restored").http().toString();
        processes.run("import --to=copies --server=" + address, Launch.plain().withInput(export));
        try (RaftQueueClient client = ProcessCluster.connect(address)) {
            for (String name : List.of("orders", "copies")) {
                RaftQueue<Integer> queue = client.queue(name, Integer.class);
                assertThat(queue.tenants(9)).extracting(TenantStatus::name).containsExactly("large", "small");
                assertThat(byTenant(consume(queue, sent))).as(name).isEqualTo(byTenant(rest));
            }
        }
    }

    /** Empty for none. */
    private static String tenantOf(int number) {
        return number % 5 == 0 ? "small" : number % 5 == 1 ? "" : "large";
    }

    private static Map<String, List<Integer>> byTenant(List<Integer> numbers) {
        return numbers.stream().collect(groupingBy(TenantFaultsIT::tenantOf));
    }

    private CompletableFuture<List<Long>> send(RaftQueue<Integer> queue) {
        sent += BATCH;
        return queue.sendAllAsync(
                IntStream.range(sent - BATCH, sent).boxed().toList(),
                number -> tenantOf(number).isEmpty()
                        ? SendOptions.none()
                        : SendOptions.none().tenant(tenantOf(number)));
    }

    /** Acknowledges up to {@code max} messages, and returns them in the order of their delivery. */
    private static List<Integer> consume(RaftQueue<Integer> queue, int max) throws InterruptedException {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < max && queue.size() > 0) {
            List<Delivery<Integer>> leased =
                    queue.lease(25, Duration.ofMinutes(1)).all();
            for (Delivery<Integer> delivery : leased) {
                Message<Integer> message = delivery.message();
                assertThat(message.tenant() == null ? "" : message.tenant()).isEqualTo(tenantOf(message.payload()));
                numbers.add(message.payload());
            }
            leased.stream().map(Delivery::ackAsync).toList().forEach(CompletableFuture::join);
        }
        return numbers;
    }
}
