package io.raftqueue.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Message;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;

/**
 * A real node with its HTTP server and a client, which the tests of a class share. They stay independent by using their
 * own {@link #name} for queues, or by {@link #deleteQueues}.
 */
public abstract class ServedNodeFixture {
    protected static RaftNode node;
    protected static HttpAdapter http;
    protected static RaftQueueClient client;

    protected final String name = "q" + UUID.randomUUID();
    protected final String path = "/queues/" + name;

    @BeforeAll
    static void startNode() throws InterruptedException {
        node = TestNodes.temporary();
        node.awaitReady(Duration.ofMinutes(1));
        http = HttpAdapter.builder(node).address("127.0.0.1:0").start();
        client = RaftQueueClient.builder().to(http.address()).open();
    }

    @AfterAll
    static void stopNode() {
        client.close();
        http.close();
        node.close();
    }

    protected static Stream<Named<QueueProvider>> providers() {
        return Stream.of(Named.of("member", node), Named.of("client", client));
    }

    /** The IDs of later queues then do not begin at 1. */
    protected static void deleteQueues() {
        node.queues().forEach(queue -> node.deleteQueue(queue.name()).join());
    }

    /** Returns the ID of the queue's first ready message. */
    protected static long firstId(String queue) {
        return node.queue(queue, PayloadCodec.raw()).browse(1).get(0).id();
    }

    /** Returns the payloads of the queue's ready messages. */
    protected static List<String> stored(String queue) {
        return node.queue(queue, PayloadCodec.string()).browse(Integer.MAX_VALUE).stream()
                .map(Message::payload)
                .toList();
    }

    /** In the body, an apostrophe stands for a quotation mark. */
    protected static RawHttp.RawResponse request(String line, String body, String... headers) throws IOException {
        return request(line, List.of(headers), body.replace('\'', '"'));
    }

    /** Sends the body unchanged. It may be null. */
    protected static RawHttp.RawResponse request(String line, List<String> headers, String body) throws IOException {
        return RawHttp.once(http.address(), line + " HTTP/1.1", headers, body == null ? null : body.getBytes(UTF_8));
    }

    /** Returns the body of the response to a request that must succeed. */
    protected static JsonNode json(String line, String body, String... headers) throws IOException {
        RawHttp.RawResponse response = request(line, body, headers);
        assertThat(response.status()).as(response.text()).isBetween(200, 204);
        return response.json();
    }
}
