package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Message;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.http.MessageLines;
import io.raftqueue.http.ServedNodeFixture;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that exported messages are imported into a running cluster without duplicates. */
class ImportCommandTest extends ServedNodeFixture {
    @TempDir
    Path directory;

    private static CommandRun imported(String lines, String... options) {
        String[] arguments =
                Stream.concat(Stream.of("import"), Stream.of(options)).toArray(String[]::new);
        return CommandRun.withStdin(
                new ByteArrayInputStream(lines.getBytes(StandardCharsets.UTF_8)), http.address(), arguments);
    }

    private static long size(String queue) {
        return node.queue(queue, JsonNode.class).browse(Integer.MAX_VALUE).size();
    }

    /** Returns the lines of an export, without starting a process for it. */
    static String exported(Path directory) {
        var out = new ByteArrayOutputStream();
        var lines = new MessageLines(out);
        assertThat(NodeDirectory.at(directory).messages(name -> true, message -> {
                    try {
                        lines.write(message);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }))
                .isEmpty();
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void importOfExportIsIdempotent() throws Exception {
        try (RaftNode old = RaftNode.builder().directory(directory).standalone().start();
                RaftQueue<String> orders = old.queue("orders", String.class)) {
            orders.send("bad");
            orders.lease().reject("no address");
            orders.send("keyed", SendOptions.none().key("A-1").header("source", "shop"));
            orders.send("in a group", SendOptions.none().group("c42"));
            orders.send("later", SendOptions.none().delay(Duration.ofHours(1)).timeToLive(Duration.ofHours(2)));
            for (int i = 0; i < 1_500; i++) {
                orders.sendAsync("order " + i);
            }
            orders.send("last");
        }
        CommandRun first = imported(exported(directory));
        assertThat(first.err()).isEmpty();
        assertThat(first.out()).contains("\"stored\":1505,\"known\":0,\"dead\":1,\"refused\":0");
        assertThat(imported(exported(directory)).out()).contains("\"refused\":0");

        RaftQueue<String> orders = node.queue("orders", String.class);
        assertThat(orders.browse(5_000)).hasSize(1_503).last().isNotNull();
        assertThat(orders.browse(5_000).get(0).key()).isEqualTo("A-1");
        assertThat(orders.browse(5_000).get(1).group()).isEqualTo("c42");
        assertThat(orders.browse(5_000).get(1_502).payload()).isEqualTo("last");
        assertThat(node.queue("orders.dead", String.class).browse(5))
                .singleElement()
                .satisfies(dead -> assertThat(dead.payload()).isEqualTo("bad"));
    }

    @Test
    void plainLinesAreStoredOnceAndInvalidJsonIsReported() {
        String lines = IntStream.range(0, 2_500)
                .mapToObj(i -> "{\"n\":" + i + ", \"x\": 1.50 }\n")
                .collect(Collectors.joining());
        assertThat(imported(lines, "--to=plain").out()).contains("\"stored\":2500,\"known\":0");
        assertThat(imported(lines, "--to=plain").out()).contains("\"stored\":0,\"known\":2500");
        assertThat(size("plain")).isEqualTo(2_500);
        assertThat(imported(lines, "--to=plain", "--again").out()).contains("\"stored\":2500,\"known\":0");

        CommandRun broken =
                imported("{\"n\":1}\nhello\n\n[1,\n42\n", "--to=broken").exitedWith(1);
        assertThat(broken.out()).contains("\"stored\":2,", "\"refused\":2");
        assertThat(broken.err().lines()).hasSize(2);
        assertThat(broken.err()).contains("line 2 was not imported: it is not valid JSON", "line 4 was not imported");

        assertThat(imported("{\"n\":1}\n").exitedWith(2).err())
                .contains("line 1 names no queue: specify one with --to=QUEUE");
    }

    @Test
    void rejectedMessageDoesNotBlockOthers() {
        String lines = IntStream.range(0, 100)
                .mapToObj(i -> "{\"queue\":\"held\",\"state\":\"ready\",\"id\":\"" + i + "\",\"payloadBase64\":\""
                        + (i == 50 ? "?" : "aGk=") + "\",\"headers\":{\"n\":\"" + i + "\"}}\n")
                .collect(Collectors.joining());
        CommandRun result = imported(lines);
        assertThat(result.out()).contains("\"stored\":99,", "\"refused\":1");
        assertThat(result.err()).contains("line 51 was not imported: ", "payloadBase64");
    }

    @Test
    void exportReportsMissingQueue() {
        try (RaftNode old = RaftNode.builder().directory(directory).standalone().start();
                RaftQueue<String> orders = old.queue("orders", String.class)) {
            orders.send("hello");
        }
        CommandRun export = CommandRun.queue(
                        Map.of("HOME", "/nonexistent"), "export", directory.toString(), "--queue=ordres")
                .exitedWith(3);
        assertThat(export.err())
                .contains("there is no queue ordres in ", ": it has orders")
                .hasLineCount(1);
    }

    private static String line(String queue, int id, String fields) {
        return "{\"queue\":\"" + queue + "\",\"state\":\"ready\",\"id\":\"" + id + "\"," + fields + "}\n";
    }

    @Test
    void identicalMessagesInSplitBatchAreAllStored() {
        String lines = IntStream.range(0, 40)
                .mapToObj(i -> line("ticks", i, i == 7 ? "\"payloadBase64\":\"?\"" : "\"payload\":\"tick\""))
                .collect(Collectors.joining());
        assertThat(imported(lines).out()).contains("\"refused\":1");
        assertThat(size("ticks")).isEqualTo(39);
        assertThat(imported(lines).out()).contains("\"refused\":1");
        assertThat(size("ticks")).isEqualTo(39);
    }

    @Test
    void keyReusedAfterDeduplicationWindowLosesNoMessage() {
        String lines = IntStream.range(0, 5)
                .mapToObj(day -> line("reports", day, "\"key\":\"nightly\",\"payload\":\"day " + day + "\""))
                .collect(Collectors.joining());
        for (int again = 0; again < 2; again++) {
            CommandRun result = imported(lines);
            assertThat(result.err()).isEmpty();
            assertThat(result.code()).isZero();
            assertThat(node.queue("reports", String.class).browse(9))
                    .extracting(Message::payload)
                    .containsExactly("day 0", "day 1", "day 2", "day 3", "day 4");
        }
    }
}
