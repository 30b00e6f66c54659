package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Transport;
import io.raftqueue.internal.node.ClusterFixture;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.raft.RaftHandle;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;

/** The protocols of jgroups-raft do the work of every node, and their MBeans show it. */
class ProtocolBeansTest {
    private final MBeanServer beans = ManagementFactory.getPlatformMBeanServer();

    private static ObjectName protocol(int node, String name) throws JMException {
        return new ObjectName("io.raftqueue:type=Protocol,node=" + ClusterFixture.id(node) + ",protocol=" + name);
    }

    private long counter(ObjectName bean, String name) throws JMException {
        return ((Number) beans.getAttribute(bean, name)).longValue();
    }

    @ParameterizedTest
    @NullSource
    @EnumSource(names = "JGROUPS")
    void countVotesAppendsAndCommits(@Nullable Transport transport, @TempDir Path directory) throws Exception {
        try (var cluster = new ClusterFixture(directory, 3).on(transport).startAll()) {
            int leader = cluster.awaitLeader();
            long before = cluster.node(leader).status().commitIndex();
            for (int i = 0; i < 5; i++) {
                cluster.queue(leader).send("order " + i);
            }

            assertThat(counter(protocol(leader, "ELECTION"), "num_voting_rounds"))
                    .isPositive();
            for (int node = 1; node <= 3; node++) {
                ObjectName raft = protocol(node, "RAFT");
                await().until(() -> counter(raft, "commit_index") >= before + 5);
                assertThat(counter(raft, "num_successful_append_requests")).isGreaterThanOrEqualTo(5);
                assertThat(Path.of((String) beans.getAttribute(raft, "log_dir")))
                        .isDirectory()
                        .hasParent(directory);
                for (MBeanAttributeInfo attribute : beans.getMBeanInfo(raft).getAttributes()) {
                    beans.getAttribute(raft, attribute.getName());
                }
                RaftHandle handle = cluster.node(node).unwrap(RaftHandle.class);
                assertThat(handle.raft().<Protocol>getDownProtocol()).isInstanceOf(ELECTION.class);
                assertThat(beans.getAttribute(
                                new ObjectName("io.raftqueue:type=Node,node=" + ClusterFixture.id(node)), "Transport"))
                        .isEqualTo(transport == null ? "direct" : "jgroups");
            }
        }
    }
}
