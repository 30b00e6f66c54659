package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A worker that uses only HTTP: it leases, settles by receipt, and handles dead letters. */
class DeliveryRoutesTest {
    @AutoClose
    private final SingleNodeFixture lone = new SingleNodeFixture();

    private final HttpAdapter http = lone.serve();

    @BeforeEach
    void start() {
        lone.queue().sendAll(List.of("a", "b"));
    }

    private RawHttp.RawResponse request(String line, String body, String... headers) throws IOException {
        return RawHttp.once(http.address(), line, body, headers);
    }

    private String text(String line, String body, String... headers) throws IOException {
        return request(line, body, headers).text();
    }

    private String lease() throws IOException {
        RawHttp.RawResponse response = request("POST /queues/orders/lease?lease=5m", "");
        assertStatus(200, response);
        return receipts(response).get(0);
    }

    private static List<String> receipts(RawHttp.RawResponse response) throws IOException {
        return response.json().findValuesAsText("receipt");
    }

    private int settle(String receipt, String action) throws IOException {
        return request("POST /queues/orders/deliveries/" + receipt + "/" + action, "")
                .status();
    }

    @Test
    void aMessageIsLeasedAndAcknowledged() throws IOException {
        RawHttp.RawResponse leased = request("POST /queues/orders/lease?max=2", "");
        assertThat(leased.text()).contains("\"payload\":\"a\",\"receipt\":\"", "\"deliveryCount\":1},{\"id\":\"2\"");
        assertStatus(204, request("POST /queues/orders/lease", ""));
        assertThat(text("GET /queues/orders/messages?state=leased", null))
                .contains("\"state\":\"leased\",\"deliveryCount\":1,\"member\":\"node01\",\"leasedUntil\":\"20");
        assertThat(text("DELETE /queues/orders/messages/1", null))
                .contains("\"status\":409", "message 1 is leased until");

        String first = receipts(leased).get(0);
        String second = receipts(leased).get(1);
        assertThat(settle(first, "ack")).isEqualTo(204);
        assertThat(settle(first, "ack")).as("a retry after a lost response").isEqualTo(204);
        lone.replica.advanceTime(Duration.ofHours(1));
        lease();
        assertThat(settle(second, "ack"))
                .as("it was redelivered to another worker")
                .isEqualTo(409);
        assertThat(text("POST /queues/orders/deliveries:ack", "{\"receipts\":[\"" + first + "\",\"" + second + "\"]}"))
                .isEqualTo("{\"acked\":[\"" + first + "\"],\"stale\":[\"" + second + "\"]}\n");
    }

    @Test
    void poisonMessageIsInspectedAndRequeued() throws IOException {
        assertStatus(204, request("PUT /queues/orders", "{\"maxDeliveries\":1}"));
        assertThat(settle(lease(), "nack?error=no%20such%20customer")).isEqualTo(204);
        assertThat(text("GET /queues/orders", null)).contains("\"depth\":1", "\"dead\":1");
        assertThat(text("GET /queues/orders/messages", null)).doesNotContain("\"id\":\"1\"");
        assertThat(text("GET /queues/orders/messages?state=dead", null))
                .contains("\"id\":\"1\"", "\"state\":\"dead\"", "\"reason\":\"failed\",\"error\":\"no such customer\"");
        assertThat(text("POST /queues/orders/messages:requeue?id=1", "")).isEqualTo("{\"requeued\":1}\n");
        assertThat(settle(lease(), "reject?reason=never")).isEqualTo(204);
        assertStatus(204, request("DELETE /queues/orders/messages/1", null));
        assertStatus(404, request("DELETE /queues/orders/messages/1", null));
    }

    @Test
    void deadLetterIsEditedAndRequeued() throws IOException {
        assertStatus(404, request("POST /queues/orders/dead/1/requeue", "early"));
        assertThat(settle(lease(), "reject")).isEqualTo(204);
        assertThat(text("GET /queues/orders/messages?state=dead", null)).contains("\"diedAt\":\"20");
        assertThat(text("POST /queues/orders/dead/1/requeue", "")).contains("\"status\":400", "messages:requeue?id=1");
        assertThat(text("POST /queues/orders/dead/1/requeue", "{\"n\":1}")).isEqualTo("{\"requeued\":1}\n");
        assertThat(text("POST /queues/orders/lease", ""))
                .contains("\"id\":\"1\"", "application/json", "\"payload\":{\"n\":1}");
    }

    @Test
    void stuckLeaseShowsItsHolderAndIsReleased() throws IOException {
        String receipt = lease();
        assertStatus(400, request("POST /queues/orders/lease?consumer=a%0Ab", ""));
        assertStatus(200, request("POST /queues/orders/lease?consumer=mailer", ""));
        assertThat(text("GET /queues/orders/messages?from=2", null)).contains("\"holder\":\"mailer\"");
        assertThat(text("GET /queues/orders/consumers", null))
                .isEqualTo("{\"consumers\":[{\"name\":\"mailer\",\"member\":\"node01\",\"leased\":1,\"firstId\":\"2\"},"
                        + "{\"member\":\"node01\",\"leased\":1,\"firstId\":\"1\"}]}\n");
        assertStatus(404, request("GET /queues/none/consumers", null));

        assertStatus(204, request("POST /queues/orders/messages/1/release", ""));
        assertThat(request("POST /queues/orders/messages/1/release", "").status())
                .as("already ready")
                .isEqualTo(204);
        assertStatus(404, request("POST /queues/orders/messages/9/release", ""));
        assertThat(settle(receipt, "ack")).isEqualTo(409);
    }

    @Test
    void purgingDeadLettersKeepsOtherMessages() throws IOException {
        assertThat(settle(lease(), "reject")).isEqualTo(204);
        assertThat(text("DELETE /queues/orders/messages?state=dead", null)).isEqualTo("{\"purged\":1}\n");
        assertThat(text("GET /queues/orders", null)).contains("\"depth\":1", "\"dead\":0");
    }

    @Test
    void ackSendsAtomically() throws IOException {
        String receipt = lease();
        String sends = "{\"sends\":[{\"queue\":\"mails\",\"payload\":{\"to\":\"x\"}}]}";
        String ack = "POST /queues/orders/deliveries/" + receipt + "/ack";
        assertThat(text(ack, sends.replace("mails", ".."))).contains("treat it as a relative path");
        assertThat(text(ack, sends)).isEqualTo("{\"ids\":[\"1\"]}\n");
        assertThat(text(ack, sends)).isEqualTo("{\"ids\":[\"1\"]}\n");
        assertStatus(422, request(ack, sends.replace("x", "y")));
        assertStatus(400, request(ack, "{\"sends\":[{\"payload\":1}]}"));
        assertThat(text("POST /queues/mails/receive", "")).contains("\"payload\":{\"to\":\"x\"}");
    }

    @Test
    void idempotencyKeyDeduplicatesSends() throws IOException {
        for (int i = 0; i < 2; i++) {
            assertThat(text(
                            "POST /queues/orders/messages?group=c42",
                            "{\"a\":1}",
                            "Idempotency-Key: A-1",
                            "Message-Header: source=shop"))
                    .isEqualTo("{\"id\":\"3\"}\n");
        }
        assertThat(text(
                        "POST /queues/orders/messages:batch",
                        "{\"messages\":[{\"payload\":{\"a\":1},\"key\":\"B-1\",\"group\":\"c42\"},"
                                + "{\"payload\":\"x, y\",\"headers\":{\"source\":\"shop\"}},"
                                + "{\"payload\":{\"a\":1},\"key\":\"B-1\",\"group\":\"c42\"}]}"))
                .isEqualTo("{\"ids\":[\"4\",\"5\",\"4\"]}\n");
        assertStatus(
                400, request("POST /queues/orders/messages:batch", "{\"messages\":[{\"payload\":1,\"colour\":2}]}"));
        assertThat(lone.queue().size()).isEqualTo(5);
    }

    @Test
    void repeatedOrOversizedFieldsAreHandledCheaply() throws IOException {
        String headers =
                IntStream.range(0, 100_000).mapToObj(i -> "\"" + i + "\":\"\"").collect(Collectors.joining(","));
        assertThat(request(
                                "POST /queues/orders/messages:batch",
                                "{\"messages\":[{\"payload\":1,\"headers\":{" + headers + "}}]}")
                        .status())
                .isLessThan(500);
        assertThat(text("PUT /queues/orders", "{\"paused\":true,\"paused\":true}"))
                .contains("\"status\":400", "appears twice");
        String quoted = request(
                        "POST /queues/orders/messages:batch",
                        "{\"messages\":[{\"payload\":1,\"key\":[" + "0,".repeat(100_000) + "0]}]}")
                .text();
        assertThat(quoted).contains("\"status\":400").hasSizeLessThan(5_000);
    }

    @Test
    void allHeadersOfAMessageAreKept() throws IOException {
        RawHttp.RawResponse sent =
                request("POST /queues/orders/messages", "c", "Message-Header: source=shop", "Message-Header: trace=7");
        assertStatus(201, sent);
        assertThat(lone.queue().browse(3).get(2).headers())
                .containsEntry("source", "shop")
                .containsEntry("trace", "7");
    }

    @Test
    void releasedAndNackedMessagesAreRedelivered() throws IOException {
        String receipt = lease();
        assertThat(settle(receipt, "extend?lease=1h")).isEqualTo(204);
        assertThat(settle(receipt, "release")).isEqualTo(204);
        assertThat(settle(lease(), "nack?delay=0s")).isEqualTo(204);
        assertThat(text("POST /queues/orders/receive", "")).contains("\"payload\":\"a\"");

        assertStatus(204, request("PUT /queues/orders", "{\"retryDelay\":\"1h\",\"maxRetryDelay\":\"1h\"}"));
        for (String action : List.of("nack", "nack?error=no%20such%20customer")) {
            assertThat(settle(lease(), action)).isEqualTo(204);
            lone.replica.advanceTime(Duration.ofMinutes(40));
            assertStatus(204, request("POST /queues/orders/lease", ""));
            lone.replica.advanceTime(Duration.ofMinutes(20));
        }
    }

    @Test
    void browseStartsAtFromId() throws IOException {
        assertThat(text("GET /queues/orders/messages?from=2", null))
                .contains("\"id\":\"2\"")
                .doesNotContain("\"id\":\"1\"");
    }

    @Test
    void pausedQueueDeliversNothing() throws IOException {
        assertStatus(204, request("PUT /queues/orders", "{\"paused\":true}"));
        assertStatus(204, request("POST /queues/orders/lease", ""));
        assertStatus(204, request("POST /queues/orders/receive", ""));
        assertStatus(204, request("PUT /queues/orders", "{\"paused\":false}"));
        assertThat(settle(lease(), "ack")).isEqualTo(204);
    }

    @ParameterizedTest
    @CsvSource({
        "POST /queues/none/lease,404",
        "POST /queues/orders/lease?max=0,400",
        "POST /queues/orders/lease?lease=1ms,400",
        "POST /queues/orders/lease?lease=13h,400",
        "POST /queues/orders/lease?wait=1y,400",
        "POST /queues/orders/deliveries/x/ack,400",
        "POST /queues/orders/deliveries/x/eat,404",
        "POST /queues/orders/deliveries:ack,400",
        "POST /queues/orders/messages:requeue,400",
        "POST /queues/orders/messages:requeue?id=1&max=1,400",
        "POST /queues/orders/messages:requeue?id=-1,400",
        "DELETE /queues/orders/messages/x,400",
        "GET /queues/orders/messages?state=lost,400",
        "DELETE /queues/orders/messages?state=ready,400"
    })
    void invalidRequestsAreRejected(String line, int status) throws IOException {
        RawHttp.RawResponse response = request(line, line.startsWith("POST") ? "" : null);
        assertStatus(status, response);
        assertThat(response.header("Content-Type")).isEqualTo("application/problem+json");
        assertThat(lone.queue().size()).isEqualTo(2);
    }

    @Test
    void aPipelinedLeaseIsARun() throws IOException {
        assertStatus(400, request("POST /queues/orders/lease?pipelined=yes", ""));
        List<String> receipts = receipts(request("POST /queues/orders/lease?max=2&pipelined=true", ""));

        assertThat(settle(receipts.get(0), "release")).isEqualTo(204);

        assertThat(settle(receipts.get(1), "ack")).isEqualTo(409);
    }

    private RaftQueue<String> expiringInAnHour() {
        RaftQueue<String> queue = lone.node.queue("q", PayloadCodec.string());
        queue.changeSettings(Map.of("timeToLive", "1h"));
        queue.send("own", SendOptions.none().timeToLive(Duration.ofHours(1)));
        queue.send("first");
        queue.send("second");
        return queue;
    }

    private String pollAfterHours(RaftQueue<String> queue, int hours) {
        lone.replica.advanceTime(Duration.ofHours(hours));
        return queue.asBlockingQueue().poll();
    }

    @Test
    void aRepeatedCallExtendsTheTimeToLiveOnce() {
        RaftQueue<String> queue = expiringInAnHour();
        queue.extendTimeToLive(Duration.ofHours(10));
        assertThat(pollAfterHours(queue, 9)).isEqualTo("first");

        queue.extendTimeToLive(Duration.ofHours(10));
        assertThat(pollAfterHours(queue, 2)).isNull();
    }

    @Test
    void httpExtendsTheTimeToLiveWithTheOption() throws IOException {
        RaftQueue<String> queue = expiringInAnHour();
        assertStatus(400, request("PUT /queues/q?extendWaiting=true", "{\"timeToLive\":\"1m\"}"));
        assertStatus(400, request("PUT /queues/q?extendWaiting=true", "{}"));
        assertStatus(204, request("PUT /queues/q?extendWaiting=true", "{\"timeToLive\":\"0s\",\"maxDeliveries\":3}"));

        assertThat(pollAfterHours(queue, 100)).isEqualTo("first");
        assertThat(queue.settings()).containsEntry("maxDeliveries", "3");
    }

    /** A longer time to live reaches the waiting messages only on request. */
    @Test
    void httpDoesNotExtendTheTimeToLiveWithoutTheOption() throws IOException {
        RaftQueue<String> queue = expiringInAnHour();
        assertStatus(204, request("PUT /queues/q", "{\"timeToLive\":\"10h\"}"));

        assertThat(pollAfterHours(queue, 2)).isNull();
    }
}
