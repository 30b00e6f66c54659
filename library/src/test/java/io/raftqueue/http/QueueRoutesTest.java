package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.QueueSettings;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Named queues as resources, on a real node. */
class QueueRoutesTest extends ServedNodeFixture {
    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "application/json | {\"a\": 1.50e+300} | application/json | \"payload\":{\"a\":1.50e+300}",
                "application/vnd.x+json; v=1 | [ 1 ] | application/vnd.x+json; v=1 | \"payload\":[1]",
                "application/json | {broken | application/json | \"payloadBase64\":\"e2Jyb2tlbg==\"",
                "text/plain | h\u00e9 \"llo | text/plain | \"payload\":\"h\u00e9 \\\"llo\"",
                "text/plain; charset=iso-8859-1 | x | text/plain; charset=iso-8859-1 | \"payloadBase64\":\"eA==\"",
                "image/png | x | image/png | \"payloadBase64\":\"eA==\"",
                "application/x-www-form-urlencoded | {\"a\":1} | application/json | \"payload\":{\"a\":1}",
                "*/* | {\"a\":1} | application/json | \"payload\":{\"a\":1}",
                "application/x-www-form-urlencoded | a=b | text/plain; charset=utf-8 | \"payload\":\"a=b\"",
                "- | 17 | application/json | \"payload\":17",
                "- | seventeen | text/plain; charset=utf-8 | \"payload\":\"seventeen\""
            })
    void anyBodyRoundTrips(String sent, String body, String kept, String shown) throws IOException {
        List<String> headers = sent.equals("-") ? List.of() : List.of("Content-Type: " + sent);

        var response = request("POST /queues/any/messages", headers, body);
        assertStatus(201, response);
        String id = "\"id\":\"" + firstId("any") + "\"";
        assertThat(response.text()).isEqualTo("{" + id + "}\n");
        assertCanBeSentAgainAsShown();
        for (String line : List.of("GET /queues/any/messages", "POST /queues/any/receive")) {
            var received = request(line, List.of(), line.startsWith("POST") ? "" : null);
            assertStatus(200, received);
            assertThat(received.text())
                    .startsWith("{\"messages\":[{" + id + ",\"sentAt\":\"20")
                    .contains("\"contentType\":\"" + kept + "\"")
                    .contains("," + shown)
                    .endsWith(line.startsWith("POST") ? "}]}\n" : ",\"state\":\"ready\"}]}\n");
        }
    }

    private void assertCanBeSentAgainAsShown() throws IOException {
        JsonNode shown = json("GET /queues/any/messages", "").at("/messages/0");
        var again = new ObjectMapper().createObjectNode();
        for (String field : List.of("contentType", "payload", "payloadBase64")) {
            if (shown.has(field)) {
                again.set(field, shown.get(field));
            }
        }
        assertStatus(201, request("POST /queues/again/messages:batch", List.of(), "{\"messages\":[" + again + "]}"));
        JsonNode stored = json("GET /queues/again/messages", "").at("/messages/0");
        again.fieldNames()
                .forEachRemaining(
                        field -> assertThat(stored.get(field)).as(field).isEqualTo(shown.get(field)));
    }

    @Test
    void largeMessagesRoundTrip() throws IOException {
        String text = "h\u00e9 \"\\ \n\u0001 \ud83d\ude00".repeat(20_000);
        byte[] bytes = text.getBytes(StandardCharsets.UTF_16BE);
        RawHttp.once(http.address(), "POST /queues/q/messages", text);
        RawHttp.once(http.address(), "POST /queues/q/messages HTTP/1.1", List.of("Content-Type: image/png"), bytes);
        for (String line : List.of("GET /queues/q/messages", "POST /queues/q/receive?max=2")) {
            JsonNode messages = json(line, "").path("messages");
            assertThat(messages.path(0).path("payload").asText()).isEqualTo(text);
            assertThat(messages.path(1).path("payloadBase64").binaryValue()).isEqualTo(bytes);
        }
    }

    @Test
    void groupAndHeadersRoundTrip() throws IOException {
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.ISO_8859_1)) { // curl, Python
            byte[] header = "Message-Header: who=M\u00fcller".getBytes(charset);
            request("POST /queues/q/messages?group=a", List.of(new String(header, StandardCharsets.ISO_8859_1)), "1");
            assertThat(request("POST /queues/q/receive", "").text())
                    .contains(",\"group\":\"a\",\"headers\":{\"who\":\"M\u00fcller\"},\"payload\":1}");
        }
    }

    @Test
    void nonJsonIsReturnedAsBase64() throws IOException {
        var body = new byte[] {(byte) 0xff, 0, 1};
        RawHttp.once(http.address(), "POST /queues/default/messages HTTP/1.1", List.of(), body);
        RawHttp.once(http.address(), "POST /queues/default/messages", "hi");

        // The message is never dropped: /recieve also returns it with its content type.
        assertThat(request("GET /recieve", List.of(), null).text())
                .isEqualTo("{\"Data\":{\"contentType\":\"application/octet-stream\",\"payloadBase64\":\"/wAB\"}}\n");
        assertThat(request("GET /recieve", List.of(), null).text())
                .isEqualTo("{\"Data\":{\"contentType\":\"text/plain; charset=utf-8\",\"payloadBase64\":\"aGk=\"}}\n");
    }

    @Test
    void recieveShowsAnyJsonAsData() throws IOException {
        for (String json : List.of("[1, 2]", "\"text\"", "null", "{\"x\" : {\"y\":[ true ]} }")) {
            request("POST /queues/default/messages", List.of("Content-Type: application/json"), json);
            assertThat(request("GET /recieve", List.of(), null).text())
                    .isEqualTo("{\"Data\":" + json.replace(" ", "") + "}\n");
        }
    }

    @Test
    void batchIsAtomic() throws IOException {
        var batch =
                request("POST /queues/orders/messages:batch", List.of(), "[1, {\"a\":[\"],[\"]}, \"x,\\\"y\", [] ]");
        assertStatus(201, batch);
        long id = firstId("orders");
        assertThat(batch.text()).isEqualTo("{\"ids\":[\"%d\",\"%d\",\"%d\",\"%d\"]}\n", id, id + 1, id + 2, id + 3);

        var received = request("POST /queues/orders/receive?max=10", "");
        assertThat(received.json().findValues("payload"))
                .map(JsonNode::toString)
                .containsExactly("1", "{\"a\":[\"],[\"]}", "\"x,\\\"y\"", "[]");
        assertThat(request("POST /queues/orders/messages:batch", List.of(), "[]")
                        .text())
                .isEqualTo("{\"ids\":[]}\n");
        assertStatus(400, request("POST /queues/orders/messages:batch", List.of(), "{}"));
    }

    @Test
    void concurrentSettingChangesBothApply() throws Exception {
        node.configureQueue("orders", new QueueSettings(9, 9)).join();
        var threads = Executors.newFixedThreadPool(2);
        for (int limit = 1; limit <= 20; limit++) {
            String value = ":" + limit + "}";
            var messages = threads.submit(() -> request("PUT /queues/orders", List.of(), "{\"maxMessages\"" + value));
            var bytes = threads.submit(() -> request("PUT /queues/orders", List.of(), "{\"maxBytes\"" + value));
            assertStatus(204, messages.get());
            assertStatus(204, bytes.get());
            assertThat(node.queueStats("orders").settings()).isEqualTo(new QueueSettings(limit, limit));
        }
        threads.shutdown();
    }

    @Test
    void queueLifecycle() throws IOException {
        assertStatus(201, request("PUT /queues/orders", List.of(), "{\"maxMessages\":1}"));
        assertStatus(412, request("PUT /queues/orders", List.of("If-Match: \"1\""), "{\"maxMessages\":9}"));
        assertStatus(204, request("PUT /queues/orders", List.of(), "{\"maxMessages\":2}"));
        request("POST /queues/orders/messages", List.of(), "1");
        request("POST /queues/orders/messages", List.of(), "2");
        assertStatus(429, request("POST /queues/orders/messages", List.of(), "3"), "not-applied:queue-full");

        assertThat(request("GET /queues/orders", List.of(), null).text())
                .startsWith("{\"name\":\"orders\",\"depth\":2,")
                .endsWith(
                        "\"refused\":1,\"settings\":{\"maxMessages\":2,\"maxBytes\":0,\"maxDeliveries\":20,\"lease\":\"30s\",\"retryDelay\":\"1s\",\"maxRetryDelay\":\"5m\",\"delay\":\"0ms\",\"timeToLive\":\"0ms\",\"keepExpired\":false,\"deduplicationWindow\":\"10m\",\"paused\":false}}\n");
        assertThat(request("GET /queues", List.of(), null).text()).startsWith("{\"queues\":[{\"name\":\"orders\",");
        assertThat(request("DELETE /queues/orders/messages", List.of(), null).text())
                .isEqualTo("{\"purged\":2}\n");
        assertStatus(204, request("POST /queues/orders/receive", ""));
        assertStatus(204, request("DELETE /queues/orders", List.of(), null));
        assertStatus(404, request("DELETE /queues/orders", List.of(), null));
    }

    @ParameterizedTest
    @CsvSource({
        "POST /queues/none/receive?wait=20s,404",
        "GET /queues/none/messages,404",
        "DELETE /queues/none/messages,404",
        "GET /queues/none,404",
        "DELETE /queues/none,404",
        "POST /queues/b%20d/messages,400",
        "POST /queues/orders/messages?delay=5y,400",
        "POST /queues/orders/messages?ttl=x,400",
        "POST /queues/orders/receive?max=0,400",
        "POST /queues/orders/receive?max=1000,400",
        "GET /queues/orders/messages?limit=x,400",
        "PUT /queues/orders,400",
        "POST /queues/orders/lease,404",
        "POST /queues,405"
    })
    void invalidRequestsAreRejected(String line, int status) throws IOException {
        var response = request(line, List.of(), line.startsWith("PUT") ? "{\"colour\":3}" : "");

        assertStatus(status, response);
        assertThat(response.header("Content-Type")).isEqualTo("application/problem+json");
        assertThat(node.queues()).isEmpty();
    }

    @Test
    void snapshotCanBeRequested() throws IOException {
        assertStatus(204, request("POST /snapshot", ""));
    }
}
