package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.internal.http.routes.CommentRoutes;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client in any language can safely retry numbered requests, without idempotency keys. */
class NumberedRequestTest {
    private static final String SESSION = "5a0f5d0e-4c1b-4f5e-9d59-0a4f8e0c7b11";
    private static final String SESSION_OVER = "may-have-been-applied:session-over";

    @AutoClose
    private final SingleNodeFixture lone = new SingleNodeFixture();

    private final HttpAdapter http = lone.serve();

    private RawHttp.RawResponse request(String line, String session, String number, String body) throws IOException {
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
    void retryReturnsOriginalResponse() throws IOException {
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
        assertThat(request("DELETE /queues/orders/messages", SESSION, "3", "").text())
                .as("a delayed duplicate purges nothing")
                .contains(SESSION_OVER);
        assertThat(lone.queue().size()).isEqualTo(1);
    }

    /** A delayed duplicate must not store a message that its client was told was not stored. */
    @Test
    void retryReturnsOriginalRejection() throws IOException {
        String send = "POST /queues/orders/messages";
        lone.queue().configure(settings -> settings.maxMessages(1));
        lone.queue().send("first");
        assertStatus(429, request(send, SESSION, "1", "a"));
        assertThat(lone.queue().poll()).isEqualTo("first");
        assertStatus(429, request(send, SESSION, "1", "a"));
        assertStatus(201, request(send, SESSION + "-2", "1", "a"));
    }

    /** Clients retry other 429 responses with the same number, which here would loop forever. */
    @Test
    void fullKeyTableIsReportedAsQueueFull() throws IOException {
        lone.replica.nextResult.set(new Result.Refused(Result.Refusal.TOO_MANY_KEYS));
        assertThat(request("POST /queues/orders/messages", SESSION, "1", "a").text())
                .contains("not-applied:queue-full", "limit on idempotency keys");
    }

    @Test
    void duplicateDoesNotDeleteMessageThatWasMissing() throws IOException {
        String delete = "DELETE /queues/orders/messages/2";
        lone.queue().send("first");
        assertStatus(404, request(delete, SESSION, "1", ""));
        lone.queue().send("second");
        assertStatus(404, request(delete, SESSION, "1", ""));
        assertStatus(204, request(delete, SESSION, "2", ""));
        assertStatus(204, request(delete, SESSION, "2", ""));
    }

    @Test
    void duplicateDoesNotDeleteMessageThatWasLeased() throws Exception {
        String delete = "DELETE /queues/orders/messages/1";
        lone.queue().send("first");
        Delivery<String> leased = lone.queue().lease();
        assertStatus(409, request(delete, SESSION, "1", ""));
        leased.release();
        assertStatus(409, request(delete, SESSION, "1", ""));
        assertThat(lone.queue().poll()).isEqualTo("first");
        assertStatus(409, request(delete, SESSION, "1", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE /queues/orders/messages",
                "DELETE /queues/orders/messages?state=dead",
                "POST /queues/orders/messages:requeue?max=5"
            })
    void queueExistenceIsPartOfOriginalResponse(String line) throws IOException {
        assertStatus(404, request(line, SESSION, "1", ""));
        lone.queue().configure(settings -> settings.maxMessages(1));
        assertStatus(404, request(line, SESSION, "1", ""));
        assertStatus(200, request(line, SESSION, "2", ""));
        lone.node.deleteQueue("orders").join();
        assertStatus(200, request(line, SESSION, "2", ""));
    }

    /** On a full disk, the failure is recorded without its error text. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retriedNackIsUnaffectedByDiskState(boolean fullAtFirst) throws Exception {
        lone.queue().send("first");
        String nack = "POST /queues/orders/deliveries/" + lone.queue().lease().receipt() + "/nack?delay=0&error=late";
        lone.replica.full(fullAtFirst);
        assertStatus(204, request(nack, SESSION, "1", ""));
        assertThat(lone.queue().lease().deliveryCount()).isEqualTo(2);
        lone.replica.full(!fullAtFirst);
        assertStatus(204, request(nack, SESSION, "1", ""));
    }

    @Test
    void aRepeatedCommentIsStoredOnce() throws IOException {
        for (int i = 0; i < 2; i++) {
            assertStatus(201, request("POST /send", SESSION, "1", "{\"author\":\"Ada\"}"));
        }
        assertThat(lone.node.queue(CommentRoutes.QUEUE, String.class).size()).isEqualTo(1);
    }

    /** A client that numbers a request will retry it. */
    @Test
    void nonIdempotentRoutesRejectNumbers() throws IOException {
        lone.queue().send("first");
        for (String line : List.of(
                "POST /queues/orders/receive",
                "POST /queues/orders/lease",
                "GET /recieve",
                "GET /queues/orders/messages",
                "DELETE /queues/orders")) {
            RawHttp.RawResponse response = request(line, SESSION, "1", "");
            assertThat(response.status()).as(line).isEqualTo(400);
            assertThat(response.text()).contains("nothing was done", "Raftqueue-Session");
        }
        assertThat(lone.queue().poll()).isEqualTo("first");
    }

    @Test
    void malformedNumbersAreRejected() throws IOException {
        String send = "POST /queues/orders/messages";
        assertStatus(400, request(send, SESSION, null, "a"));
        assertStatus(400, request(send, null, "1", "a"));
        assertStatus(400, request(send, "short", "1", "a"));
        assertStatus(400, request(send, SESSION, "0", "a"));
        assertThat(request(send, SESSION, "7", "a").text())
                .as("a session starts at 1, and retrying does not help")
                .contains(SESSION_OVER);
        assertThat(request(send + ":batch", SESSION, "1", "[]").status())
                .as("an empty batch would not start a session")
                .isEqualTo(400);
        assertThat(lone.queue().size()).isZero();
    }
}
