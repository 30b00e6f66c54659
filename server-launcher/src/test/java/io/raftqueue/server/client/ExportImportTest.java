package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Message;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.server.Main;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an export is imported whole. */
class ExportImportTest extends ProxiedNodeFixture {
    private String line(String state, String fields) {
        return "{\"queue\":\"" + name + "\",\"state\":\"" + state + "\",\"id\":\"1\"," + fields + "}";
    }

    private static QueueSettings settings(String queue) {
        return Objects.requireNonNull(node.queueStats(queue)).settings();
    }

    @Test
    void deadLettersDoNotExpire() {
        var dead = node.queue(name + ".dead", PayloadCodec.string());
        // A message with a shorter TTL than this delay would be rejected.
        run("set", dead.name(), "delay=1h");

        CommandRun imported = runWithStdin(List.of(line("dead", "\"payload\":1,\"ttl\":\"0ms\"")), "import");

        assertThat(imported.err()).isEmpty();
        assertThat(Objects.requireNonNull(node.queueStats(dead.name())).delayed())
                .isEqualTo(1);
    }

    @Test
    void expiredMessagesAreReported() {
        assertThat(runWithStdin(List.of(line("ready", "\"payload\":1,\"ttl\":\"0ms\"")), "import")
                        .err())
                .contains("the time to live of 1 messages was over");
    }

    /** The Base64 of the largest message is longer than the strings that Jackson accepts by default. */
    @Test
    void largestMessageReachesTheNode() {
        String large = line("ready", "\"payloadBase64\":\"" + "AAAA".repeat((16 << 20) / 3) + "\"");

        assertThat(runWithStdin(List.of(large), "import").err()).contains("has 16777215 bytes");
    }

    @Test
    void settingsTravelOnRequest(@TempDir Path directory) throws IOException, InterruptedException {
        QueueSettings original =
                QueueSettings.DEFAULTS.maxMessages(1).maxDeliveries(7).delay(Duration.ofHours(1));
        try (RaftNode old = RaftNode.builder().directory(directory).standalone().start()) {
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

    /** Runs {@code queue export --settings} in its own process, because it writes to the real stdout. */
    static List<String> export(Path directory) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("java.class.path");
        Process export = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath,
                        Main.class.getName(),
                        "export",
                        directory.toString(),
                        "--settings")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<String> lines = new String(export.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .toList();
        assertThat(export.waitFor()).isZero();
        return lines;
    }
}
