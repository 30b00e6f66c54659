package io.raftqueue.server.client.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.testing.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code queue backup} and {@code queue members}, mostly against one node. */
class OperatorCommandsTest extends ServedNodeFixture {
    @TempDir
    private Path directory;

    @BeforeAll
    static void send() {
        node.queue("orders", PayloadCodec.string()).sendAll(List.of("a", "b", "c"));
    }

    private static CommandRun queue(String... arguments) {
        return CommandRun.against(http.address(), arguments);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void backupReplacesExistingFile() throws IOException {
        Path file = directory.resolve("shop.backup");
        Files.writeString(file, "an older one");

        assertThat(queue("backup", file.toString()).exitedWith(0).out()).contains("\"messages\":3", "shop.backup");
        assertThat(TestFiles.names(directory)).containsExactly("shop.backup");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        try (InputStream written = Files.newInputStream(file)) {
            assertThat(BackupReader.check(written).bodies()).isEqualTo(3);
        }
    }

    /** The log keeps the bodies of acknowledged messages that lie between others, and stores error texts like bodies. */
    @Test
    void backupAndRestoreCountOnlyTheMessagesOfTheQueues() throws Exception {
        Path file = directory.resolve("shop.backup");
        try (RaftNode shop = RaftNode.temporary();
                HttpAdapter served =
                        HttpAdapter.builder(shop).address("localhost:0").start()) {
            RaftQueue<String> jobs = shop.queue("jobs", PayloadCodec.string());
            jobs.changeSettings(Map.of("lease", "1h"));
            jobs.sendAll(List.of("dead", "acked", "acked", "leased", "ready"));
            jobs.send("delayed", SendOptions.none().delay(Duration.ofHours(1)));
            jobs.lease().reject("invalid");
            jobs.lease().ack();
            jobs.lease().ack();
            assertThat(jobs.lease().payload()).isEqualTo("leased");
            shop.queue("news", PayloadCodec.string()).addSubscription(Subscription.of("mails"));
            shop.queue("news", PayloadCodec.string()).addSubscription(Subscription.of("audit"));
            shop.queue("news", PayloadCodec.string()).send("for both subscribers");

            assertThat(CommandRun.against(served.address(), "backup", file.toString())
                            .exitedWith(0)
                            .out())
                    .contains("\"messages\":6,");
        }

        assertThat(CommandRun.queue(
                                Map.of(),
                                "restore",
                                file.toString(),
                                directory.resolve("restored").toString())
                        .exitedWith(0)
                        .out())
                .contains("restored has 6 messages, as they were at ");
    }

    @Test
    void directoryBackupIsTimestampedAndKeepsNewest() throws IOException {
        for (String old : List.of("20200101T000000Z", "20200102T000000Z", "20200103T000000Z")) {
            Files.createFile(directory.resolve("raftqueue-" + old + ".backup"));
        }
        Files.createFile(directory.resolve("other.backup"));

        queue("backup", directory.toString(), "--keep=2").exitedWith(0);

        assertThat(TestFiles.names(directory)).hasSize(3).contains("other.backup", "raftqueue-20200103T000000Z.backup");
        queue("backup", directory.resolve("x").toString(), "--keep=2").exitedWith(2);
    }

    /**
     * For example, a nightly job that ran out of memory or time. Its partial files would fill the disk within months.
     */
    @Test
    void abandonedPartialFilesAreDeleted() throws Exception {
        Files.createFile(directory.resolve("raftqueue-20200101T000000Z.backup.part"));
        Path running = directory.resolve("raftqueue-20200102T000000Z.backup");
        try (BackupFile other = BackupFile.create(running)) {
            queue("backup", directory.toString()).exitedWith(0);

            assertThat(TestFiles.names(directory)).hasSize(2).contains(running.getFileName() + ".part");
            var complete = new ByteArrayOutputStream();
            node.backup(complete);
            other.write(new ByteArrayInputStream(complete.toByteArray()));
        }
    }

    @Test
    void newBackupIsKeptDespiteFutureTimestamps() throws IOException {
        Files.createFile(directory.resolve("raftqueue-20990101T000000Z.backup"));

        queue("backup", directory.toString(), "--keep=1").exitedWith(0);

        assertThat(TestFiles.names(directory))
                .singleElement()
                .asString()
                .startsWith("raftqueue-20")
                .doesNotContain("2099");
    }

    /** As when a node dies, or the connection to it breaks. */
    @Test
    void incompleteBackupIsNeverPublished() throws Exception {
        var complete = new ByteArrayOutputStream();
        node.backup(complete);
        byte[] truncated = Arrays.copyOf(complete.toByteArray(), complete.size() - 1);
        Path file = directory.resolve("shop.backup");
        Files.writeString(file, "an older one");
        try (var server =
                StubServer.closingAfter((connection, request) -> StubServer.lastResponse(200, truncated, 1))) {
            String address = server.address();
            assertThat(queue("backup", file.toString(), "--server=" + address)
                            .exitedWith(1)
                            .err())
                    .contains("cut off", "run this again");
            assertThat(file).hasContent("an older one");
            server.rule = (connection, request) -> StubServer.lastResponse(200, truncated, 0);
            assertThat(queue("backup", file.toString(), "--server=" + address)
                            .exitedWith(1)
                            .err())
                    .contains("not a complete backup (it is truncated, at byte");
        }
        assertThat(TestFiles.names(directory)).containsExactly("shop.backup");
        assertThat(file).hasContent("an older one");
    }

    @Test
    void missingDirectoryIsReported() {
        assertThat(queue("backup", directory.resolve("none/shop.backup").toString())
                        .exitedWith(1)
                        .err())
                .contains("there is no directory for")
                .hasLineCount(1);
    }

    @Test
    void membersAreListedAndChanged() {
        String id = node.id();
        assertThat(queue("members").out()).contains("\"id\":\"" + id + "\"", "\"role\":\"Leader\"");
        assertThat(queue("members", "--json=false").lines().get(0)).matches("ID +ROLE +RAFT +HTTP +LAG +LAST CONTACT");
        assertThat(queue("members", "lead", id).out()).isEqualTo(id + " leads\n");
        queue("members", "lead", "node09").exitedWith(3);
        assertThat(queue("members", "remove", "node09").err()).contains("no member is called node09");
        assertThat(queue("members", "remove", id).exitedWith(1).err())
                .contains("is the only voter")
                .hasLineCount(1);
        assertThat(queue("members", "add", "node02", "nowhere").err()).contains("HOST:PORT=nowhere is malformed");
    }

    @Test
    @Tag("slow")
    void aLeaderThatAdvertisesNoHttpAddressIsNamedWithTheRemedy() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(3)) {
            int follower = cluster.leader() % 3 + 1;
            try (HttpAdapter served = Loopback.serve(cluster.node(follower))) {
                CommandRun lead = CommandRun.queue(
                        Map.of("HOME", directory.toString()),
                        "members",
                        "lead",
                        cluster.node(follower).id(),
                        "--server=" + served.address());

                assertThat(lead.err()).contains("advertises no HTTP address", "httpAddress(");
            }
        }
    }
}
