package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How ambiguous bodies are stored, and what the {@code Read-As} header reports about them. Uses a real node. */
class ReadAsTest extends ServedNodeFixture {
    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        messages       | application/json         | {"a":NaN}                       | bytes; note="delivered as payloadBase64, because it is not JSON: Non-standard token 'NaN'
        messages       | application/json         | "half \\ud83d"                  | json; note="it has an unpaired surrogate
        messages       | text/plain;charset=UTF-8 | [1]                             | text; note="it is JSON: with Content-Type: application/json
        messages       | text/plain;charset=UTF-8 | 17                              | text
        messages       | text/plain               | {"a":1}                         | text
        messages       | image/png                | {"a":1}                         | bytes
        messages:batch | application/json         | [{"payload":"x","key":"A-1"}]   | payloads; note="each element is a payload as a whole; to add a key
        messages:batch | application/json         | [{"load":"x","key":"A-1"},2]    | payloads
        messages:batch | application/json         | {"messages":[{"payload":"x"}]}  | messages
        """)
    void responseReportsHowBodyWasParsed(String route, String type, String body, String readAs) throws IOException {
        RawHttp.RawResponse response = request("POST /queues/q/" + route, List.of("Content-Type: " + type), body);
        assertStatus(201, response);
        assertThat(response.header("Read-As")).startsWith(readAs);
        assertThat(response.header("Read-As").contains("note=")).isEqualTo(readAs.contains("note="));
    }

    @Test
    void aCommentNamesWhatWasDropped() throws IOException {
        RawHttp.RawResponse response = request("POST /send", List.of(), "{\"m\\u0000\\r\\nX: \\\"é\":1,\"Data\":{}}");
        assertStatus(201, response);
        assertThat(response.header("Read-As"))
                .isEqualTo("comment; note=\"dropped \\\"m???X: \\\"?\\\", \\\"Data\\\";"
                        + " POST /queues/default/messages takes any message\"");
        assertThat(request("POST /send", List.of(), "{\"author\":\"a\"}").header("Read-As"))
                .isEqualTo("comment");
    }

    @Test
    void byteOrderMarkIsSkipped() throws IOException {
        request("POST /queues/default/messages", List.of(), "\ufeff{\"n\":1}");
        request("POST /queues/default/messages:batch", List.of(), "\ufeff[2]");
        request("POST /queues/default/messages:batch", List.of(), "\ufeff{\"messages\":[{\"payload\":3}]}");
        request("POST /send", List.of(), "\ufeff{\"author\":\"a\"}");
        assertThat(request("POST /queues/default/receive?max=9", List.of(), "\ufeff{}")
                        .text())
                .contains("\"payload\":{\"n\":1}", "\"payload\":2", "\"payload\":3", "\"payload\":{\"author\":\"a\"}");
    }

    @Test
    void quotedIdempotencyKeyIsUnquoted() throws IOException {
        String first = request("POST /queues/q/messages", List.of("Idempotency-Key: A-1"), "x")
                .text();
        assertThat(request("POST /queues/q/messages", List.of("Idempotency-Key: \"A-1\""), "x")
                        .text())
                .isEqualTo(first);
        request("POST /queues/q/messages", List.of("Idempotency-Key: \"a \\\"b\\\\\""), "x");
        assertThat(request("POST /queues/q/receive?max=9", "").text())
                .contains("\"key\":\"A-1\"", "\"key\":\"a \\\"b\\\\\"");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        source=shop, kind=order    | {"kind":"order","source":"shop"}
        a=1, b=, größe=3           | {"a":"1","b":"","größe":"3"}
        note=Hello, world          | {"note":"Hello, world"}
        tracestate=a=1,b=2         | {"tracestate":"a=1,b=2"}
        cache=max-age=5, s=3       | {"cache":"max-age=5, s=3"}
        a=1, a=2                   | {"a":"1, a=2"}
        to=5 Main St, apt=4        | {"to":"5 Main St, apt=4"}
        """)
    void joinedMessageHeadersAreSplit(String header, String kept) throws IOException {
        byte[] sent = ("Message-Header: " + header).getBytes(StandardCharsets.UTF_8);
        request("POST /queues/q/messages", List.of(new String(sent, StandardCharsets.ISO_8859_1)), "x");
        assertThat(request("POST /queues/q/receive", "").text()).contains("\"headers\":" + kept);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Sec-Fetch-Mode: cors", "User-Agent: Deno/2.1.4", "User-Agent: Bun/1.1.42"})
    void headersJoinedByFetchAreSplitDespiteSpaces(String fetch) throws IOException {
        request("POST /queues/q/messages", List.of(fetch, "Message-Header: who=John Doe, source=shop"), "x");
        assertThat(request("POST /queues/q/receive", "").text())
                .contains("\"headers\":{\"source\":\"shop\",\"who\":\"John Doe\"}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Sec-Fetch-Mode: cors", "User-Agent: curl/8.5.0"})
    void headersInJsonMeanTheSameFromEveryClient(String client) throws IOException {
        String json = "Message-Headers: {\"filter\": \"color, size=L\", \"who\": \"J\\u00f6rg\"}";
        request("POST /queues/q/messages", List.of(client, json), "x");

        assertThat(request("POST /queues/q/receive", "").text())
                .contains("\"headers\":{\"filter\":\"color, size=L\",\"who\":\"Jörg\"}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=1", "[]", "{\"a\":1}", "{\"kind\":\"twice\"}"})
    void malformedHeadersInJsonAreRejected(String value) throws IOException {
        RawHttp.RawResponse response =
                request("POST /queues/q/messages", List.of("Message-Header: kind=a", "Message-Headers: " + value), "x");

        assertStatus(400, response, "Message-Headers");
    }

    /** The first send is what release 97e8cd0 stored for the request that is then retried. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        A-1   | text/plain | filter=color, size=L
        A-1   | */*        | a=1
        A-1   | image/*    | filter=color, size=L
        """)
    void keyedRetryAcrossAnUpgradeIsADuplicate(String key, String type, String header) throws IOException {
        String[] pair = header.split("=", 2);
        var stored = new EncodedMessage(0, new byte[] {'x'}, type, Map.of(), Instant.EPOCH, null);
        RaftQueue<EncodedMessage> queue = node.queue("q", PayloadCodec.raw());
        long id = queue.send(stored, SendOptions.none().key(key).header(pair[0], pair[1]));
        List<String> headers = List.of("Idempotency-Key: " + key, "Content-Type: " + type, "Message-Header: " + header);

        assertThat(request("POST /queues/q/messages", headers, "x").text()).contains("\"id\":\"" + id + "\"");
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void keyedSendWithOtherHeadersIsStillRejected() throws IOException {
        request("POST /queues/q/messages", List.of("Idempotency-Key: k", "Message-Header: a=1, b=2"), "x");

        assertStatus(
                422,
                request("POST /queues/q/messages", List.of("Idempotency-Key: k", "Message-Header: a=1, b=3"), "x"));
    }

    @Test
    void headersUpToDocumentedLimitAreAccepted() throws IOException {
        String value = "v".repeat((64 << 10) - 100);
        List<String> many = IntStream.range(0, 100)
                .mapToObj(i -> "Message-Header: h" + i + "=" + i)
                .toList();
        for (List<String> headers : List.of(many, List.of("Message-Header: note=" + value))) {
            assertThat(request("POST /queues/q/messages", headers, "x").text()).contains("\"id\"");
        }
    }

    @Test
    void listingThatIsCutSaysWhereToContinue() throws IOException {
        request("POST /queues/q/messages:batch", List.of(), "[1,2,3]");

        assertThat(request("GET /queues/q/messages?limit=2", "").header("Next-From"))
                .isEqualTo(String.valueOf(firstId("q") + 2));
        assertThat(request("GET /queues/q/messages?limit=3", "").header("Next-From"))
                .isNull();
    }

    @Test
    void batchErrorReportsPosition() throws IOException {
        assertThat(request("POST /queues/q/messages:batch", List.of(), "[{\"id\":1},\n{\"id\":2,}]")
                        .text())
                .contains("line 2, column");
    }
}
