package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A redrive delivers a message with an {@code :origin} only to a queue that its sender could have sent it to. */
class ForgedOriginTest {
    private static final String ORIGIN = "payments 17 3 payments";
    private static final int WAYS_TO_SEND = 9;

    @Test
    void onlyASenderWithTheRoleForTheSourceCanAddToItsDeadLetters(@TempDir Path directory) throws Exception {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String outsider = AccessFile.addToken(file, "outsider", List.of("send,receive", "dead,inbox"));
        String insider = AccessFile.addToken(file, "insider", List.of("send,receive", "dead,inbox,payments"));
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node, file)) {
            RaftQueue<EncodedMessage> dead = node.queue("dead", PayloadCodec.raw());
            RaftQueue<String> payments = node.queue("payments", PayloadCodec.string());
            dead.configure(settings -> settings);
            payments.configure(settings -> settings.deadLetterQueue("dead"));
            sendInEveryWay(http, outsider, "forged");
            sendInEveryWay(http, insider, "forwarded");

            payments.deadLetters().redrive(RedriveOptions.all());
            await().pollInterval(Duration.ofMillis(10))
                    .until(() -> payments.deadLetters().redrives().get(0).hasEnded());

            assertThat(payments.poll(100, Duration.ZERO))
                    .hasSize(WAYS_TO_SEND)
                    .allMatch(message -> message.payload().equals("forwarded"));
            assertThat(dead.poll(100, Duration.ZERO))
                    .hasSize(WAYS_TO_SEND)
                    .allMatch(message -> message.headers().get(":origin").equals("payments 17 3 dead"));
        }
    }

    private static void sendInEveryWay(HttpAdapter http, String token, String text) throws Exception {
        var message = new EncodedMessage(
                0, text.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(":origin", ORIGIN), Instant.EPOCH, null);
        String fields = "\"payload\":\"%s\",\"contentType\":\"text/plain\",\"headers\":{\":origin\":\"%s\"}"
                .formatted(text, ORIGIN);
        String sends = "{\"sends\":[{\"queue\":\"dead\"," + fields + "}]}";
        try (RaftQueueClient client = Loopback.connect(http, token)) {
            RaftQueue<EncodedMessage> dead = client.queue("dead", PayloadCodec.raw());
            RaftQueue<String> inbox = client.queue("inbox", PayloadCodec.string());
            inbox.sendAll(List.of("a", "b"));

            dead.send(message);
            dead.sendAll(List.of(message, message));
            dead.send(message, SendOptions.none().key(text));
            client.sendAtomically(step -> step.send(dead, message));
            inbox.lease().ack(step -> step.send(dead, message));
            post(http, token, "/queues/dead/messages:batch", "{\"messages\":[{" + fields + "}]}");
            post(http, token, "/messages", sends);
            post(http, token, "/queues/inbox/deliveries/" + inbox.lease().receipt() + "/ack", sends);
        }
    }

    private static void post(HttpAdapter http, String token, String path, String json) throws IOException {
        RawHttp.RawResponse response = RawHttp.once(
                http.address(),
                "POST " + path,
                json,
                "Authorization: Bearer " + token,
                "Content-Type: application/json");
        assertThat(response.status()).as(response.text()).isBetween(200, 201);
    }
}
