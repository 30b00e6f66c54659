package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Message;
import io.raftqueue.NodeDirectory;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.http.RawHttp;
import io.raftqueue.server.Main;
import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an export is imported whole. */
class ExportImportTest extends ProxiedNodeFixture {
    private static QueueSettings settings(String queue) {
        return Objects.requireNonNull(node.queueStats(queue)).settings();
    }

    @Test
    void deadLettersDoNotExpire() {
        var dead = node.queue(name + ".dead", PayloadCodec.string());
        // A message with a shorter TTL than this delay would be rejected.
        run("set", dead.name(), "delay=1h");

        CommandRun imported = runWithStdin(List.of(line(name, "dead", "\"payload\":1,\"ttl\":\"0ms\"")), "import");

        assertThat(imported.err()).isEmpty();
        assertThat(Objects.requireNonNull(node.queueStats(dead.name())).delayed())
                .isEqualTo(1);
    }

    @Test
    void expiredMessagesAreReported() {
        assertThat(runWithStdin(List.of(line(name, "ready", "\"payload\":1,\"ttl\":\"0ms\"")), "import")
                        .err())
                .contains("the time to live of 1 messages was over");
    }

    /** The Base64 of the largest message is longer than the strings that Jackson accepts by default. */
    @Test
    @Tag("gate")
    void largestMessageReachesTheNode() {
        String large = line(name, "ready", "\"payloadBase64\":\"" + "AAAA".repeat((16 << 20) / 3) + "\"");

        assertThat(runWithStdin(List.of(large), "import").err()).contains("has 16777215 bytes");
    }

    @Test
    @Tag("gate")
    void settingsTravelOnRequest(@TempDir Path directory) throws IOException, InterruptedException {
        QueueSettings original =
                QueueSettings.DEFAULTS.maxMessages(1).maxDeliveries(7).delay(Duration.ofHours(1));
        try (RaftNode old = standalone(directory)) {
            old.queue(name, PayloadCodec.string()).sendAll(List.of("a", "b"));
            old.configureQueue(name, original).join();
            old.configureQueue(name + "-empty", original).join();
        }
        List<String> lines = export(directory);

        assertThat(runWithStdin(lines, "import", "--to=" + name + "-copy").err())
                .contains("--settings applies them");
        assertThat(settings(name + "-copy")).isEqualTo(QueueSettings.DEFAULTS);
        assertThat(runWithStdin(lines, "import", "--settings").err()).isEmpty();
        assertThat(queue.browse(9)).extracting(Message::payload).containsExactly("a", "b");
        assertThat(settings(name)).isEqualTo(original);
        assertThat(settings(name + "-empty")).isEqualTo(original);
    }

    @Test
    @Tag("gate")
    void longerTimeToLiveReachesImportedMessagesThatHadTheQueues(@TempDir Path directory)
            throws IOException, InterruptedException {
        Path first = directory.resolve("first");
        try (RaftNode old = standalone(first)) {
            var source = old.queue(name, PayloadCodec.string());
            source.configure(settings -> settings.timeToLive(Duration.ofHours(1)));
            source.send("plain");
            source.send("grouped", SendOptions.none().group("g"));
            source.send("own", SendOptions.none().timeToLive(Duration.ofHours(1)));
            source.configure(settings -> settings.timeToLive(Duration.ofHours(2)));
        }
        Path second = directory.resolve("second");
        try (RaftNode target = standalone(second);
                HttpAdapter adapter = Loopback.serve(target)) {
            assertThat(runWithStdin(export(first), "import", "--settings", "--server=" + adapter.address())
                            .err())
                    .isEmpty();

            target.queue(name, PayloadCodec.string()).extendTimeToLive(Duration.ofHours(10));
        }

        List<NodeDirectory.Stored> stored = new ArrayList<>();
        assertThat(NodeDirectory.at(second).messages(name::equals, stored::add)).isEmpty();
        assertThat(stored)
                .extracting(each -> Objects.requireNonNull(each.timeToLive())
                        .plusMinutes(30)
                        .toHours())
                .containsExactly(9L, 9L, 1L);
        assertThat(stored.get(0).status().message().headers()).isEmpty();
    }

    /** With the salt of the new cluster, it would get the ID of that cluster's own first message. */
    @Test
    @Tag("gate")
    void movedDeadLetterKeepsItsSqsMessageId(@TempDir Path directory) throws IOException, InterruptedException {
        String original;
        try (RaftNode old = standalone(directory)) {
            old.configureQueue(name, QueueSettings.DEFAULTS).join();
            var source = old.queue(name + "-source", PayloadCodec.string());
            source.configure(settings -> settings.deadLetterQueue(name));
            source.send("a");
            source.lease().reject("broken");
            original = sqsMessageId(old);
        }

        runWithStdin(export(directory), "import").exitedWith(0);

        assertThat(sqsMessageId(node)).isEqualTo(original);
    }

    private String sqsMessageId(RaftNode server) throws IOException {
        try (HttpAdapter adapter = Loopback.serve(server)) {
            String body = "{\"QueueUrl\":\"" + name + "\",\"WaitTimeSeconds\":20}";
            var received = RawHttp.once(adapter.address(), "POST /", body, "X-Amz-Target: AmazonSQS.ReceiveMessage");
            return received.json().requiredAt("/Messages/0/MessageId").asText();
        }
    }

    /** Runs {@code queue export --settings} in its own process, because it writes to the real stdout. */
    static List<String> export(Path directory) throws IOException, InterruptedException {
        Process export = ChildJvm.of(Main.class, "export", directory.toString(), "--settings")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<String> lines = new String(export.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .toList();
        assertThat(export.waitFor()).isZero();
        return lines;
    }
}
