package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.SendOptions;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.crypto.spec.SecretKeySpec;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The jgroups-raft engine on an application's XML, channel or fork channel. */
class OwnStackTest {
    private static final String PASSWORD = "made-up-password";

    @TempDir
    Path directory;

    private ClusterFixture cluster;
    private String tcp;
    private final List<JChannel> channels = new ArrayList<>();

    @BeforeEach
    void choosePorts() throws IOException {
        cluster = new ClusterFixture(directory, 3)
                .on(null)
                .with((node, builder) -> builder.maxMessageBytes(16 << 20).timeout(Stacks.TIMEOUT));
        tcp = Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port));
    }

    @AfterEach
    void close() {
        cluster.close();
        channels.forEach(JChannel::close);
    }

    private String file(String xml) throws IOException {
        return Files.writeString(directory.resolve("stack.xml"), xml).toString();
    }

    private JChannel channel(String xml, int node) throws Exception {
        JChannel channel = Stacks.channel(xml, cluster.port(node));
        channels.add(channel);
        return channel;
    }

    private RaftNode start(int node, JChannel channel) {
        return cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(channel));
    }

    private String encryption() throws Exception {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        keys.setKeyEntry("queue", new SecretKeySpec(new byte[16], "AES"), PASSWORD.toCharArray(), null);
        Path file = directory.resolve("keys.p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            keys.store(out, PASSWORD.toCharArray());
        }
        return "<SYM_ENCRYPT sym_algorithm=\"AES/CBC/PKCS5Padding\" sym_iv_length=\"16\" keystore_type=\"PKCS12\" alias=\"queue\" keystore_name=\""
                + file + "\" store_password=\"" + PASSWORD + "\"/>";
    }

    @Test
    @Tag("slow")
    void damagedMemberRejoinsWithItsSecondChannel() throws Exception {
        for (int node = 1; node <= 3; node++) {
            start(node, channel(tcp, node));
        }
        cluster.awaitLeader();
        cluster.queue(2).send("kept");
        cluster.stop(2);
        Files.delete(cluster.directory(2).resolve("raft-state"));

        assertThatThrownBy(() -> start(2, channel(tcp, 2))).hasMessageContaining("start it again with a new one");
        start(2, channel(tcp, 2)).awaitReady(Stacks.TIMEOUT);

        assertThat(cluster.queue(2).poll()).isEqualTo("kept");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void encryptionCoversReplicationAndSurvivesFailover(boolean stockTcp) throws Exception {
        String tap = "<" + Wiretap.class.getName() + "/>";
        String xml = file((stockTcp ? tcp : Stacks.shipped())
                .replace("<pbcast.NAKACK2", tap + encryption() + tap + "<pbcast.NAKACK2"));
        cluster.with((node, builder) -> builder.jgroupsStack(xml)).startAll();
        int leader = cluster.awaitLeader();
        String large = Wiretap.TEXT.repeat((16 << 20) / Wiretap.TEXT.length());
        cluster.queue(leader).send(large);

        List<Wiretap> fromTop =
                Stacks.channelOf(cluster.node(leader)).getProtocolStack().findProtocols("Wiretap").stream()
                        .map(Wiretap.class::cast)
                        .toList();
        assertThat(fromTop.get(0).readable).hasPositiveValue();
        assertThat(fromTop.get(0).threads)
                .as("the sender, or a retransmission")
                .allMatch(name -> name.matches("raftqueue-(to|jgroups)-.*"));
        assertThat(fromTop.get(1).readable).hasValue(0);
        assertThat(fromTop.get(1).bytes).hasValueGreaterThan(large.length());
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        var bean = new ObjectName("io.raftqueue:type=Protocol,node=node01,protocol=SYM_ENCRYPT");
        for (MBeanAttributeInfo attribute : beans.getMBeanInfo(bean).getAttributes()) {
            assertThat(String.valueOf(beans.getAttribute(bean, attribute.getName())))
                    .doesNotContain(PASSWORD);
        }

        cluster.kill(leader);
        cluster.queue(cluster.follower()).send("after");
        cluster.start(leader);
        assertThat(large.equals(cluster.queue(leader).take())).isTrue();
        assertThat(cluster.queue(leader).take()).isEqualTo("after");
    }

    @Test
    @Tag("slow")
    void nodesJoinOverGivenChannelsAndCloseThem() throws Exception {
        JChannel first = channel(tcp, 1);
        JChannel second = channel(tcp, 2);
        cluster.startAt(1, builder -> builder.jgroupsChannel(first).bootstrap());
        ClusterFixture.awaitVoters(
                cluster.startAt(2, builder -> builder.jgroupsChannel(second).join(cluster.raftAddress(1))), 2);
        cluster.queue(2).send("one", SendOptions.none().priority(5)); // needs the format level of each member

        assertThat(cluster.queue(1).take()).isEqualTo("one");
        assertThat(Stacks.channelOf(cluster.node(2))).isSameAs(second);
        cluster.stop(2);
        assertThat(second.isClosed()).isTrue();
        assertThatThrownBy(() -> cluster.start(2)).hasMessageContaining("last ran on your own JGroups stack");
        assertThatThrownBy(() -> NodeDirectory.at(cluster.directory(2)).recover(contents -> true))
                .hasMessageContaining("recover cannot look for the other members");
    }

    @Test
    @Tag("gate")
    void forksShareTheApplicationsChannels() throws Exception {
        var received = new LinkedBlockingQueue<String>();
        for (int node = 1; node <= 3; node++) {
            JChannel main = channel(Stacks.withOnTop(tcp, "<FORK/>"), node).connect("application");
            start(node, new ForkChannel(main, "queue", "queue"));
        }
        cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        cluster.queue(cluster.follower()).send("one");
        int leader = cluster.awaitLeader();
        JChannel main = channels.get(leader - 1).setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                received.add(new String(message.getArray(), message.getOffset(), message.getLength(), UTF_8));
            }
        });

        cluster.kill(leader);
        cluster.queue(cluster.follower()).send("two");
        channels.get(cluster.follower() - 1).send(main.getAddress(), "own message".getBytes(UTF_8));
        assertThat(received.take()).isEqualTo("own message");

        start(leader, new ForkChannel(main, "queue", "queue"));
        assertThat(cluster.queue(leader).take()).isEqualTo("one");
        assertThat(cluster.queue(leader).take()).isEqualTo("two");
        main.close();
        assertThatThrownBy(() -> cluster.queue(leader).send("late"))
                .hasMessageContaining("its JGroups channel was closed");
    }

    private void assertRefused(UnaryOperator<RaftNodeBuilder> stack, String reason) {
        assertThatThrownBy(() -> stack.apply(RaftNode.builder()
                                .directory(cluster.directory(1))
                                .raftAddress(cluster.raftAddress(1))
                                .standalone())
                        .start()
                        .close())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(reason);
        assertThat(cluster.directory(1)).doesNotExist();
    }

    /** Only checks, so that a stack is never started even if its rule is broken. */
    private void assertXmlRefused(String xml, boolean tls, String reason) throws IOException {
        var stack = new StackXml(file(xml));
        assertThatThrownBy(() -> stack.check(tls))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void unusableXmlIsRefused() throws Exception {
        for (String stock : List.of("RAFT", "ELECTION", "ELECTION2", "REDIRECT", "CLIENT", "NO_DUPES")) {
            assertXmlRefused(
                    Stacks.withOnTop(tcp, "<raft." + stock + "/>"), false, "contains " + stock + " of jgroups-raft");
        }
        assertXmlRefused(Stacks.withOnTop(tcp, "<FRAG9/>"), false, "unknown protocol FRAG9");
        assertXmlRefused("transport: tcp", false, "give an XML file");
        assertXmlRefused("<config><TCP/></config>", false, "add pbcast.GMS");
        assertXmlRefused("<config><pbcast.GMS/></config>", false, "put a transport");
        assertXmlRefused("<config><UDP/><pbcast.GMS/></config>", false, "add FRAG2");
        assertXmlRefused(Stacks.withOnTop(Stacks.shipped(), "<FRAG2/>"), false, "does not work on RaftPortTransport");
        assertXmlRefused(Stacks.withOnTop(Stacks.shipped(), "<FD_SOCK2/>"), true, "opens a port");
        assertXmlRefused(
                Stacks.shipped().replace("RaftPortTransport ", "RaftPortTransport diag.enabled=\"true\" "),
                true,
                "remove diag.enabled");
    }

    @Test
    void failedStartNamesTheRemedyAndCanBeRepeated() throws Exception {
        String xml = file(tcp.replace("frag_size", "frag_sise"));
        cluster.with((node, builder) -> builder.jgroupsStack(xml));
        assertThatThrownBy(() -> cluster.startAt(1, RaftNodeBuilder::standalone))
                .hasMessageContainingAll(xml, "frag_sise", "correct its settings");
        file(tcp);
        try (var taken = new ServerSocket(cluster.port(1), 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> cluster.startAt(1, RaftNodeBuilder::standalone))
                    .hasMessageContainingAll(String.valueOf(taken.getLocalPort()), "stop what uses it");
        }
        cluster.startAt(1, RaftNodeBuilder::standalone);
        cluster.queue(1).send("one");
        assertThat(cluster.queue(1).poll()).isEqualTo("one");
    }

    @Test
    void mistakesAreRefusedBeforeTheDirectoryIsCreated() throws Exception {
        String xml = file(tcp);
        Tls tls = Tls.pem(new TestAuthority("shop").member("node01").writeTo(directory.resolve("node01.pem")));
        assertRefused(builder -> builder.jgroupsStack("missing.xml"), "no such file or resource");
        assertRefused(builder -> builder.jgroupsStack(xml).transport(Transport.DIRECT), "uses no JGroups stack");
        assertRefused(builder -> builder.jgroupsStack(xml).tls(tls), "cannot protect");

        JChannel main = channel(Stacks.withOnTop(tcp, "<FORK/>"), 1);
        var fork = new ForkChannel(main, "queue", "queue");
        assertRefused(builder -> builder.jgroupsChannel(main).tls(tls), "cannot protect");
        assertRefused(builder -> builder.jgroupsChannel(fork), "connect it first");
        main.connect("application");
        assertRefused(builder -> builder.jgroupsChannel(main), "already connected");
        start(2, fork);
        var sameStack = new ForkChannel(main, "queue", "other");
        assertRefused(builder -> builder.jgroupsChannel(sameStack), "already belongs to a node");
        main.close();
        assertRefused(builder -> builder.jgroupsChannel(main), "is closed");
    }
}
