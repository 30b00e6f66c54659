package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A webhook's signature covers the white space of its JSON. */
class ExactBodiesTest extends ProxiedNodeFixture {
    private static final String BODY = "{ \"a\": 1.50,\n  \"b\": [1, 2] }\n";
    private static final String TYPE = "application/vnd.shop+json; charset=UTF-8";
    private static final Map<String, String> HEADERS = Map.of("Signature", " sha256=\u00fc ");

    @TempDir
    Path directory;

    private void sendWebhook(RaftNode to) {
        to.queue(name, PayloadCodec.raw())
                .send(new EncodedMessage(0, BODY.getBytes(UTF_8), TYPE, HEADERS, Instant.EPOCH, null));
    }

    private static void assertHasWebhook(String queue) {
        assertThat(node.queue(queue, PayloadCodec.bytes()).browse(9))
                .singleElement()
                .satisfies(message -> {
                    assertThat(message.payload()).asString(UTF_8).isEqualTo(BODY);
                    assertThat(message.contentType()).isEqualTo(TYPE);
                    assertThat(message.headers()).isEqualTo(HEADERS);
                });
    }

    @Test
    void move() {
        sendWebhook(node);

        run("move", name, name + "-to");

        assertHasWebhook(name + "-to");
    }

    @Test
    void receiveBody() {
        sendWebhook(node);

        assertThat(run("receive", name, "--body").out()).isEqualTo(BODY + System.lineSeparator());
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void work() {
        sendWebhook(node);
        Path file = directory.resolve("body");

        run("work", name, "--until-empty", "--", "sh", "-c", "cat > \"$0\"", file.toString());

        assertThat(file).hasBinaryContent(BODY.getBytes(UTF_8));
    }

    @Test
    void send() {
        run("send", name, BODY);

        assertThat(stored()).containsExactly(BODY);
    }

    /** Earlier releases stored JSON without its white space. */
    @Test
    void keyedSendRepeatsOneOfAnEarlierRelease() {
        node.queue(name, JsonNode.class)
                .send(
                        JsonNodeFactory.instance.objectNode().put("a", 1),
                        SendOptions.none().key("k"));

        assertThat(run("send", name, "{ \"a\": 1 }", "--key=k").lines()).containsExactly("{\"id\":\"1\"}");
        run("send", name, "{ \"a\": 2 }", "--key=k").exitedWith(1);
    }

    @Test
    void exportThenImport() {
        try (RaftNode old = standalone(directory)) {
            sendWebhook(old);
        }
        String export = ImportCommandTest.exported(directory);

        runWithStdin(export.lines().toList(), "import");

        assertThat(export).contains("\"payload\":{\"a\":1.50,\"b\":[1,2]}");
        assertHasWebhook(name);
    }
}
