package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Priorities, names, times, delivery limits and dead-letter queues over HTTP, on a real node. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class JobRoutesTest extends ServedNodeFixture {
    private final RaftQueue<String> queue = node.queue(name, PayloadCodec.string());

    /** In the body, an apostrophe stands for a quotation mark. */
    private static RawHttp.RawResponse request(HttpAdapter to, String line, String body, String... headers)
            throws IOException {
        return RawHttp.once(to.address(), line, body.replace('\'', '"'), headers);
    }

    private static String text(RawHttp.RawResponse response) {
        return response.text().strip().replace('"', '\'');
    }

    private RawHttp.RawResponse send(String query, String body, String... headers) throws IOException {
        return request("POST " + path + "/messages" + query, body, headers);
    }

    private String lease() throws IOException {
        return path + "/deliveries/"
                + json("POST " + path + "/lease?wait=20s", "")
                        .at("/messages/0/receipt")
                        .asText();
    }

    @Test
    void higherPrioritiesLeaveFirst() throws IOException {
        send("", "bulk");
        send("?priority=5", "soon");
        json("POST " + path + "/messages:batch", "{'messages':[{'priority':9,'headers':{'a':'b'},'payload':'now'}]}");

        JsonNode listed = json("GET " + path + "/messages", "").path("messages");
        assertThat(listed.findValuesAsText("priority")).containsExactly("5", "9");
        assertThat(listed.findValues("headers").toString()).isEqualTo("[{\"a\":\"b\"}]");
        for (String expected : List.of("now", "soon", "bulk")) {
            assertThat(json("POST " + path + "/receive", "")
                            .at("/messages/0/payload")
                            .asText())
                    .isEqualTo(expected);
        }
    }

    @Test
    void namedMessagesAreReplacedKeptFoundAndCancelled() throws IOException {
        String named = "?name=a%2F..%20%C3%A4";
        assertThat(text(send(named, "first"))).isEqualTo("{'id':'1','status':'stored'}");
        lease();
        assertThat(text(send(named, "second"))).isEqualTo("{'id':'2','status':'stored','leasedId':'1'}");
        assertThat(text(send(named, "third")))
                .isEqualTo("{'id':'3','status':'replaced','replacedId':'2','leasedId':'1'}");
        RawHttp.RawResponse kept = send(named + "&keepExisting=true", "fourth");
        assertThat(text(kept)).isEqualTo("{'id':'3','status':'kept','leasedId':'1'}");
        assertThat(kept.header("Send-Status")).isEqualTo("kept");

        JsonNode found = json("GET " + path + "/messages:find" + named, "");
        assertThat(found.path("name").asText()).isEqualTo("a/.. ä");
        assertThat(found).isEqualTo(json("GET " + path + "/messages/3", ""));
        assertThat(json("GET " + path + "/messages:search" + named + "&state=ready", "")
                        .findValuesAsText("payload"))
                .containsExactly("third");

        String cancel = "POST " + path + "/messages:cancel" + named;
        assertThat(text(request(cancel, ""))).isEqualTo("{'cancelled':true,'id':'3','leasedId':'1'}");
        assertThat(text(request(cancel, ""))).isEqualTo("{'cancelled':false,'leasedId':'1'}");
        assertStatus(404, request("GET " + path + "/messages:find?name=other", ""));
        assertStatus(404, request("POST /queues/absent/messages:cancel?name=a", ""));
        assertStatus(400, request("POST " + path + "/messages:cancel", ""), "name is missing");
        assertStatus(400, request("POST " + path + "/messages:cancel?name=", ""), "name");
        assertStatus(400, request("GET " + path + "/messages:find?name=", ""), "name");
    }

    @Test
    void aTimeMayHaveAnyOffset() throws IOException {
        Instant at = Instant.now().plus(Duration.ofDays(2)).truncatedTo(ChronoUnit.SECONDS);
        var local = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss").withZone(ZoneOffset.UTC);
        String east = local.format(at.plus(Duration.ofMinutes(330)));
        for (String text : List.of(
                at.toString(),
                east + "+05:30",
                east + ".000%2B05:30",
                east.replace("T", "%20") + "+05:30",
                local.format(at.minus(Duration.ofHours(23))) + ".5-23:00")) {
            String id = json("POST " + path + "/messages?at=" + text, "later")
                    .path("id")
                    .asText();
            assertThat(Instant.parse(json("GET " + path + "/messages/" + id, "")
                            .path("delayedUntil")
                            .asText()))
                    .as(text)
                    .isBetween(at.minusSeconds(120), at.plusSeconds(120));
        }
        send("?at=1999-01-01T00:00:00Z", "now");
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void invalidSendsAreRefusedByName() throws IOException {
        String future = "2999-01-01T00:00:00Z";
        Map<String, String> causes = Map.ofEntries(
                Map.entry("priority=10", "priority"),
                Map.entry("priority=-1", "priority"),
                Map.entry("priority=1&group=g", "priority"),
                Map.entry("name=", "name"),
                Map.entry("name=a&group=g", "name"),
                Map.entry("keepExisting=true", "keepExisting"),
                Map.entry("at=tomorrow", "at is"),
                Map.entry("at=" + future, "at is"),
                Map.entry("at=2026-02-30T00:00:00Z", "its day"),
                Map.entry("delay=1s&at=" + future, "delay"));
        for (var query : causes.entrySet()) {
            assertStatus(400, send("?" + query.getKey(), "a"), query.getValue());
        }
        for (String field : List.of(
                "'priority':10",
                "'priority':'1'",
                "'name':1",
                "'keepExisting':'yes'",
                "'keepExisting':true",
                "'at':'soon'",
                "'headers':{':name':'a'}")) {
            String cause = field.substring(1, field.indexOf('\'', 1)).replace("headers", ":name");
            assertStatus(
                    400,
                    request(
                            "POST " + path + "/messages:batch",
                            "{'messages':[{'payload':1},{'payload':2," + field + "}]}"),
                    cause);
            assertStatus(
                    400,
                    request(
                            "POST /messages",
                            "{'sends':[{'queue':'" + name + "','payload':1},{'queue':'" + name + "','payload':2,"
                                    + field + "}]}"),
                    cause);
        }
        assertStatus(400, request("POST /messages", "{'sends':[]}"), "sends is empty");
        assertThat(node.queueStats(name)).isNull();
    }

    @Test
    void aDuplicateIsReportedInAHeader() throws IOException {
        assertThat(send("", "a", "Idempotency-Key: k").header("Send-Status")).isEqualTo("stored");
        RawHttp.RawResponse again = send("", "a", "Idempotency-Key: k");
        assertStatus(201, again);
        assertThat(text(again)).isEqualTo("{'id':'1'}");
        assertThat(again.header("Send-Status")).isEqualTo("duplicate");

        String batch = "POST " + path + "/messages:batch";
        String messages = "{'messages':[{'payload':1,'key':'b'},{'payload':1,'key':'b'}]}";
        RawHttp.RawResponse first = request(batch, messages);
        assertThat(text(first)).isEqualTo("{'ids':['2','2']}");
        assertThat(first.header("Send-Status")).isEqualTo("stored=1, duplicate=1");
        assertThat(json(batch + "?results=true", messages).findValuesAsText("status"))
                .containsExactly("duplicate", "duplicate");
        assertThat(json(batch, "{'messages':[{'payload':1,'name':'n'},{'payload':2,'name':'n'}]}")
                        .findValuesAsText("status"))
                .containsExactly("stored", "replaced");
    }

    @Test
    void keyedSendsWorkDuringARollingUpgrade() throws IOException {
        try (var old = new SingleNodeFixture()) {
            HttpAdapter adapter = old.serve();
            old.replica.formatLevel(CommandCodec.LEVEL_6);
            for (int attempt = 0; attempt < 2; attempt++) {
                RawHttp.RawResponse sent = request(adapter, "POST /queues/q/messages", "a", "Idempotency-Key: k");
                assertThat(text(sent)).isEqualTo("{'id':'1'}");
                assertThat(sent.header("Send-Status")).isNull();
                assertThat(text(request(
                                adapter, "POST /queues/q/messages:batch", "{'messages':[{'payload':1,'key':'b'}]}")))
                        .isEqualTo("{'ids':['2']}");
            }
            assertStatus(503, request(adapter, "POST /queues/q/messages?name=a", "a"));
        }
    }

    @Test
    void numberedRequestsAreAppliedOnce() throws IOException {
        String session = "Raftqueue-Session: " + UUID.randomUUID();
        String sends =
                "{'sends':[{'queue':'" + name + "','payload':1,'name':'n'},{'queue':'" + name + "-2','payload':2}]}";
        List<List<String>> requests = List.of(
                List.of(
                        "POST /messages",
                        sends,
                        "{'ids':['1','1'],'results':[{'id':'1','status':'stored'},{'id':'1','status':'stored'}]}"),
                List.of(
                        "POST " + path + "/messages?name=n&at=" + Instant.now().plusSeconds(999),
                        "b",
                        "{'id':'2','status':'replaced','replacedId':'1'}"),
                List.of("POST " + path + "/messages:cancel?name=n", "", "{'cancelled':true,'id':'2'}"));
        for (int number = 1; number <= requests.size(); number++) {
            List<String> each = requests.get(number - 1);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThat(text(request(each.get(0), each.get(1), session, "Raftqueue-Request: " + number)))
                        .isEqualTo(each.get(2));
            }
        }
        assertThat(node.queue(name + "-2", PayloadCodec.raw()).size()).isEqualTo(1);
    }

    @Test
    void aSendToSeveralQueuesNeedsRoleAndCapacityInEach(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("access.txt");
        String token = "Authorization: Bearer " + AccessFile.addToken(file, "shop", List.of("send", name));
        String own = "{'queue':'" + name + "','payload':1}";
        String other = "{'queue':'" + name + "-2','payload':2}";
        try (HttpAdapter guarded = Loopback.serve(node, file)) {
            assertStatus(403, request(guarded, "POST /messages", "{'sends':[" + own + "," + other + "]}", token));
            assertStatus(201, request(guarded, "POST /messages", "{'sends':[" + own + "]}", token));
        }
        json("PUT " + path + "-2", "{'maxMessages':1}");
        assertStatus(429, request("POST /messages", "{'sends':[" + own + "," + other + "," + other + "]}"));
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void aDeadLetterQueueNeedsTheSendRole(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("access.txt");
        String dead = name + "-dead";
        String own = "Authorization: Bearer " + AccessFile.addToken(file, "own", List.of("admin", name));
        String both = "Authorization: Bearer " + AccessFile.addToken(file, "both", List.of("admin", name + "*"));
        String setting = "'deadLetterQueue':'" + dead + "'";
        json("PUT /queues/" + dead, "");
        try (HttpAdapter guarded = Loopback.serve(node, file)) {
            for (String body : List.of("{" + setting + "}", "{" + setting + ",'labels':{'a':'b'}}")) {
                assertStatus(403, request(guarded, "PUT " + path, body, own));
            }
            assertThat(node.queueStats(name)).isNull();
            assertStatus(201, request(guarded, "PUT " + path, "{" + setting + "}", both));
            for (String body : List.of("{'lease':'1m'}", "{'deadLetterQueue':null}")) {
                assertStatus(204, request(guarded, "PUT " + path, body, own));
            }
        }
    }

    /** Its stats show no available message, so it would repeat an early response's request without pause. */
    @Test
    void aTakerOfProtocol1IsNotWokenWhileMaxLeasedIsReached() throws IOException {
        json("PUT " + path, "{'maxLeased':1,'lease':'1h'}");
        queue.sendAll(List.of("a", "b"));
        lease();
        Duration wait = Duration.ofMillis(500);
        byte[] request =
                new ClientRequest.Await(List.of(new ClientRequest.Watch(name, false)), wait.toMillis()).encode(1, null);

        long start = System.nanoTime();
        RawHttp.RawResponse response = RawHttp.once(
                http.address(), "POST /client HTTP/1.1", List.of("Content-Type: application/octet-stream"), request);

        assertStatus(200, response);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(wait);
    }

    @Test
    void settlementsTakeTheNewOptions() throws IOException {
        queue.sendAll(List.of("a", "b"));
        json("POST " + lease() + "/nack?delay=1h&error=busy", "");
        JsonNode failed = json("GET " + path + "/messages/1", "");
        assertThat(failed.path("error").asText()).isEqualTo("busy");
        assertThat(Instant.parse(failed.path("delayedUntil").asText()))
                .isAfter(Instant.now().plusSeconds(3_000));

        String ack = "POST " + lease() + "/ack";
        String sends = "{'sends':[{'queue':'" + name + "','payload':1,'name':'n','priority':3,'at':'"
                + Instant.now().plusSeconds(999) + "'}]}";
        assertThat(json(ack, sends)).isEqualTo(json(ack, sends));
        assertThat(text(request("GET " + path + "/messages:find?name=n", "")))
                .contains("'priority':3", "'state':'delayed'");
    }

    @Test
    void settingsAppearOnlyWhileSet() throws IOException {
        json("PUT " + path + "-dead", "");
        JsonNode defaults = json("GET " + path + "-dead", "").path("settings");
        String all = "'rateLimit':'10/s','maxLeased':3,'deadLetterQueue':'" + name + "-dead','maxMessageBytes':4";
        json("PUT " + path, "{" + all + "}");
        assertThat(text(request("GET " + path, ""))).endsWith("'paused':false," + all + "}}");
        assertStatus(413, send("", "12345"));

        for (String invalid : List.of(
                "'rateLimit':'fast'",
                "'rateLimit':10",
                "'maxLeased':100001",
                "'maxLeased':'3'",
                "'maxMessageBytes':2147483648",
                "'deadLetterQueue':'absent'",
                "'deadLetterQueue':'" + name + "'",
                "'deadLetterQueue':{}",
                "'fifo':true",
                "'fifo':1",
                "'labels':[]")) {
            assertStatus(
                    400,
                    request("PUT " + path, "{'paused':true," + invalid + "}"),
                    invalid.substring(1, invalid.indexOf('\'', 1)));
        }
        json("PUT " + path, "{'rateLimit':null,'maxLeased':0,'deadLetterQueue':'','maxMessageBytes':null}");
        assertThat(json("GET " + path, "").path("settings")).isEqualTo(defaults);
    }

    @Test
    void fifoAndLabelsAreShownAndCopied() throws IOException {
        assertStatus(400, request("PUT " + path, "{'fifo':true,'deadLetterQueue':'absent'}"), "deadLetterQueue");
        assertThat(node.queueStats(name)).isNull();
        assertStatus(201, request("PUT " + path, "{'fifo':true,'lease':'5s','labels':{'tag:a':'1','tag:b':'2'}}"));
        json("PUT " + path, "{'labels':{'tag:a':null,'tag:c':''}}");
        assertThat(text(request("GET " + path, "")))
                .contains("'lease':'5s'")
                .endsWith("'fifo':true,'labels':{'tag:b':'2','tag:c':''}}}");

        JsonNode settings = json("GET " + path, "").path("settings");
        json("PUT " + path + "-copy", settings.toString());
        assertThat(json("GET " + path + "-copy", "").path("settings")).isEqualTo(settings);
    }

    private JsonNode overview() throws IOException {
        return json("GET /overview?queue=" + name, "");
    }

    @Test
    void theOverviewNamesTheLimitThatHoldsMessagesBack() throws IOException {
        json("PUT " + path, "{'maxLeased':1}");
        queue.sendAll(List.of("a", "b", "c"));
        assertThat(overview().findValues("heldBackBy")).isEmpty();
        String delivery = lease();
        await().untilAsserted(() ->
                assertThat(overview().findValuesAsText("heldBackBy")).containsExactly("maxLeased=1"));
        json("POST " + delivery + "/ack", "");

        json("PUT " + path, "{'maxLeased':null,'rateLimit':'1/h'}");
        assertThat(overview().findValues("heldBackBy")).isEmpty();
        lease();
        await().untilAsserted(() ->
                assertThat(overview().findValuesAsText("heldBackBy")).containsExactly("rateLimit=1/h"));
    }

    @Test
    void aRateLimitIsNotBlamedWithoutConsumers() throws IOException {
        json("PUT " + path, "{'rateLimit':'4/s'}");
        queue.sendAll(List.of("a", "b"));
        json("POST " + lease() + "/ack", "");
        await().atMost(Duration.ofSeconds(30))
                .until(() -> overview().findValues("heldBackBy").isEmpty());
    }

    private void awaitProblem(String text) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(overview().findValuesAsText("what"))
                        .contains("Dead letters of " + name + " cannot be moved to " + name + "-dead: " + text));
    }

    /** Runs last, because ids no longer start at 1 once a queue has been deleted. */
    @Test
    @Order(Integer.MAX_VALUE)
    void deadLettersThatCannotMoveAreAProblem() throws IOException {
        String target = path + "-dead";
        json("PUT " + target, "{'maxBytes':3}");
        json("PUT " + path, "{'deadLetterQueue':'" + name + "-dead'}");
        json("POST " + target + "/messages", "x");
        send("", "abc");
        json("POST " + lease() + "/reject?reason=poison", "");
        awaitProblem("that queue is full");
        json("DELETE " + target, "");
        awaitProblem("that queue does not exist");
        json("PUT " + target, "{'fifo':true}");
        awaitProblem("only one of the two is an SQS FIFO queue");
        json("DELETE " + target, "");
        json("PUT " + target, "");

        JsonNode headers = json("POST " + target + "/receive?wait=20s", "").at("/messages/0/headers");
        assertThat(headers.path(":error").asText()).isEqualTo("poison");
        assertThat(overview().findValuesAsText("kind")).doesNotContain("dead-letters-not-moved");
        json("POST " + path + "/messages:batch", "{'messages':[{'payload':1,'headers':" + headers + "}]}");
        assertThat(json("GET " + path + "/messages", "").at("/messages/0/headers"))
                .isEqualTo(headers);
    }
}
