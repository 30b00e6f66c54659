package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.MessageLines;
import io.raftqueue.http.RawHttp;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a message keeps when it is edited, moved, forwarded or imported, and how the commands show it. */
class MessageFidelityTest extends ProxiedNodeFixture {
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final RaftQueue<EncodedMessage> raw = node.queue(name, PayloadCodec.raw());

    private void send(String contentType, Map<String, String> headers) {
        raw.send(new EncodedMessage(0, new byte[] {'1'}, contentType, headers, Instant.EPOCH, null));
    }

    private void reject(String error) {
        raw.leaseAsync(WAIT).join().reject(error);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            application/xml              | <order/> | application/xml              | false
            application/cloudevents+json | {}       | application/cloudevents+json | false
            text/plain; charset=utf-8    | {}       | application/json             | true
            """)
    void anEditKeepsTheContentTypeOrSaysThatItChanges(String before, String body, String after, boolean warns) {
        send(before, Map.of());
        reject("wrong");

        CommandRun edit = runWithStdin(List.of(body), "edit", name, "1");

        assertThat(raw.find(1).message().contentType()).isEqualTo(after);
        assertThat(edit.err().contains(after)).isEqualTo(warns);
    }

    @Test
    void anEditRefusesMalformedJson() {
        send("application/json", Map.of());
        reject("wrong");

        assertThat(runWithStdin(List.of("{\"id\":1,}"), "edit", name, "1").err())
                .contains("--content-type");
        assertThat(raw.deadLetters().size()).isEqualTo(1);
    }

    @Test
    void anEditObeysMaxMessageBytes() {
        queue.configure(settings -> settings.maxMessageBytes(1_024));
        queue.send("small");
        reject("wrong");
        String large = "x".repeat(2_000);

        assertThat(runWithStdin(List.of(large), "edit", name, "1").err()).contains("maxMessageBytes");
        assertThatThrownBy(() -> queue.deadLetters().requeue(1, large)).isInstanceOf(MessageTooLargeException.class);
        assertThat(raw.deadLetters().size()).isEqualTo(1);
    }

    @Test
    void aMoveLeavesANameWithTheCurrentMessage() {
        queue.send("old", SendOptions.none().name("offer"));
        var old = queue.leaseAsync(WAIT).join();
        queue.send("current", SendOptions.none().name("offer"));
        old.release();

        run("move", name, name + "-2").exitedWith(0);

        assertThat(node.queue(name + "-2", PayloadCodec.string())
                        .find("offer")
                        .message()
                        .payload())
                .isEqualTo("current");
    }

    /** A move drops the key. Consumers of a FIFO queue rely on the attribute, and need it to forward the message. */
    @Test
    void aMessageThatIsMovedToAFifoQueueHasADeduplicationId() throws IOException {
        for (String fifo : List.of(name + "-dead.fifo", name + ".fifo")) {
            sqs("CreateQueue", "{'QueueName':'" + fifo + "','Attributes':{'FifoQueue':'true'}}");
        }
        sqs(
                "SendMessage",
                "{'QueueUrl':'" + name
                        + "-dead.fifo','MessageBody':'a','MessageGroupId':'g','MessageDeduplicationId':'d'}");

        run("move", name + "-dead.fifo", name + ".fifo").exitedWith(0);

        JsonNode moved = sqs("ReceiveMessage", "{'QueueUrl':'" + name + ".fifo','AttributeNames':['All']}")
                .at("/Messages/0");
        assertThat(moved.at("/Attributes/MessageDeduplicationId").asText())
                .isNotEmpty()
                .isEqualTo(moved.path("MessageId").asText());
    }

    private static JsonNode sqs(String action, String body) throws IOException {
        return json("POST /", body, "X-Amz-Target: AmazonSQS." + action);
    }

    @Test
    void theOverviewShowsARunningRedrive() throws IOException {
        node.queue(name + "-2", PayloadCodec.string()).configure(settings -> settings.maxMessages(1));
        for (String payload : List.of("a", "b")) {
            queue.send(payload);
            reject("wrong");
        }
        long id = queue.deadLetters()
                .redrive(RedriveOptions.all().to(name + "-2"))
                .id();
        await().until(() -> queue.deadLetters().redrives().get(0).state() == RedriveStatus.State.WAITING);

        assertThat(overview())
                .contains("\"redriving\":{\"total\":2,\"examined\":1,\"reason\":\"the target queue is full");
        assertThat(run("list", "--json=false").out()).containsPattern(name + " .* redriving");

        queue.deadLetters().cancelRedrive(id);
        assertThat(overview()).doesNotContain("redriving");
    }

    private String overview() throws IOException {
        return RawHttp.once(http.address(), "GET /overview?queue=" + name, "").text();
    }

    /** SQS derives the message id and the receive count from the origin. */
    @Test
    void aMovedDeadLetterStartsAnew() {
        send("text/plain", Map.of(":origin", "jobs 7 3 jobs"));

        run("move", name, name + "-2").exitedWith(0);

        assertThat(node.queue(name + "-2", PayloadCodec.raw()).find(1).message().headers())
                .isEmpty();
    }

    @Test
    void theHeadersOfAMessageCanBeCopiedIntoASend() {
        var options = new SendOptions(
                null, Map.of(":priority", "5", ":name", "n", ":origin", "q 1 2 q", "h", "1"), null, null, null);

        assertThat(options).isEqualTo(SendOptions.none().header("h", "1"));
        assertThat(run("send", name, "a", "--header=:priority=5").err()).contains("reserved");
    }

    @Test
    void anImportDoesNotPostponeADelayedMessage() throws IOException {
        var message = new Message<>(1, new byte[] {'1'}, "application/json", Map.of(), Instant.EPOCH, null);
        var export = new ByteArrayOutputStream();
        // Both had ten hours to go when they were exported.
        for (Duration fromNow : List.of(Duration.ofHours(1), Duration.ofHours(-1))) {
            var status = new MessageStatus<>(
                    message, MessageState.DELAYED, 0, null, Instant.now().plus(fromNow), null);
            new MessageLines(export).write(new NodeDirectory.Stored(name, status, Duration.ofHours(10), null));
        }

        runWithStdin(export.toString(StandardCharsets.UTF_8).lines().toList(), "import");

        assertThat(raw.find(1).until()).isBetween(Instant.now(), Instant.now().plus(Duration.ofHours(2)));
        assertThat(raw.find(2).state()).isEqualTo(MessageState.READY);
    }

    @Test
    void anImportedDeadLetterKeepsItsErrorEvenIfItsHeadersAreFull() throws IOException {
        var export = new ByteArrayOutputStream();
        for (String header : List.of("short", "x".repeat(65_510))) {
            var message =
                    new Message<>(1, new byte[] {'1'}, "application/json", Map.of("h", header), Instant.EPOCH, null);
            var status = new MessageStatus<>(message, MessageState.DEAD, 1, null, null, "no customer 7");
            new MessageLines(export).write(new NodeDirectory.Stored(name, status, null, null));
        }

        CommandRun imported =
                runWithStdin(export.toString(StandardCharsets.UTF_8).lines().toList(), "import");

        assertThat(imported.out()).contains("\"stored\":2");
        assertThat(run("errors", name + ".dead", "--state=ready").out()).contains("\"no customer #\",\"count\":2");
    }

    @Test
    @Tag("gate")
    void aMovedDeadLetterWithFullHeadersCanBeImportedAndMoved(@TempDir Path directory) throws Exception {
        var full = SendOptions.none().header("h", "x".repeat(65_510));
        try (RaftNode old = standalone(directory)) {
            RaftQueue<String> parked = old.queue(name, PayloadCodec.string());
            RaftQueue<String> source = old.queue("source", PayloadCodec.string());
            parked.configure(settings -> settings);
            source.configure(settings -> settings.deadLetterQueue(name));
            source.send("a", full);
            source.leaseAsync(Duration.ofSeconds(30)).join().reject("e".repeat(5_000));
            await().until(() -> parked.size() == 1);
        }

        runWithStdin(ExportImportTest.export(directory), "import").exitedWith(0);
        assertThat(raw.find(1).message().headers()).containsKeys("h", ":origin", ":error", "aws.sqs.idSalt");
        assertThat(run("move", name, name + "-2").err()).isEmpty();
        assertThatThrownBy(() -> queue.send("b", full.header("aws.sqs.idSalt", "x".repeat(5_000))))
                .isInstanceOf(MessageTooLargeException.class);
    }

    @Test
    void anImportRecognizesADeadLetterThatAnEarlierReleaseStoredWithoutItsError() {
        String line = "{\"queue\":\"%s\",\"state\":\"dead\",\"id\":\"1\",\"payload\":1%s}";
        runWithStdin(List.of(line.formatted(name, "")), "import");

        runWithStdin(List.of(line.formatted(name, ",\"error\":\"no\"")), "import")
                .exitedWith(0);
        assertThat(node.queue(name + ".dead", PayloadCodec.raw()).size()).isEqualTo(1);
    }

    @Test
    void errorsDoNotPassControlCharactersToTheTerminal() {
        String line = "{\"queue\":\"%s\",\"state\":\"ready\",\"id\":\"1\",\"payload\":1,\"key\":\"\\u001b[2J\\u202e\"}";

        assertThat(runWithStdin(List.of(line.formatted(name)), "import").err())
                .contains("line 1")
                .doesNotContain("\u001b", "\u202e");
        queue.send("a");
        assertThat(run("cancel", name, "a\u202eb").err()).contains("a\\u202eb");
    }

    @Test
    void deadLettersFitIntoATerminal() {
        queue.send("x".repeat(500));
        reject("cannot ship " + "this order ".repeat(30) + "\n\tat a.B.c(B.java:1)".repeat(20)
                + "\nCaused by: refused");

        assertThat(run("dead", name, "--json=false").lines())
                .allSatisfy(line -> assertThat(line.length()).isLessThanOrEqualTo(160))
                .last()
                .asString()
                .contains("cannot ship", "refused");
    }

    @Test
    void peekShowsPrioritiesAndNamesAndListShowsWhatHoldsMessagesBack() {
        queue.configure(settings -> settings.maxLeased(1));
        queue.sendAll(List.of("a", "b"), payload -> SendOptions.none().group("g"));
        var unused = queue.leaseAsync(WAIT).join();
        queue.send("c", SendOptions.none().priority(7).name("offer"));

        assertThat(run("peek", name, "--json=false").out()).contains("PRIORITY").containsPattern(" 7 +offer +c");
        await().untilAsserted(() -> assertThat(run("list", "--json=false").out())
                .containsPattern(name + " .* 1 blocked, held back by maxLeased=1"));
    }
}
