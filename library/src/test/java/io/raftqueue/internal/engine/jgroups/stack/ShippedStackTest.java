package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.Attribute;
import javax.management.AttributeNotFoundException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.ReflectionException;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShippedStackTest {
    @TempDir
    Path directory;

    private ClusterFixture cluster(int nodes) {
        return new ClusterFixture(directory, nodes).on(Transport.JGROUPS);
    }

    @Test
    void replicationCrossesTheStackAndShowsInReadOnlyBeans() throws Exception {
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        var protocols = new ObjectName("io.raftqueue:type=Protocol,*");
        try (var cluster = cluster(3).startAll()) {
            var taps = new ArrayList<Wiretap>();
            for (RaftNode node : cluster.nodes()) {
                var tap = new Wiretap();
                TP transport = Stacks.channelOf(node).getProtocolStack().getTransport();
                tap.setDownProtocol(transport);
                transport.getUpProtocol().setDownProtocol(tap);
                taps.add(tap);
            }
            cluster.queue(cluster.awaitLeader()).send(Wiretap.TEXT);

            assertThat(taps).anyMatch(tap -> tap.readable.get() > 0);
            assertThat(beans.getAttribute(new ObjectName("io.raftqueue:type=Node,node=node01"), "Engine"))
                    .isEqualTo("jgroups-raft");
            String leader = ClusterFixture.id(cluster.awaitLeader());
            var raft = new ObjectName("io.raftqueue:type=Protocol,node=" + leader + ",protocol=RAFT");
            assertThat(beans.getAttribute(raft, "role")).isEqualTo("Leader");
            assertThat(beans.getAttribute(raft, "leader")).isEqualTo(leader);
            var carrier = new ObjectName("io.raftqueue:type=Protocol,node=node01,protocol=DirectCarrier");
            assertThat((Long) beans.getAttribute(carrier, "sentMessages")).isPositive();
            try (var log = new LoggedLines("org.jgroups.jmx")) {
                for (ObjectName name : beans.queryNames(protocols, null)) {
                    for (MBeanAttributeInfo attribute : beans.getMBeanInfo(name).getAttributes()) {
                        Object value = beans.getAttribute(name, attribute.getName());
                        assertThat(value == null
                                        || value.getClass().getPackageName().equals("java.lang"))
                                .as("%s of %s", attribute, name)
                                .isTrue();
                    }
                }
                assertThat(log.drain()).isEmpty();
            }
            assertThatThrownBy(() -> beans.setAttribute(carrier, new Attribute("stats", false)))
                    .isInstanceOf(AttributeNotFoundException.class);
            assertThatThrownBy(() -> beans.invoke(carrier, "resetStatistics", null, null))
                    .isInstanceOf(ReflectionException.class);
            var pooled = new CompletableFuture<Thread>();
            Stacks.channelOf(cluster.node(1))
                    .getProtocolStack()
                    .getTransport()
                    .getTimer()
                    .execute(() -> pooled.complete(Thread.currentThread()));
            assertThat(pooled.get().isDaemon()).isTrue();
        }
        assertThat(beans.queryNames(protocols, null)).isEmpty();
    }

    @Test
    @Tag("slow")
    void viewsFollowTheMembersThroughProxies() {
        try (var cluster = cluster(3)
                .withBandwidth(1L << 30)
                .with((node, builder) -> builder.maxMessageBytes(16 << 20).timeout(Stacks.TIMEOUT))
                .startAll()) {
            awaitViews(cluster);
            String largest = "x".repeat(16 << 20);
            cluster.queue(cluster.follower()).send(largest);

            int leader = cluster.awaitLeader();
            cluster.kill(leader);
            awaitViews(cluster);
            cluster.start(leader);
            awaitViews(cluster);
            assertThat(largest.equals(cluster.queue(leader).poll())).isTrue();
        }
    }

    private static void awaitViews(ClusterFixture cluster) {
        List<JChannel> channels =
                cluster.nodes().stream().map(Stacks::channelOf).toList();
        await().atMost(Stacks.TIMEOUT)
                .untilAsserted(() -> assertThat(channels)
                        .allSatisfy(channel -> assertThat(channel.getView().getMembers())
                                .hasSameElementsAs(channels.stream()
                                        .map(JChannel::getAddress)
                                        .toList())));
    }

    @Test
    void closingTheChannelFailsTheNode() {
        try (var cluster = cluster(1)) {
            RaftNode node = cluster.startAt(1, RaftNodeBuilder::standalone);
            Stacks.channelOf(node).close();
            assertThatThrownBy(() -> cluster.queue(1).send("late"))
                    .hasMessageContaining("its JGroups channel was closed");
        }
    }

    private static final class Canary implements Serializable {
        private static final long serialVersionUID = 1L;
        static final AtomicBoolean READ = new AtomicBoolean();

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            READ.set(true);
        }
    }

    /** STABLE asks each of its messages for an object, which deserializes an array that has the flag. */
    @Test
    void javaObjectsAreNotDeserialized() throws Exception {
        Address sender = Util.createRandomAddress();
        var hello = new PeerMessage.Envelope(
                null,
                UUID.randomUUID(),
                "node02",
                "localhost:" + FreePorts.one(),
                null,
                new PeerMessage.Presence(false));
        Message carried = new BytesMessage(null, PeerCodec.encode(hello))
                .setSrc(sender)
                .putHeader(Carrier.ID, new CarrierHeader());
        Message gossip = new BytesMessage(null, Util.objectToByteBuffer(new Canary()))
                .setSrc(sender)
                .putHeader(
                        ClassConfigurator.getProtocolId(STABLE.class),
                        new STABLE.StableHeader(STABLE.StableHeader.STABLE_GOSSIP, new ViewId(sender, 1)));
        byte[] flagged = MessageFrames.encode(gossip, null, false).join();
        ByteBuffer.wrap(flagged).putShort(3, Message.Flag.SERIALIZED.value());

        try (var cluster = cluster(1);
                var log = new LoggedLines(PeerPort.class)) {
            cluster.startAt(1, RaftNodeBuilder::awaitJoin); // it knows no members yet, so it listens to every node
            try (var socket = new Socket("localhost", cluster.port(1))) {
                ByteBuffer out = ByteBuffer.allocate(4096).put(Frames.greeting(Transport.JGROUPS, 7));
                for (ByteParts frame : List.of(MessageFrames.encode(carried, null, true), ByteParts.of(flagged))) {
                    Frames.writeHeader(out, frame);
                    out.put(frame.join());
                }
                socket.getOutputStream().write(out.array(), 0, out.position());
                await().atMost(Stacks.TIMEOUT)
                        .until(() -> Canary.READ.get() || log.drain().toString().contains("it holds a Java object"));
            }
        }
        assertThat(Canary.READ).isFalse();
    }
}
