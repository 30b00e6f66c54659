package io.raftqueue.benchmark;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Tls;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A ready cluster of three nodes in this JVM, with fsync enabled. */
final class ThreeNodes implements AutoCloseable {
    private final List<RaftNode> nodes = new ArrayList<>();

    ThreeNodes(Path directory) throws IOException, InterruptedException {
        this(directory, null);
    }

    /** @param authority null for a cluster without TLS */
    ThreeNodes(Path directory, TestAuthority authority) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        String[] members = new String[3];
        Arrays.setAll(members, i -> "node" + i + "=localhost:" + FreePorts.one());
        for (int i = 0; i < members.length; i++) {
            String id = "node" + i;
            RaftNodeBuilder node = RaftNode.builder().id(id).members(members).directory(directory.resolve(id));
            if (authority != null) {
                node.tls(Tls.pem(authority.member(id).writeTo(directory.resolve(id + ".pem"))));
            }
            nodes.add(node.start());
        }
        for (RaftNode node : nodes) {
            node.awaitReady(Duration.ofSeconds(30));
        }
    }

    List<RaftNode> all() {
        return nodes;
    }

    RaftNode leader() {
        return node(true);
    }

    RaftNode follower() {
        return node(false);
    }

    private RaftNode node(boolean leading) {
        return nodes.stream()
                .filter(node -> node.id().equals(node.status().leaderId()) == leading)
                .findFirst()
                .orElseThrow();
    }

    @Override
    public void close() {
        nodes.forEach(RaftNode::close);
    }
}
