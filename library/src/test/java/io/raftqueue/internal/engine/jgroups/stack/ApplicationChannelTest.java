package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.SendOptions;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.node.ClusterFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.blocks.ReplicatedStateMachine;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes on channels of the application, mostly on forks of those that it uses too. */
class ApplicationChannelTest {
    /** Longer than a member may be silent. */
    private static final Duration LONG_ENOUGH = Duration.ofSeconds(5);

    @TempDir
    Path directory;

    private ClusterFixture cluster;
    private final List<JChannel> applications = new ArrayList<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final ExecutorService senders = Executors.newCachedThreadPool();

    @BeforeEach
    void choosePorts() {
        cluster = new ClusterFixture(directory, 3).on(null).with((node, builder) -> builder.timeout(Stacks.TIMEOUT));
    }

    @AfterEach
    void close() {
        released.complete(null);
        cluster.close();
        applications.forEach(JChannel::close);
        senders.shutdownNow();
    }

    private JChannel connect(int node, String unicast) throws Exception {
        return channel(node, stackWith("<FORK/>").replace("UNICAST3", unicast)).connect("application");
    }

    private void startAll(String unicast) throws Exception {
        for (int node = 1; node <= 3; node++) {
            var fork = new ForkChannel(connect(node, unicast), "queue", "queue");
            cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(fork));
        }
        cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        cluster.queue(1).send("first");
    }

    @Test
    @Tag("slow")
    void blockedSendsToOneMemberDoNotStopTheOthers() throws Exception {
        startAll("UNICAST3");
        for (JChannel main : applications.subList(0, 2)) {
            Protocol fullWindow = new Protocol() {
                @Override
                public Object down(Message message) {
                    if (applications.get(2).getAddress().equals(message.getDest())) {
                        released.join();
                    }
                    return down_prot.down(message);
                }
            };
            main.getProtocolStack().insertProtocol(fullWindow, ProtocolStack.Position.BELOW, FORK.class);
        }

        await().pollDelay(LONG_ENOUGH).atMost(Stacks.TIMEOUT).until(() -> true);
        cluster.queue(1).send("second");
        assertThat(cluster.queue(2).take()).isEqualTo("first");
        cluster.kill(1); // closing does not wait for the stack either
    }

    /** With UNICAST4, the application also fills the window of each sender. */
    @ParameterizedTest
    @ValueSource(strings = {"UNICAST3", "UNICAST4 capacity=\"64\""})
    @Tag("slow")
    void heartbeatsOvertakeTheApplicationsMessages(String unicast) throws Exception {
        startAll(unicast);
        var stuck = new CountDownLatch(6);
        for (JChannel to : applications) {
            to.setReceiver(new Receiver() {
                @Override
                public void receive(Message message) {
                    stuck.countDown();
                    released.join();
                }
            });
            applications.stream().filter(from -> !from.equals(to)).forEach(from -> flood(from, to));
        }
        stuck.await();

        await().pollDelay(LONG_ENOUGH).atMost(Stacks.TIMEOUT).until(() -> cluster.awaitLeader() > 0);
        cluster.awaitContact();
        released.complete(null);
        assertThat(cluster.queue(2).take()).isEqualTo("first");
    }

    private void flood(JChannel from, JChannel to) {
        var unused = senders.submit(() -> {
            for (int i = 0; i < 200; i++) {
                from.send(to.getAddress(), new byte[1]);
            }
            return null;
        });
    }

    @Test
    void onlyItsOwnForkChannelStopsTheNode() throws Exception {
        JChannel main = connect(1, "UNICAST3");
        ForkChannel earlier = new ForkChannel(main, "services", "earlier").connect("application");
        var own = new ForkChannel(main, "services", "queue");
        cluster.startAt(1, builder -> builder.standalone().jgroupsChannel(own));
        cluster.queue(1).send("one");

        earlier.close();
        new ForkChannel(main, "services", "later").connect("application").disconnect();
        assertThat(cluster.queue(1).take()).isEqualTo("one");

        own.close();
        assertThatThrownBy(() -> cluster.queue(1).send("late")).hasMessageContaining("its JGroups channel was closed");
    }

    @Test
    @Tag("slow")
    void theApplicationsOwnRaftRunsAboveFork() throws Exception {
        List<ReplicatedStateMachine<String, String>> maps = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            JChannel main = channel(node, stackWith("<FORK/>" + stockRaft(node)));
            maps.add(new ReplicatedStateMachine<>(main));
            var fork = new ForkChannel(main.connect("application"), "queue", "queue");
            cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(fork));
        }
        await().atMost(Stacks.TIMEOUT)
                .untilAsserted(() -> assertThat(applications)
                        .extracting(main -> main.getProtocolStack()
                                .<RAFT>findProtocol(RAFT.class)
                                .leader())
                        .doesNotContainNull());

        maps.get(0).put("color", "red");
        cluster.queue(1).send("order");
        assertThat(cluster.queue(2).take()).isEqualTo("order");
        assertThat(maps.get(1).put("color", "green")).isEqualTo("red");
        @SuppressWarnings("unchecked")
        ReplicatedStateMachine<String, Object> queues = cluster.node(3).unwrap(ReplicatedStateMachine.class);
        assertThat(queues.get("orders")).isNotNull();
        assertThat(queues.get("color")).isNull();

        cluster.close();
        assertThat(maps.get(2).put("color", "blue")).isEqualTo("green");
    }

    @Test
    void theApplicationsOwnRaftBelowForkIsRefusedWithTheRemedy() throws Exception {
        JChannel main = channel(1, stackWith(stockRaft(1) + "<FORK/>")).connect("application");
        var fork = new ForkChannel(main, "queue", "queue");

        assertThatThrownBy(
                        () -> cluster.startAt(1, builder -> builder.standalone().jgroupsChannel(fork)))
                .hasMessageContainingAll("of jgroups-raft", "put FORK below them");
    }

    private String stackWith(String protocols) throws IOException {
        return Stacks.withOnTop(Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port)), protocols);
    }

    private JChannel channel(int node, String xml) throws Exception {
        JChannel main = Stacks.channel(xml, cluster.port(node));
        applications.add(main);
        return main;
    }

    private String stockRaft(int node) {
        return "<raft.ELECTION/><raft.RAFT members=\"a1,a2,a3\" raft_id=\"a%d\" log_class=\"%s\" log_dir=\"%s\"/><raft.REDIRECT/>"
                .formatted(node, FileBasedLog.class.getName(), directory);
    }

    /** Loses the first transmission of each such frame, as a network may. */
    private static final class Loss extends Protocol {
        private final Set<Object> lost = ConcurrentHashMap.newKeySet();

        @Override
        public Object down(Message message) {
            if (message.getHeader(Carrier.ID) != null
                    && message.getArray()[message.getOffset()] == Announcement.FRAME) {
                PeerMessage sent = PeerCodec.decode(
                                ByteBuffer.wrap(message.getArray(), message.getOffset() + 1, message.getLength() - 1))
                        .message();
                if ((sent instanceof PeerMessage.Restored || sent instanceof PeerMessage.WallClockTime)
                        && lost.add(message.getArray())) {
                    return null;
                }
            }
            return down_prot.down(message);
        }
    }

    private void startUnforked(boolean lossy, int... nodes) throws Exception {
        for (int node : nodes) {
            JChannel channel =
                    Stacks.channel(Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port)), cluster.port(node));
            if (lossy) {
                channel.getProtocolStack().insertProtocol(new Loss(), ProtocolStack.Position.ABOVE, TCP.class);
            }
            cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(channel));
        }
    }

    /** What a voter tells a candidate counts only if it arrives before the vote. */
    @Test
    @Tag("slow")
    void survivorThatIsElectedRecordsTheRestore() throws Exception {
        startUnforked(false, 1, 2, 3);
        cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        cluster.queue(1).send("first", SendOptions.none().priority(5)); // needs the format level of each member
        assertThat(cluster.queue(2).take()).isEqualTo("first");
        cluster.stop(2);
        cluster.queue(1).send("after the backup");
        cluster.close();
        Path marker = Files.createFile(cluster.directory(2).resolve("restored"));

        startUnforked(true, 1, 2);
        cluster.queue(2).send("after the restore");
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(marker).doesNotExist());
    }
}
