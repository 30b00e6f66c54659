package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a node that no list names finds its cluster. It is node02, at app2:3001. */
@Tag("deterministic")
class UnlistedDiscoveryTest {
    private final IsolatedCore node = new IsolatedCore();

    private ReplicaCore start(Begin begin) {
        node.voters = 3;
        return node.start(begin);
    }

    private List<String> recipients(Class<? extends PeerMessage> type) {
        return IntStream.range(0, node.sentMessages.size())
                .filter(i -> type.isInstance(node.sentMessages.get(i)))
                .mapToObj(node.addresses::get)
                .toList();
    }

    private void respond(ReplicaCore core, int number, String probed, UUID cluster, String leader) {
        String id = "node0" + number;
        String address = "app" + number + ":3001";
        core.receive(new PeerMessage.Envelope(
                cluster,
                new UUID(0, number),
                id,
                address,
                IsolatedCore.SELF,
                new HelloResponse(id, address, "", cluster, false, leader, leader.isEmpty() ? "" : address, probed)));
        node.endOfBatch(core);
    }

    /** Its name sorts first, which would make a listed node bootstrap the cluster. */
    @Test
    void anUnlistedNodeNeverBootstrapsAndJoinsThroughTheList() {
        ReplicaCore core =
                start(new Begin.Members(List.of("node03=app3:3001", "node04=app4:3001", "node05=app5:3001")));
        for (int second = 0; second < 5; second++) {
            IntStream.rangeClosed(3, 5).forEach(n -> respond(core, n, "app" + n + ":3001", null, ""));
            node.advance(core, 1_000);
        }
        assertThat(node.status(core).clusterId()).isNull();
        assertThat(node.status(core).notReady().get(0)).contains("waiting for node03 at app3:3001 to bootstrap it");

        respond(core, 4, "app4:3001", IsolatedCore.CLUSTER, "node04");
        assertThat(recipients(Admin.class)).containsExactly("app4:3001");

        node.advance(core, 6_000);
        respond(core, 4, "app4:3001", IsolatedCore.CLUSTER, "");
        assertThat(node.status(core).notReady().get(0)).contains("has no leader: start its members");
    }

    @Test
    void eachAttemptTriesAllCurrentAddressesAndAsksOneThatHasALeader() {
        node.resolved = List.of("127.0.0.2:3001", "127.0.0.3:3001");
        ReplicaCore core = start(new Begin.Join("app:3001"));
        node.advance(core, 20);
        respond(core, 3, "127.0.0.3:3001", null, "");
        assertThat(recipients(Hello.class)).containsExactlyElementsOf(node.resolved);
        assertThat(recipients(Admin.class)).isEmpty();
        assertThat(node.status(core).notReady())
                .containsExactly("in no cluster yet: waiting for a member at app:3001 to add this node; tried"
                        + " 127.0.0.2:3001, 127.0.0.3:3001; if the cluster is new, start one separate instance that"
                        + " bootstraps it");

        node.resolved = List.of("127.0.0.2:3001", "127.0.0.4:3001", "127.0.0.5:3001");
        node.advance(core, 1_000);
        assertThat(recipients(Hello.class)).endsWith("127.0.0.2:3001", "127.0.0.4:3001", "127.0.0.5:3001");
        respond(core, 4, "127.0.0.4:3001", IsolatedCore.CLUSTER, "node04");
        respond(core, 5, "127.0.0.5:3001", IsolatedCore.CLUSTER, "node04");
        assertThat(recipients(Admin.class)).containsExactly("app4:3001");
    }

    @Test
    void withoutTheOptionANodeAsksOnlyTheGivenAddress() {
        node.resolved = List.of("127.0.0.2:3001", "127.0.0.3:3001");
        node.advance(node.start(new Begin.Join("app:3001")), 20);
        assertThat(node.addresses).containsExactly("app:3001");
    }
}
