package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.MessageOutcome;
import io.raftqueue.Metric;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Outcomes over HTTP and in the metrics, on a real node. In JSON, an apostrophe stands for a quotation mark. */
@Timeout(120)
class OutcomeRoutesTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final String UNPROCESSED = "Raftqueue-Outcome: taken";

    private final RaftQueue<String> jobs = node.queue(name, PayloadCodec.string());
    private long id;

    @BeforeEach
    void sendJob() {
        jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
        id = jobs.send("job", SendOptions.none().key("a/b c"));
    }

    private static String text(RawHttp.RawResponse response) {
        assertStatus(200, response);
        return response.text().strip().replace('"', '\'');
    }

    private String outcome(String query) throws IOException {
        return text(request("GET " + path + "/messages/" + id + "/outcome" + query, ""));
    }

    private String state(String state, String moreFields) {
        return "{'state':'" + state + "','id':'" + id + "'" + moreFields + "}";
    }

    private String leaseForAck() {
        return "POST " + path + "/deliveries/" + jobs.leaseAsync(WAIT).join().receipt() + "/ack";
    }

    private RawHttp startWaiting(HttpAdapter server, String headers) throws IOException {
        var waiting = new RawHttp(server.address());
        waiting.write("GET " + path + "/messages/" + id + "/outcome?wait=10m HTTP/1.1\r\nHost: localhost\r\n" + headers
                + "\r\n");
        await().until(() -> server.inFlightCount() == 1);
        return waiting;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'result': {'n': 1.0}}                      | 204 | ,'contentType':'application/json','result':{'n':1.0}
            {'result':'é','contentType':'text/plain'}   | 204 | ,'contentType':'text/plain','result':'é'
            {'resultBase64':'/wA=','result':null}       | 204 | ,'contentType':'application/octet-stream','resultBase64':'/wA='
            {'result':5,'resultBase64':''}              | 204 | ,'contentType':'application/json','result':5
            {'resultBase64':''}                         | 204 | ,'contentType':'application/octet-stream','resultBase64':''
            {'sends':[],'contentType':null}             | 200 | ``
            {'sends':null}                              | 204 | ``
            {'result':false,'sends':null}               | 204 | ,'contentType':'application/json','result':false
            {'result':0,'sends':[]}                     | 200 | ,'contentType':'application/json','result':0
            {'result':null,'contentType':'text/plain'}  | 204 | ``
            {'sends':[]}                                | 200 | ``
            {}                                          | 204 | ``
            null                                        | 204 | ``
            """)
    void anAckStoresItsResult(String body, int status, String fields) throws IOException {
        assertStatus(status, request(leaseForAck(), body));

        assertThat(outcome(""))
                .isEqualTo(state("done", fields))
                .isEqualTo(text(request("GET " + path + "/messages:outcome?key=a%2Fb%20c", "")));
    }

    @Test
    void aRefusedResultLeavesTheLeaseAndARetryChangesNothing() throws IOException {
        String ack = leaseForAck();
        String sends = "'sends':[{'queue':'" + name + "-next','payload':1}]}";
        assertStatus(413, request(ack, "{'result':'" + "x".repeat(1 << 20) + "'," + sends));
        assertThat(request(ack, "{'resultBase64':'!'}").text()).contains("resultBase64 is not Base64");
        assertThat(request(ack, "{'result':1,'error':2}").text()).contains("is not a field of an ack");
        assertStatus(400, request(ack, "{'result':1}", UNPROCESSED));
        assertThat(outcome("?wait=1ms")).isEqualTo(state("leased", ",'deliveryCount':1"));

        assertThat(text(request(ack, "{'result':1," + sends))).isEqualTo(text(request(ack, "{'result':2," + sends)));
        assertThat(outcome("?payload=exact")).endsWith("'resultBase64':'MQ=='}");
        assertThat(node.queue(name + "-next", PayloadCodec.string()).size()).isEqualTo(1);
    }

    @Test
    void anUnprocessedMessageIsTakenAndNamesItsCopy() throws IOException {
        String sends = "{'sends':[{'queue':'" + name + "-next','payload':1}]}";
        String ids =
                text(request(leaseForAck(), sends, UNPROCESSED, "Raftqueue-Session: " + name, "Raftqueue-Request: 1"));

        assertThat(outcome(""))
                .isEqualTo(
                        state("taken", ",'movedTo':'" + name + "-next','movedId':'" + ids.replaceAll("\\D", "") + "'"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"result=42", "42", "{'url':'x'}", "{'result':NaN}", "{'result':1,'result':2}"})
    void aResultInAnotherFormIsRefusedWithTheRightOne(String body) throws IOException {
        assertStatus(400, request(leaseForAck(), body), "nothing was acknowledged", "{\\\"result\\\":");
        assertThat(outcome("")).isEqualTo(state("leased", ",'deliveryCount':1"));
    }

    @Test
    void theAckOfABatchRefusesResultsAndCanSayThatNothingWasProcessed() throws IOException {
        String ack = "POST " + path + "/deliveries:ack";
        String receipt = "'" + jobs.leaseAsync(WAIT).join().receipt() + "'";
        String receipts = "'receipts':[" + receipt + "]";
        for (String body : List.of(
                "{" + receipts + ",'result':1}",
                "{'results':[1]," + receipts + "}",
                "{'receipts':[{'receipt':" + receipt + ",'result':1}]}")) {
            assertThat(request(ack, body).text()).contains("\"status\":400", "a result needs an ack of its own");
        }
        assertStatus(400, request(ack, "{" + receipts + "}", "Raftqueue-Outcome: dead"));
        assertThat(outcome("")).isEqualTo(state("leased", ",'deliveryCount':1"));

        text(request(ack, "{" + receipts + "}", UNPROCESSED));
        assertThat(outcome("")).isEqualTo(state("taken", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "{'result':{'price':9.90,'n':[null,12345678901234567890]}}",
                "{'result':'é','contentType':'text/csv'}",
                "{'resultBase64':'6Q==','contentType':'text/plain; charset=iso-8859-1'}",
                "{'resultBase64':'/w==','contentType':'text/plain'}",
                "{'resultBase64':'MSw=','contentType':'application/json'}",
                "{'resultBase64':'bnVsbA==','contentType':'application/problem+json'}",
                "{'result':'<a/>','contentType':'application/xml'}"
            })
    void jacksonWritesAResultAsTheRouteDoes(String body) throws IOException {
        request(leaseForAck(), body);

        assertThat(byJackson(jobs.outcome(id))).startsWith("{'state':'done'").isEqualTo(outcome(""));
    }

    @Test
    void jacksonWritesOtherOutcomesAsTheRouteDoes() throws IOException {
        assertThat(byJackson(jobs.outcomeByKey("other")))
                .isEqualTo(text(request("GET " + path + "/messages:outcome?key=other", "")));
        request(leaseForAck(), "{'sends':[{'queue':'" + name + "-next','payload':1}]}", UNPROCESSED);
        assertThat(byJackson(jobs.outcome(id))).contains("movedId").isEqualTo(outcome(""));
        id = jobs.send("job");
        jobs.leaseAsync(WAIT).join().reject("no customer");
        assertThat(byJackson(jobs.outcome(id))).contains("no customer").isEqualTo(outcome(""));
    }

    private static String byJackson(MessageOutcome outcome) throws IOException {
        return new ObjectMapper().writeValueAsString(outcome).replace('"', '\'');
    }

    @Test
    void aQueueThatCannotTellSaysWhy() throws IOException {
        assertThat(text(request("GET " + path + "/messages:outcome?key=other", "")))
                .isEqualTo("{'state':'unknown'}");
        assertThat(request("GET " + path + "/messages:outcome", "").text()).contains("key is missing");
        assertStatus(400, request("GET " + path + "/messages:outcome?key=", ""));
        assertStatus(404, request("GET " + path + "-no/messages/1/outcome?wait=10m", ""));
        jobs.changeSettings(Map.of("keepOutcomes", "0"));
        assertThat(request("GET " + path + "/messages/1/outcome", "").text())
                .contains("\"status\":400", "keepOutcomes");
        jobs.addSubscription(Subscription.of(name + "-next"));
        assertThat(request("GET " + path + "/messages/" + jobs.send("b") + "/outcome", "")
                        .text())
                .contains("is a topic");
    }

    @Test
    void aWaitEndsWithTheOutcomeOrWithItsConnection() throws IOException {
        startWaiting(http, "").close();
        await().until(() -> http.inFlightCount() == 0);

        try (RawHttp waiting = startWaiting(http, "")) {
            jobs.leaseAsync(WAIT).join().reject("no customer");
            assertThat(text(waiting.read())).isEqualTo(state("dead", ",'error':'no customer'"));
        }
    }

    @Test
    @Tag("gate")
    void aWaitEndsWhenItsTokenIsRevokedOrItsServerStops(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String kept = AccessFile.addToken(file, "kept", List.of("browse"));
        String withoutRevoked = Files.readString(file);
        String revoked = AccessFile.addToken(file, "revoked", List.of("browse"));
        HttpAdapter guarded = Loopback.serve(node, file);
        try (RawHttp waiting = startWaiting(guarded, "Authorization: Bearer " + revoked + "\r\n")) {
            Files.writeString(file, withoutRevoked);
            assertStatus(401, waiting.read());
            await().until(() -> guarded.inFlightCount() == 0);
            try (RawHttp other = startWaiting(guarded, "Authorization: Bearer " + kept + "\r\n")) {
                // The request is counted before it is admitted, and a later read shows that its own first one is over.
                await().during(Duration.ofMillis(200))
                        .until(() -> jobs.outcome(id).isPending());
                guarded.close();
                assertThat(text(other.read())).isEqualTo(state("ready", ""));
            }
        } finally {
            guarded.close();
        }
    }

    @Test
    void onlyAQueueWithTheSettingHasTheMetrics() throws IOException {
        List<Metric> registry = new CopyOnWriteArrayList<>();
        Runnable stop = Metric.follow(node, metric -> registry.add(metric) ? metric : null, registry::remove);
        try {
            request(leaseForAck(), "");
            String kept = "raftqueue_outcomes_kept[queue, " + name + "]";
            assertThat(request("GET /metrics", "").text())
                    .contains("raftqueue_outcomes_kept{queue=\"" + name + "\"} 1\n");
            assertThat(registry).map(Metric::toString).contains(kept + " 1.0");

            jobs.changeSettings(Map.of("keepOutcomes", "0"));
            assertThat(request("GET /metrics", "").text()).doesNotContain("raftqueue_outcomes_kept{queue=\"" + name);
            await().until(() ->
                    registry.stream().noneMatch(metric -> metric.toString().startsWith(kept)));
        } finally {
            stop.run();
        }
    }
}
