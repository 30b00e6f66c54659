package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client with the receive role can return what it took, on any node. It can add nothing else, not even by a redrive. */
class ReturnedMessagesTest {
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final long QUEUE_UID = 1;
    private static final String ORIGIN = "payments 17 3 payments";
    private static final int WAYS_TO_SEND = 9;

    @TempDir
    Path directory;

    @AutoClose
    private final Resources resources = new Resources();

    private final String firstAddress = "localhost:" + FreePorts.one();
    private String token;
    private long session;

    @BeforeEach
    void addToken() throws IOException {
        token = AccessFile.addToken(directory.resolve("access.txt"), "worker", List.of("receive", "orders"));
    }

    private RaftNodeBuilder builder(String id, String address) {
        return RaftNode.builder().id(id).directory(directory.resolve(id)).raftAddress(address);
    }

    private RaftNode first() {
        return resources.add(builder("n1", firstAddress).bootstrap().start());
    }

    private HttpAdapter serve(RaftNode node) {
        return resources.add(Loopback.serve(node, directory.resolve("access.txt")));
    }

    private static RaftQueue<String> orders(RaftNode node) {
        return node.queue("orders", PayloadCodec.string()).withTimeout(WAIT);
    }

    private TakenMessages<String> take(HttpAdapter server) {
        RaftQueueClient client = resources.add(RaftQueueClient.builder()
                .to(server.address())
                .token(token)
                .timeout(WAIT)
                .open());
        return client.queue("orders", PayloadCodec.string()).pollAsync(1, WAIT).join();
    }

    private static MessageBody body(Message<String> like, String payload) {
        return new MessageBody(
                payload.getBytes(StandardCharsets.UTF_8),
                "text/plain; charset=utf-8",
                Map.of(),
                like.sentAt().toEpochMilli(),
                null);
    }

    /** Sends a put-back in version 1 of the protocol, and returns the response as text. */
    private String putBack(HttpAdapter server, long id, MessageBody body) throws IOException {
        var command = new Command.PutBack("orders", QUEUE_UID, List.of(new Command.Returned(id, body)));
        byte[] batch = CommandCodec.encode(
                new CommandBatch(CommandCodec.LEVEL_6, new UUID(0, ++session), 0, 1, List.of(command)));
        byte[] request =
                new WireWriter(64).putByte(1).putByte(1).putBytes(batch).toByteArray();
        RawHttp.RawResponse response = RawHttp.once(
                server.address(), "POST /client HTTP/1.1", List.of("Authorization: Bearer " + token), request);
        assertThat(response.status()).isEqualTo(200);
        return response.text();
    }

    private static List<String> waiting(RaftNode node) {
        return orders(node).browse(10).stream().map(Message::payload).toList();
    }

    @Test
    void messageAboveALoweredLimitIsReturned() throws Exception {
        orders(first()).sendAll(List.of("x".repeat(200_000), "small"));
        resources.close();
        RaftNode node = resources.add(
                builder("n1", firstAddress).bootstrap().maxMessageBytes(100_000).start());

        take(serve(node)).putBack().get(WAIT.toSeconds(), TimeUnit.SECONDS);

        assertThat(waiting(node)).extracting(String::length).containsExactly(200_000, 5);
    }

    @Test
    void everyNodeRejectsForgeriesAndAcceptsTheOriginal() throws Exception {
        RaftNode leader = first();
        String address = "localhost:" + FreePorts.one();
        RaftNode follower = resources.add(builder("n2", address).awaitJoin().start());
        List<HttpAdapter> servers = List.of(serve(leader), serve(follower));
        leader.join("n2", address, WAIT).join();
        orders(leader).sendAll(List.of("acknowledged", "taken"));
        orders(leader).lease().ack();
        Message<String> taken = take(servers.get(0)).messages().get(0);

        for (HttpAdapter server : servers) {
            String altered = putBack(server, taken.id(), body(taken, "altered"));
            String added = putBack(server, 1, body(taken, "added"));

            assertThat(waiting(leader)).isEmpty();
            assertThat(List.of(altered, added))
                    .allSatisfy(text -> assertThat(text).contains("needs role send"));
        }
        putBack(servers.get(1), taken.id(), body(taken, "taken"));
        assertThat(waiting(leader)).containsExactly("taken");
    }

    @Test
    void messageAboveEveryPossibleLimitIsRejected() throws IOException {
        var huge = new MessageBody(new byte[(16 << 20) + 1], "text/plain", Map.of(), 0, null);

        RaftNode node = first();
        orders(node).send("a");

        assertThat(putBack(serve(node), 1, huge)).contains("none can have more than");
    }

    @Test
    void messageTakenBeforeARestartIsReturned() throws Exception {
        RaftNode before = first();
        orders(before).send("taken");
        Message<String> taken = take(serve(before)).messages().get(0);
        resources.close();
        RaftNode node = first();
        HttpAdapter server = serve(node);
        node.awaitReady(WAIT);

        putBack(server, taken.id(), body(taken, "taken"));

        assertThat(waiting(node)).containsExactly("taken");
    }

    @Test
    void putBackToADeletedQueueIsIgnored() throws Exception {
        RaftNode node = first();
        HttpAdapter server = serve(node);
        orders(node).send("taken");
        Message<String> taken = take(server).messages().get(0);
        node.deleteQueue("orders").join();
        assertThat(putBack(server, taken.id(), body(taken, "altered"))).doesNotContain("not applied");

        orders(node).send("new");
        assertThat(putBack(server, taken.id(), body(taken, "altered"))).doesNotContain("not applied");
        assertThat(waiting(node)).containsExactly("new");
    }

    /** A redrive delivers a message with an {@code :origin} only to a queue that its sender could have sent it to. */
    @Test
    void onlyASenderWithTheRoleForTheSourceCanAddToItsDeadLetters() throws Exception {
        Path file = directory.resolve("access.txt");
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
