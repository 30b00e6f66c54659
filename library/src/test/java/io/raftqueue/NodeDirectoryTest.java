package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NodeDirectory.Contents;
import io.raftqueue.NodeDirectory.Stored;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading the data directory of a stopped node. */
class NodeDirectoryTest {
    @TempDir
    Path directory;

    private RaftNode startNode() {
        return RaftNode.builder()
                .id("node07")
                .directory(directory)
                .timeout(Duration.ofMinutes(1))
                .standalone()
                .start();
    }

    private List<Stored> read(List<String> missing) {
        var found = new ArrayList<Stored>();
        missing.addAll(NodeDirectory.at(directory).messages(name -> true, found::add));
        return found;
    }

    private static String text(Stored stored) {
        return new String(stored.status().message().payload(), StandardCharsets.UTF_8).replace("\"", "");
    }

    @Test
    @Tag("gate")
    void readsMessagesInEveryState() throws Exception {
        try (RaftNode node = startNode();
                RaftQueue<String> orders = node.queue("orders", String.class)) {
            orders.send("rejected");
            orders.lease().reject("bad address");
            orders.send("keyed", SendOptions.none().key("A-1").group("c42").header("source", "shop"));
            orders.send("later", SendOptions.none().delay(Duration.ofHours(1)));
            orders.send("taken");
            orders.send("short-lived", SendOptions.none().timeToLive(Duration.ofHours(2)));
            assertThatThrownBy(() -> NodeDirectory.at(directory).contents())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("in use by node node07");
        }
        var missing = new ArrayList<String>();
        List<Stored> found = read(missing);

        assertThat(missing).isEmpty();
        assertThat(found)
                .extracting(NodeDirectoryTest::text)
                .containsExactly("rejected", "keyed", "later", "taken", "short-lived");
        assertThat(found.get(0).status().error()).isEqualTo("bad address");
        assertThat(found.get(0).status().reason()).isEqualTo(MessageStatus.Reason.REJECTED);
        assertThat(found.get(1).status().message().key()).isEqualTo("A-1");
        assertThat(found.get(1).status().message().group()).isEqualTo("c42");
        assertThat(found.get(2).remaining()).isBetween(Duration.ofMinutes(59), Duration.ofHours(1));
        assertThat(found.get(4).timeToLive()).isBetween(Duration.ofMinutes(119), Duration.ofHours(2));
        Contents contents = NodeDirectory.at(directory).contents();
        assertThat(contents.id()).isEqualTo("node07");
        assertThat(contents.messages()).isEqualTo(5);
        assertThat(contents.others()).isEmpty();
        assertThatThrownBy(() -> NodeDirectory.at(directory).recover(ignored -> true))
                .hasMessageContaining("node07 is the only member of its cluster: start it");
    }

    @Test
    @Tag("slow")
    void readsCorruptLogUpToTheCorruption() throws Exception {
        try (RaftNode node = startNode();
                RaftQueue<String> orders = node.queue("orders", String.class)) {
            for (int i = 0; i < 100; i++) {
                orders.send("order " + i + " " + "x".repeat(200));
            }
        }
        corrupt("order 60 ");
        var missing = new ArrayList<String>();
        List<Stored> found = read(missing);

        assertThat(found).hasSize(60);
        assertThat(missing).singleElement().asString().contains("is damaged");
        assertThatThrownBy(() -> NodeDirectory.at(directory).contents()).hasMessageContaining("is damaged");
    }

    /** Corrupts this text in the log. */
    private void corrupt(String text) throws IOException {
        for (Path file : TestFiles.list(directory, ".seg")) {
            int at = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).indexOf(text);
            if (at >= 0) {
                try (var log = new RandomAccessFile(file.toFile(), "rw")) {
                    log.seek(at);
                    log.write('X');
                }
            }
        }
    }

    @Test
    void otherDirectoryIsRejectedWithRemedy() {
        assertThatThrownBy(() -> NodeDirectory.at(directory).contents())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("is no data directory");
        assertThatThrownBy(() -> NodeDirectory.at(directory.resolve("none")).contents())
                .hasMessageContaining("give the data directory of a node");
    }
}
