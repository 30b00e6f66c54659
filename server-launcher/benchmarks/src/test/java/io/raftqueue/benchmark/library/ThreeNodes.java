package io.raftqueue.benchmark.library;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A ready cluster of three nodes in this JVM, with fsync enabled. */
final class ThreeNodes implements AutoCloseable {
    private final ClusterFixture cluster;

    ThreeNodes(Path directory) throws IOException, InterruptedException {
        this(directory, null);
    }

    /** @param authority null for a cluster without TLS */
    ThreeNodes(Path directory, TestAuthority authority) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        cluster = new ClusterFixture(directory, 3);
        if (authority != null) {
            cluster.with((node, builder) -> {
                String id = ClusterFixture.id(node);
                builder.tls(Tls.pem(authority.member(id).writeTo(directory.resolve(id + ".pem"))));
            });
        }
        for (RaftNode node : cluster.startAll().nodes()) {
            node.awaitReady(Duration.ofSeconds(30));
        }
    }

    RaftNode leader() {
        return cluster.node(cluster.awaitLeader());
    }

    @Override
    public void close() {
        cluster.close();
    }
}
