package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.jgroups.stack.Stacks;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The flags of the transports, and JGroups stacks under real faults. */
@Tag("slow")
class TransportIT extends ThreeNodeFixture {
    private static final String SHIPPED = " -transport=jgroups";

    @TempDir
    Path files;

    private static int port(String address) {
        return HostPort.parse("address", address, HostPort.Use.CONNECT).port();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void survivesAFrozenFollowerAndAKilledLeaderOnTwoPorts(boolean stockTcp) throws Exception {
        // The frozen member stays in the view, so the sends cannot have waited for its exclusion.
        String xml = Stacks.tcp(IntStream.range(0, 3).map(node -> port(cluster.raftAddress(node))))
                .replace("timeout=\"8000\"", "timeout=\"600000\"");
        String flag = stockTcp ? " -jgroups-stack=" + Files.writeString(files.resolve("tcp.xml"), xml) : SHIPPED;
        for (int node = 0; node < 3; node++) {
            cluster.start(node, cluster.commandLine(node) + flag);
        }
        int leader = cluster.awaitFormed().leader();
        int follower = (leader + 1) % 3;
        assertThat(cluster.node(leader).stat("transport")).isEqualTo("jgroups");
        if (Files.exists(Path.of("/proc/net/tcp"))) {
            assertThat(boundAddresses(cluster.node(leader)))
                    .containsExactlyInAnyOrder(
                            loopback(cluster.raftAddress(leader)), loopback(cluster.httpAddress(leader)));
        }

        cluster.node(follower).freeze();
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 40; i++) { // more than the socket buffers hold
            sent.add(i + "x".repeat(500_000));
            cluster.store(leader, sent.get(i));
        }
        cluster.node(follower).thaw();
        cluster.node(leader).kill();
        eventually()
                .until(() -> cluster.node(follower).get("/readyz").status() == 200
                        && !cluster.node(follower).stat("leader").equals(ProcessCluster.id(leader)));
        assertThat(cluster.drain(follower).equals(sent)).isTrue();

        cluster.start(leader, cluster.commandLine(leader) + (stockTcp ? flag : ""));
        cluster.awaitFormed();
        cluster.stop(follower);
        assertThat(cluster.node(follower).out()).noneMatch(line -> line.contains("GMS"));
        if (!stockTcp) {
            for (int node = 0; node < 3; node++) {
                assertThat(cluster.node(node).err())
                        .noneMatch(line -> line.matches(".*(JGRP|jgroups|(WARN|ERROR) node0.: ).*"));
            }
        }
    }

    private static String loopback(String address) {
        return "0100007F:%04X".formatted(port(address));
    }

    /** Returns the addresses of the process's listening TCP sockets and of all its UDP sockets. */
    private static List<String> boundAddresses(NodeProcess node) throws IOException {
        Path process = Path.of("/proc/" + node.pid());
        List<String> open = node.openFiles();
        List<String> bound = new ArrayList<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6")) {
            Path file = process.resolve("net/" + table);
            for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
                String[] columns = line.strip().split(" +", -1);
                if (open.contains("socket:[" + columns[9] + "]")
                        && (table.startsWith("udp") || columns[3].equals("0A"))) {
                    bound.add(columns[1].replace("0000000000000000FFFF0000", ""));
                }
            }
        }
        return bound;
    }

    @ParameterizedTest
    @CsvSource({"direct,jgroups", "jgroups,direct"})
    void joinerOfTheOtherTransportExitsWithTheRemedy(String right, String wrong) throws Exception {
        NodeProcess first = cluster.startWith(0, "-transport=" + right);
        NodeProcess joiner = cluster.startWith(1, "-transport=" + wrong);
        assertThat(joiner.fails()).anyMatch(line -> line.endsWith("start this node with -transport=" + right));

        cluster.startWith(1, "-transport=" + right);
        first.awaitVoters(2);
    }
}
