package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.server.Main;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.Threads;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the message and queue commands against a real node. Each test uses its own queue. */
class CommandsTest extends ServedNodeFixture {
    private static CommandRun queue(String... arguments) {
        return CommandRun.against(http.address(), arguments);
    }

    private static CommandRun queueWithStdin(byte[] stdin, String... arguments) {
        return CommandRun.withStdin(new ByteArrayInputStream(stdin), http.address(), arguments);
    }

    private static CommandRun queueWithStdin(String stdin, String... arguments) {
        return queueWithStdin(stdin.getBytes(StandardCharsets.UTF_8), arguments);
    }

    private static List<String> bodies(String queue) {
        return queue("peek", queue, "--max=100000").lines().stream()
                .map(line -> line.replaceAll(".*\"payload\":(.*),\"state\".*", "$1"))
                .toList();
    }

    @Test
    void messageRoundTripsWithItsMetadata() {
        assertThat(queue("send", "one", "Gr\u00fc\u00dfe", "--header=from=K\u00f6ln", "--key=A-1", "--group=c1")
                        .out())
                .isEqualTo("{\"id\":\"1\"}" + System.lineSeparator());
        assertThat(queue("send", "one", "Gr\u00fc\u00dfe", "--header=from=K\u00f6ln", "--key=A-1", "--group=c1")
                        .out())
                .as("a send with the same key is deduplicated")
                .contains("\"1\"");

        assertThat(queue("peek", "one").out())
                .contains("\"key\":\"A-1\"", "\"group\":\"c1\"", "\"headers\":{\"from\":\"K\u00f6ln\"}", "text/plain")
                .contains("\"payload\":\"Gr\u00fc\u00dfe\"");
        assertThat(queue("receive", "one").out())
                .contains("\"payload\":\"Gr\u00fc\u00dfe\"")
                .doesNotContain("receipt");
        assertThat(queue("receive", "one")).isEqualTo(new CommandRun(CommandFailure.NOT_FOUND, "", ""));
        queue("peek", "one").exitedWith(CommandFailure.NOT_FOUND);
    }

    @Test
    void operatorRepairsSingleMessages() throws InterruptedException {
        RaftQueue<String> repairs = node.queue("repairs", PayloadCodec.string());
        repairs.sendAll(List.of("typo", "stuck"));
        repairs.lease().reject("cannot parse");
        queue("consumers", "repairs").exitedWith(CommandFailure.NOT_FOUND);
        var unused = repairs.lease();

        assertThat(queue("consumers", "repairs").out())
                .contains("\"name\":\"" + ProcessHandle.current().pid(), "\"leased\":1,\"firstId\":\"2\"");
        assertThat(queue("remove", "repairs", "2", "--yes").err()).contains("is leased");
        assertThat(queue("release", "repairs", "2").lines()).containsExactly("{\"released\":1}");
        assertThat(queue("remove", "repairs", "2", "--yes").lines()).containsExactly("{\"removed\":1}");
        queue("release", "repairs", "2").exitedWith(CommandFailure.NOT_FOUND);
        queue("release", "repairs", "0").exitedWith(CommandFailure.USAGE);

        queueWithStdin("", "edit", "repairs", "1").exitedWith(CommandFailure.USAGE);
        assertThat(queueWithStdin("{\"n\":1}".getBytes(StandardCharsets.UTF_16), "edit", "repairs", "1")
                        .lines())
                .containsExactly("{\"requeued\":1}");
        queueWithStdin("again", "edit", "repairs", "1").exitedWith(CommandFailure.NOT_FOUND);
        assertThat(bodies("repairs")).containsExactly("{\"n\":1}");
    }

    @Test
    void sendHandlesBomCrlfAndBlankLines() {
        assertThat(queueWithStdin("\ufeff{\"a\": 1.50e+300}\r\n\r\nplain \"text\"\n[1,", "send", "lines")
                        .out())
                .isEqualTo("{\"sent\":3}" + System.lineSeparator());

        assertThat(bodies("lines")).containsExactly("{\"a\":1.50e+300}", "\"plain \\\"text\\\"\"", "\"[1,\"");
        assertThat(queue("receive", "lines", "--max=9", "--body").lines())
                .containsExactly("{\"a\": 1.50e+300}", "plain \"text\"", "[1,");
    }

    @Test
    void sendAppliesBackpressureOnBoundedQueue() {
        RaftQueue<String> narrow = node.queue("narrow", PayloadCodec.string());
        narrow.configure(settings -> settings.maxMessages(7));
        List<String> lines = IntStream.range(0, 50).mapToObj(i -> "line " + i).toList();
        var received = CompletableFuture.supplyAsync(
                () -> lines.stream()
                        .map(line -> narrow.pollAsync(Duration.ofMinutes(1)).join())
                        .toList(),
                Threads::startDaemon);

        CommandRun sent = queueWithStdin(String.join("\n", lines), "send", "narrow");

        assertThat(sent).isEqualTo(new CommandRun(0, "{\"sent\":50}" + System.lineSeparator(), ""));
        assertThat(received.join()).isEqualTo(lines);
    }

    @Test
    @Tag("gate")
    void sendKeepsOrderAndSkipsLeadingLines() {
        String lines = IntStream.rangeClosed(1, 2_500).mapToObj(i -> i + "\n").collect(Collectors.joining());

        assertThat(queueWithStdin(lines, "send", "many", "-", "--skip=100").out())
                .contains("2400");

        assertThat(bodies("many"))
                .containsExactlyElementsOf(IntStream.rangeClosed(101, 2_500)
                        .mapToObj(Integer::toString)
                        .toList());
    }

    /**
     * As with --key=$RUN when RUN is unset. Every run would use the keys "-1", "-2", and its lines would be
     * deduplicated.
     */
    @Test
    void emptyKeyIsUsageError() {
        queueWithStdin("tick\n", "send", "ticks", "--key=").exitedWith(CommandFailure.USAGE);
    }

    @Test
    void shortOptionAcceptsAttachedValue() {
        queueWithStdin("1\n2\n3\n", "send", "near");

        assertThat(queue("peek", "near", "-n2").lines()).hasSize(2);
        assertThat(queue("receive", "-n1", "near").lines()).hasSize(1);
        assertThat(queue("move", "near", "far", "-n1").out()).contains("{\"moved\":1}");
        assertThat(queue("peek", "near", "-nx").err()).startsWith("flag -n=x is not an int");
        assertThat(queue("send", "near", "-hello").code())
                .as("-hello is not parsed as -h")
                .isEqualTo(CommandFailure.USAGE);
    }

    @Test
    @Tag("gate")
    void rejectedBatchReportsLinesAndHowToResume() {
        String lines = IntStream.rangeClosed(1, 1_500).mapToObj(i -> i + "\n").collect(Collectors.joining());

        CommandRun sent =
                queueWithStdin(lines + "x".repeat(2 << 20), "send", "big").exitedWith(CommandFailure.RUNTIME);
        assertThat(sent.err()).contains("lines 1501 to 1501 were not sent", "resume with --skip=1500");
        assertThat(bodies("big")).hasSize(1_500);
    }

    @Test
    void wholeSendsBinaryStdinAsOneMessage() {
        byte[] bytes = {0, 1, (byte) 0xff, 10, 13};

        queueWithStdin(bytes, "send", "whole", "--whole").exitedWith(0);

        assertThat(queue("peek", "whole").out()).contains("application/octet-stream", "\"payloadBase64\":\"AAH/Cg0=\"");
    }

    /** A byte-based parser would also accept UTF-16 and a byte order mark. */
    @Test
    void almostJsonIsSentAsText() {
        queueWithStdin("1\0\n\0[\n{\"a\":1}}\n{\"a\":2}\n", "send", "nearly").exitedWith(0);
        queueWithStdin("\ufeff{\"a\":\n3}", "send", "nearly", "--whole").exitedWith(0);

        assertThat(bodies("nearly"))
                .containsExactly("\"1\\u0000\"", "\"\\u0000[\"", "\"{\\\"a\\\":1}}\"", "{\"a\":2}", "{\"a\":3}");
    }

    @Test
    void moveKeepsOrderAndMetadata() {
        queueWithStdin(
                "{\"n\":12345678901234567890.10}\ntext\n", "send", "from", "--header=source=shop", "--group=c42");
        queueWithStdin(new byte[] {(byte) 0xff}, "send", "from", "--whole");

        assertThat(queue("move", "from", "to").out()).contains("{\"moved\":3}");

        assertThat(queue("list").out()).contains("{\"name\":\"from\",\"depth\":0,\"leased\":0");
        assertThat(queue("peek", "to").lines())
                .satisfiesExactly(
                        json -> assertThat(json)
                                .contains(
                                        "{\"n\":12345678901234567890.10}", "\"source\":\"shop\"", "\"group\":\"c42\""),
                        text -> assertThat(text).contains("\"payload\":\"text\"", "text/plain"),
                        bytes -> assertThat(bytes).contains("\"payloadBase64\":\"/w==\"", "octet-stream"));
        queue("move", "from", "to").exitedWith(CommandFailure.NOT_FOUND);
        assertThat(queue("move", "to", "to").err()).contains("specify a different destination");
    }

    @Test
    @Tag("gate")
    void tailShowsNewestAfterOthersWereConsumed() {
        queueWithStdin(
                IntStream.rangeClosed(1, 60).mapToObj(i -> i + "\n").collect(Collectors.joining()), "send", "tail");
        queue("receive", "tail", "--max=30");

        assertThat(queue("tail", "tail", "--max=3").lines())
                .extracting(line -> line.replaceAll(".*\"payload\":(\\d+).*", "$1"))
                .containsExactly("58", "59", "60");
        assertThat(queue("tail", "tail", "--max=100").lines()).hasSize(30);
    }

    @Test
    void followWithMaxZeroShowsOnlyNewMessages() throws InterruptedException {
        queue("send", "followed", "old");
        var out = new StringWriter();
        var tail = new Thread(() -> Main.commandLine(Map.of(ServerOptions.SERVER, http.address()))
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(Writer.nullWriter()))
                .execute("tail", "followed", "--max=0", "--follow"));
        tail.start();
        try {
            while (!out.toString().contains("\"new\"")) { // messages sent before its first poll count as old
                queue("send", "followed", "new");
            }
        } finally {
            tail.interrupt();
            tail.join();
        }

        assertThat(out.toString()).doesNotContain("\"old\"");
    }

    @Test
    void setShowsSettingsAndPurgeNeedsConfirmation() {
        assertThat(queue("set", "own", "maxDeliveries=5", "lease=5m", "paused=false", "--json=false")
                        .lines())
                .contains("maxDeliveries        5", "lease                5m", "paused               false");
        queue("send", "own", "x");

        assertThat(queue("purge", "own").err())
                .startsWith("remove 1 messages from own? cannot prompt without a terminal: add --yes");
        assertThat(queue("purge", "own", "--yes").out()).contains("{\"purged\":1}");
        queue("delete", "own", "--yes").exitedWith(0);
        queue("delete", "own", "--yes").exitedWith(CommandFailure.NOT_FOUND);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "set own colour=red | there is no setting \"colour\": it must be one of maxMessages",
                "set own lease | lease is not a valid setting: write NAME=VALUE",
                "send own x --delay=soon | --delay=soon is not a valid duration",
                "send own x --dely=5s | unknown flag --dely=5s: did you mean --delay",
                "receive own --max=0 | --max=0 is not a valid message count",
                "peek own --max=0 | --max=0 is not a valid message count",
                "dead own --max=0 | --max=0 is not a valid message count",
                "tail own --max=-1 | --max=-1 is not a valid message count",
                "requeue own 0 | 0 is not a valid message id",
                "move own other --max=0 | --max=0 is not a valid message count",
                "send own x --content-type=text/\u00fc | contentType must be at most 255 printable ASCII characters",
                "receive | QUEUE is missing",
                "recieve own | unexpected argument recieve: did you mean receive",
                "staus | unexpected argument staus: did you mean status?",
                "snd own x | unexpected argument snd: did you mean send?",
                "work own | COMMAND is missing",
                "--json list | put list first, and --json after it",
                "-haddr=localhost:1 purge own --yes | put purge first, and -haddr=localhost:1 after it",
                "help | unexpected argument help: -h lists",
                "peek a/b | queue name",
                "work own -- ./nothing.sh | cannot find executable ./nothing.sh",
                "peek own --server=localhost | address --server=localhost is malformed: it has no port",
            })
    void invalidArgumentsGetHelpfulError(String line, String help) {
        CommandRun result = queue(line.split(" "));

        assertThat(result.code()).isIn(CommandFailure.USAGE, CommandFailure.RUNTIME);
        assertThat(result.err().lines().findFirst().orElse("")).startsWith(help);
    }

    @ParameterizedTest
    @CsvSource({"staus, queue -h", "-id=a -leaders, queue -h", "send own x --dely=5s, queue send -h"})
    void usageErrorIsNotScrolledAwayByTheHelp(String line, String help) {
        CommandRun result = CommandRun.queue(Map.of(), line.split(" ")).exitedWith(CommandFailure.USAGE);

        assertThat(result.err()).contains("did you mean", "Usage: queue", '"' + help + '"');
        assertThat(result.err().lines()).hasSizeLessThan(10);
    }

    @ParameterizedTest
    @CsvSource({
        "receive own --wait=2h, 10m",
        "work own --lease=400d -- true, 12h",
        "send own x --delay=400d, 366d",
        "send own x --ttl=400d, 366d",
        "set own lease=400d, 12h"
    })
    void durationOutOfRangeIsUsageError(String line, String max) {
        CommandRun result = queue(line.split(" ")).exitedWith(CommandFailure.USAGE);
        assertThat(result.err().lines().findFirst().orElse("")).contains(max);
    }

    /** As produced by an unset variable. A script must not mistake this for an empty queue. */
    @ParameterizedTest
    @CsvSource({
        "receive, is empty",
        "peek, is empty",
        "set, is empty",
        "members remove, is empty",
        "list, empty argument"
    })
    void emptyArgumentIsUsageError(String command, String help) {
        CommandRun result = queue((command + " ").split(" ", -1)).exitedWith(CommandFailure.USAGE);
        assertThat(result.err().lines().findFirst().orElse("")).contains(help);
    }

    @Test
    void atSignIsNotExpandedAsArgumentFile(@TempDir Path directory) throws IOException {
        String word = "@" + Files.writeString(directory.resolve("body.json"), "other");

        queue("send", "at", word);
        queue("send", "at", "@@all");

        assertThat(queue("receive", "at", "--max=2", "--body").lines()).containsExactly(word, "@@all");
    }

    @Test
    void controlCharactersAreEscaped() {
        queue("send", "odd", "a\u001b[2Jb\nc");

        assertThat(queue("peek", "odd", "--json=false").out())
                .contains("a\\u001b[2Jb\\nc")
                .doesNotContain("\u001b");
    }

    /** A failure would go unnoticed, and the classes loaded after it would not be archived. */
    @Test
    void trainingRunCompletesEveryCommand() {
        assertThat(queue("rehearse")).isEqualTo(new CommandRun(0, "", ""));
    }

    @Test
    void bashCanCompleteEveryCommand() {
        var commands = new ArrayList<>(List.of("send", "receive", "work", "--parallel", "context"));

        assertThat(queue("completion").out()).contains(commands);
    }
}
