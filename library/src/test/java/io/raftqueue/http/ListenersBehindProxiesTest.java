package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.ReverseProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client with twenty listeners reaches three nodes through nginx or HAProxy, and a follower fails. No message may wait more than
 * 5 s. That is real time, so the machine must not be overloaded; {@code ClientProgressModelTest} checks it in simulated time.
 */
@Tag("slow")
class ListenersBehindProxiesTest {
    private static final int QUEUES = 20;
    private static final Duration INTERVAL = Duration.ofMillis(100);

    private final Resources resources = new Resources();
    private final List<FaultProxy> links = new ArrayList<>();
    private final List<Duration> delays = new CopyOnWriteArrayList<>();
    private ClusterFixture cluster;

    @TempDir
    Path directory;

    @BeforeAll
    static void requirePrograms() {
        ReverseProxy.requireInstalled();
    }

    @AfterEach
    void close() throws Exception {
        links.forEach(FaultProxy::thaw);
        resources.close();
    }

    private void start(String file, UnaryOperator<String> change) throws IOException {
        cluster = resources.add(ClusterFixture.started(directory, 3));
        for (int i = 0; i < 3; i++) {
            HttpAdapter http = resources.add(ShippedProxy.serve(cluster.nodes().get(i), i + 1, directory));
            links.add(resources.add(FaultProxy.tcp(http.address())));
        }
        ReverseProxy proxy = resources.add(ShippedProxy.start(
                file, change, links.stream().map(FaultProxy::address).toList(), directory));
        RaftQueueClient client = resources.add(RaftQueueClient.builder()
                .to(proxy.address().replace("http://127.0.0.1", "https://localhost"))
                .tls(Tls.trust(directory.resolve("raftqueue-ca.pem")))
                .open());
        for (int i = 0; i < QUEUES; i++) {
            client.queue("q" + i, PayloadCodec.string()).changeSettings(Map.of("lease", "10m"));
            client.queue("q" + i, PayloadCodec.string())
                    .subscribe(
                            1, job -> delays.add(Duration.ofNanos(System.nanoTime() - Long.parseLong(job.payload()))));
        }
        longestDelay(2 * QUEUES, number -> {});
    }

    /** Sends messages to the queues in turn, and calls the fault with the number of each. */
    private Duration longestDelay(int messages, IntConsumer fault) {
        delays.clear();
        var leader = cluster.node(cluster.awaitLeader());
        for (int i = 0; i < messages; i++) {
            fault.accept(i);
            var unused =
                    leader.queue("q" + i % QUEUES, PayloadCodec.string()).sendAsync(Long.toString(System.nanoTime()));
            FaultProxy.parkUntil(System.nanoTime() + INTERVAL.toNanos());
        }
        await().atMost(Duration.ofSeconds(40)).until(() -> delays.size() >= messages);
        Duration longest = delays.stream().max(Duration::compareTo).orElseThrow();
        System.out.println("the longest delay was " + longest.toMillis() + " ms");
        return longest;
    }

    private FaultProxy linkToAFollower() {
        return links.get(cluster.nodes().indexOf(cluster.node(cluster.follower())));
    }

    /** Like a frozen process, the follower still accepts connections. */
    @ParameterizedTest
    @ValueSource(strings = {ShippedProxy.NGINX, ShippedProxy.HAPROXY})
    void silentFollower(String file) throws IOException {
        start(file, UnaryOperator.identity());

        linkToAFollower().freeze();

        assertThat(longestDelay(120, number -> {})).isLessThan(Duration.ofSeconds(5));
    }

    @ParameterizedTest
    @ValueSource(strings = {ShippedProxy.NGINX, ShippedProxy.HAPROXY})
    void proxyRepeatsTheRequestsOfBrokenConnections(String file) throws IOException {
        start(
                file,
                configuration -> configuration
                        .replace("error timeout;", "error timeout non_idempotent;")
                        .replace("proxy_request_buffering off", "proxy_request_buffering on")
                        .replace("retry-on conn-failure", "retry-on all-retryable-errors"));
        FaultProxy link = linkToAFollower();

        Duration longest = longestDelay(120, number -> {
            if (number % 60 == 0) {
                link.cut();
            }
        });

        assertThat(longest).isLessThan(Duration.ofSeconds(5));
    }
}
