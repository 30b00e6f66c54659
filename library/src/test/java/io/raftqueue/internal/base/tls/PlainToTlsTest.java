package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeFigure;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Tls;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster under load migrates to TLS and back by rolling restarts. */
class PlainToTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int NODES = 3;

    private final TestAuthority shop = new TestAuthority("shop");

    @AutoClose
    private ClusterFixture cluster;

    /** Callers use another node while one is being restarted, as behind a load balancer. */
    private final ReadWriteLock routingLock = new ReentrantReadWriteLock();

    private volatile int targetNode = 1;
    private final AtomicInteger sent = new AtomicInteger();
    private volatile boolean stopped;

    @TempDir
    Path directory;

    @BeforeEach
    void open() {
        cluster = ClusterFixture.started(directory, NODES);
    }

    private Tls certificate(int node) {
        String id = ClusterFixture.id(node);
        return Tls.pem(shop.member(id).writeTo(directory.resolve(id + ".pem")));
    }

    private void restartAll(@Nullable UnaryOperator<Tls> configureTls) throws Exception {
        for (int node = 1; node <= NODES; node++) {
            routingLock.writeLock().lock();
            try {
                targetNode = node % NODES + 1;
            } finally {
                routingLock.writeLock().unlock();
            }
            cluster.stop(node);
            Tls tls = configureTls == null ? null : configureTls.apply(certificate(node));
            cluster.start(node, builder -> (tls == null ? builder : builder.tls(tls)).members(cluster.members()))
                    .awaitReady(TIMEOUT);
        }
    }

    private void send() {
        while (!stopped) {
            routingLock.readLock().lock();
            try {
                RaftQueue<String> queue = cluster.queue(targetNode);
                queue.send("order " + sent.get());
                sent.incrementAndGet();
            } finally {
                routingLock.readLock().unlock();
            }
        }
    }

    private void awaitNoPlaintextConnections() {
        await().until(() -> {
            double plain = 0;
            for (RaftNode node : cluster.nodes()) {
                plain += node.status().figures().get(NodeFigure.PLAIN_CONNECTIONS.key());
            }
            return plain == 0;
        });
    }

    @Test
    @Tag("slow")
    void twoRollingRestartsLeadToTlsAndTwoLeadBackWithoutAFailedSend() throws Exception {
        cluster.node(1).awaitReady(TIMEOUT);
        List<CompletableFuture<Void>> senders = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            senders.add(CompletableFuture.runAsync(this::send, Threads::startDaemon));
        }
        restartAll(Tls::prefer);
        awaitNoPlaintextConnections();
        restartAll(tls -> tls);
        awaitNoPlaintextConnections();
        restartAll(Tls::prefer);
        restartAll(null);
        stopped = true;
        senders.forEach(CompletableFuture::join); // fails if a send did

        await().untilAsserted(() -> assertThat(states()).hasSize(1));
        assertThat(cluster.queue(1).size()).isEqualTo(sent.get());
    }

    private Set<String> states() {
        Set<String> states = new HashSet<>();
        for (RaftNode node : cluster.nodes()) {
            Map<String, String> stats = node.status().stats();
            states.add(
                    stats.get("last_log_index") + " " + stats.get("state_hash_index") + " " + stats.get("state_hash"));
        }
        return states;
    }
}
