package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.node.LoneNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client in any language repeats what had no answer, without keys. */
class NumberedRequestTest {
    private static final String SESSION = "5a0f5d0e-4c1b-4f5e-9d59-0a4f8e0c7b11";

    private final LoneNode lone = new LoneNode();
    private final HttpAdapter http =
            HttpAdapter.builder(lone.node).address("localhost:0").start();

    @AfterEach
    void close() {
        http.close();
        lone.close();
    }

    private RawHttp.Answer request(String line, String session, String number, String body) throws IOException {
        List<String> headers = new ArrayList<>();
        if (session != null) {
            headers.add("Raftqueue-Session: " + session);
        }
        if (number != null) {
            headers.add("Raftqueue-Request: " + number);
        }
        return RawHttp.once(http.address(), line + " HTTP/1.1", headers, body.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void aRepeatedRequestHasItsFirstAnswer() throws IOException {
        String send = "POST /queues/orders/messages";
        String batch = "POST /queues/orders/messages:batch";
        assertThat(request(send, SESSION, "1", "a").text()).contains("\"id\":\"1\"");
        assertThat(request(send, SESSION, "1", "a").text()).contains("\"id\":\"1\"");
        assertThat(request(batch, SESSION, "2", "[{\"body\":1},{\"body\":2}]").text())
                .contains("[\"2\",\"3\"]");
        assertThat(request(batch, SESSION, "2", "[{\"body\":1},{\"body\":2}]").text())
                .contains("[\"2\",\"3\"]");
        assertThat(request("DELETE /queues/orders/messages", SESSION, "3", "").text())
                .contains("3");
        assertThat(request(send, SESSION, "4", "b").text()).contains("\"id\":\"4\"");
        assertThat(request("DELETE /queues/orders/messages", SESSION, "3", "").status())
                .as("a late copy purges nothing")
                .isEqualTo(504);
        assertThat(lone.queue().size()).isEqualTo(1);
    }

    /** A late copy must not store what its client was told is not stored. */
    @Test
    void aRefusalIsAnAnswerToo() throws IOException {
        String send = "POST /queues/orders/messages";
        lone.queue().configure(settings -> settings.maxMessages(1));
        lone.queue().send("first");
        assertThat(request(send, SESSION, "1", "a").status()).isEqualTo(429);
        assertThat(lone.queue().poll()).isEqualTo("first");
        assertThat(request(send, SESSION, "1", "a").status()).isEqualTo(429);
        assertThat(request(send, SESSION + "-2", "1", "a").status()).isEqualTo(201);
    }

    @Test
    void aRepeatedCommentIsStoredOnce() throws IOException {
        for (int i = 0; i < 2; i++) {
            assertThat(request("POST /send", SESSION, "1", "{\"author\":\"Ada\"}")
                            .status())
                    .isEqualTo(201);
        }
        assertThat(lone.node.queue(SeedRoutes.QUEUE, String.class).size()).isEqualTo(1);
    }

    /** Whoever numbers a request will repeat it. */
    @Test
    void aRequestThatWouldBeAppliedAgainTakesNoNumber() throws IOException {
        lone.queue().send("first");
        for (String line : List.of(
                "POST /queues/orders/receive",
                "POST /queues/orders/lease",
                "GET /recieve",
                "GET /queues/orders/messages",
                "DELETE /queues/orders")) {
            RawHttp.Answer answer = request(line, SESSION, "1", "");
            assertThat(answer.status()).as(line).isEqualTo(400);
            assertThat(answer.text()).contains("nothing was done", "Raftqueue-Session");
        }
        assertThat(lone.queue().poll()).isEqualTo("first");
    }

    @Test
    void malformedNumbersAreRefused() throws IOException {
        String send = "POST /queues/orders/messages";
        assertThat(request(send, SESSION, null, "a").status()).isEqualTo(400);
        assertThat(request(send, null, "1", "a").status()).isEqualTo(400);
        assertThat(request(send, "short", "1", "a").status()).isEqualTo(400);
        assertThat(request(send, SESSION, "0", "a").status()).isEqualTo(400);
        assertThat(request(send, SESSION, "7", "a").status())
                .as("a session begins with 1")
                .isEqualTo(504);
        assertThat(lone.queue().size()).isZero();
    }
}
