package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.SendOptions;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a voter tells a candidate counts only if it arrives before the vote. */
@Tag("slow")
class LostFramesTest {
    @TempDir
    Path directory;

    @AutoClose
    private ClusterFixture cluster;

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

    @BeforeEach
    void startAndFill() throws Exception {
        cluster = new ClusterFixture(directory, 3).on(null).with((node, builder) -> builder.timeout(Stacks.TIMEOUT));
        start(false, 1, 2, 3);
        cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        cluster.queue(1).send("first", SendOptions.none().priority(5)); // needs the format level of each member
        assertThat(cluster.queue(2).take()).isEqualTo("first");
    }

    private void start(boolean lossy, int... nodes) throws Exception {
        for (int node : nodes) {
            JChannel channel =
                    Stacks.channel(Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port)), cluster.port(node));
            if (lossy) {
                channel.getProtocolStack().insertProtocol(new Loss(), ProtocolStack.Position.ABOVE, TCP.class);
            }
            cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(channel));
        }
    }

    @Test
    void survivorThatIsElectedRecordsTheRestore() throws Exception {
        cluster.stop(2);
        cluster.queue(1).send("after the backup");
        cluster.close();
        Path marker = Files.createFile(cluster.directory(2).resolve("restored"));

        start(true, 1, 2);
        cluster.queue(2).send("after the restore");
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(marker).doesNotExist());
    }
}
