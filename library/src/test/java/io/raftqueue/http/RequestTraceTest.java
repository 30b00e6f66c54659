package io.raftqueue.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The messages of a request continue its W3C trace, which never makes the request fail. */
class RequestTraceTest {
    private static final String PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    private static final String OTHER = PARENT.replace("-0af7", "-1af7");
    private static final String TRACED = "traceparent: " + PARENT;

    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftQueue<String> queue = fixture.node.queue("default", PayloadCodec.string());
    private final HttpAdapter http = fixture.serve();

    private String post(String path, String body, String... headers) throws IOException {
        RawHttp.RawResponse response =
                RawHttp.once(http.address(), "POST " + path + " HTTP/1.1", List.of(headers), body.getBytes(UTF_8));
        assertThat(response.status()).as(response.text()).isBetween(200, 201);
        return response.text();
    }

    private List<Map<String, String>> takeHeaders() throws InterruptedException {
        return queue.poll(10, Duration.ZERO).stream().map(Message::headers).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /send                          | {"author":"a"}
        /queues/default/messages       | text
        /queues/default/messages:batch | [1,2]
        /queues/default/messages:batch | {"messages":[{"payload":1,"key":"A-1"},{"payload":2}]}
        /messages                      | {"sends":[{"queue":"default","payload":1}]}
        """)
    void everySendContinuesTheTrace(String path, String body) throws Exception {
        post(path, body, "Traceparent: " + PARENT, "tracestate: a=1", "tracestate: b=2", "baggage: user=7");
        assertThat(takeHeaders())
                .isNotEmpty()
                .containsOnly(Map.of("traceparent", PARENT, "tracestate", "a=1,b=2", "baggage", "user=7"));
    }

    @Test
    void theSendsOfAnAckContinueTheTrace() throws Exception {
        queue.send("order");
        String ack = "/queues/default/deliveries/" + queue.lease().receipt() + "/ack";
        String sends = "{\"sends\":[{\"queue\":\"default\",\"payload\":1}]}";
        post(ack, sends, TRACED);
        post(ack, sends, "traceparent: " + OTHER);
        assertThat(takeHeaders()).containsExactly(Map.of("traceparent", PARENT));
    }

    private String sqs(String action, String fields, String... headers) throws IOException {
        post("/", "{\"QueueName\":\"default\"}", "X-Amz-Target: AmazonSQS.CreateQueue");
        List<String> all = new ArrayList<>(List.of(headers));
        all.add("X-Amz-Target: AmazonSQS." + action);
        String body = "{\"QueueUrl\":\"http://localhost/000000000000/default\"," + fields + "}";
        return post("/", body, all.toArray(String[]::new));
    }

    private void sendBySqs(List<String> attributes, String... headers) throws IOException {
        String json = attributes.stream()
                .map(name -> "\"" + name + "\":{\"DataType\":\"String\",\"StringValue\":\"x\"}")
                .collect(Collectors.joining(","));
        sqs("SendMessage", "\"MessageBody\":\"a\",\"MessageAttributes\":{" + json + "}", headers);
    }

    private Iterable<String> receiveAttributes() throws IOException {
        JsonNode received = new ObjectMapper().readTree(sqs("ReceiveMessage", "\"MessageAttributeNames\":[\"All\"]"));
        assertThat(received.path("Messages")).hasSize(1);
        return received.at("/Messages/0/MessageAttributes")::fieldNames;
    }

    private static List<String> names(int count) {
        return IntStream.range(0, count).mapToObj(i -> "z" + i).toList();
    }

    @Test
    void anSqsSendContinuesTheTrace() throws Exception {
        sendBySqs(names(0), TRACED);
        sendBySqs(names(10), TRACED);
        assertThat(takeHeaders())
                .extracting(headers -> headers.get("traceparent"))
                .containsExactly(PARENT, PARENT);
    }

    /** A consumer may forward them with one more, or in a message that is as large as its queue allows. */
    @ParameterizedTest
    @ValueSource(ints = {CommandCodec.LEVEL_8, CommandCodec.LEVEL_9})
    void anSqsMessageHasOnlyTheAttributesThatItWasSentWith(int level) throws Exception {
        fixture.replica.formatLevel(level);
        sendBySqs(names(8), TRACED, "tracestate: a=1", "baggage: user=7");
        assertThat(receiveAttributes()).containsExactlyElementsOf(names(8));

        sendBySqs(List.of("traceparent"), TRACED, "baggage: user=7");
        assertThat(receiveAttributes()).containsExactly("traceparent");
    }

    @Test
    void anSqsRetryMayLackTheTrace() throws Exception {
        String invocation = "amz-sdk-invocation-id: 5f0c1b0e-7c5e-4b7e-9d55-0a1b2c3d4e5f";
        sendBySqs(names(1), invocation, TRACED);
        sendBySqs(names(1), invocation);
        assertThat(takeHeaders()).hasSize(1);
    }

    @Test
    void aTraceDoesNotDisplaceTheAttributesThatAnSqsConsumerGets() throws Exception {
        String own = names(9).stream().map(name -> name + "=x").collect(Collectors.joining(", "));
        post("/queues/default/messages", "a", "Message-Header: " + own, TRACED, "baggage: user=7");
        assertThat(receiveAttributes()).containsAll(names(9)).contains("traceparent");
    }

    @Test
    void aMessageKeepsItsOwnTrace() throws Exception {
        post("/queues/default/messages", "a", TRACED, "baggage: user=7", "Message-Header: traceparent=" + OTHER);
        assertThat(takeHeaders()).containsExactly(Map.of("traceparent", OTHER));
    }

    @ParameterizedTest
    @ValueSource(ints = {CommandCodec.LEVEL_5, CommandCodec.LEVEL_8})
    void aRetryMayHaveAnotherTrace(int level) throws Exception {
        fixture.replica.formatLevel(level);
        post("/queues/default/messages", "a", "Idempotency-Key: A-1", TRACED);
        post("/queues/default/messages", "a", "Idempotency-Key: A-1", "traceparent: " + OTHER);
        assertThat(takeHeaders()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "garbage",
                PARENT + "-more",
                "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                "00-00000000000000000000000000000000-b7ad6b7169203331-01",
                "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01"
            })
    void anInvalidTraceIsIgnored(String parent) throws Exception {
        post("/queues/default/messages", "a", "traceparent: " + parent, "tracestate: a=1");
        assertThat(takeHeaders()).containsExactly(Map.of());
    }

    @Test
    void aMessageWithoutRoomForTheTraceIsSentWithoutIt() throws Exception {
        String filling = "x".repeat(MessageBody.MAX_METADATA_LENGTH - 50);
        post(
                "/queues/default/messages:batch",
                "{\"messages\":[{\"payload\":1,\"headers\":{\"large\":\"" + filling + "\"}}]}",
                TRACED);
        assertThat(takeHeaders()).containsExactly(Map.of("large", filling));
    }

    @Test
    void aBatchDoesNotMultiplyLargeBaggage() throws Exception {
        String batch = Collections.nCopies(200, 1).toString();
        post("/queues/default/messages:batch", batch, TRACED, "baggage: a=" + "x".repeat(8_000));
        assertThat(takeHeaders()).containsOnly(Map.of("traceparent", PARENT));
    }
}
