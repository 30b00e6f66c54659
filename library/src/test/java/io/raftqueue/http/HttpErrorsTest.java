package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.InMemoryReplica.MembershipRequest;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Error responses, and above all whether they report that the request may have been applied. */
class HttpErrorsTest {
    private static final String NOT_APPLIED = "urn:raftqueue:not-applied:";
    private static final String MAYBE = "urn:raftqueue:may-have-been-applied:";

    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;
    private final InMemoryReplica replica = fixture.replica;

    @AutoClose
    private HttpAdapter http;

    @BeforeEach
    void start() {
        replica.status = SampleStatus.LEADER;
        replica.joinOutcome = JoinOutcome.VOTER;
        http = Loopback.serve(node);
    }

    static Stream<Arguments> failures() {
        return Stream.of(
                failure(new NoLeaderException("no leader for 10 s"), 503, NOT_APPLIED + "no-leader", true),
                failure(new OutcomeUnknownException("submitted 10 s ago"), 504, MAYBE + "outcome-unknown", false),
                failure(new QueueFullException("default holds 10"), 429, NOT_APPLIED + "queue-full", true),
                failure(new OverloadedException("too many wait"), 429, NOT_APPLIED + "overloaded", true),
                failure(new StorageFullException("3 MB free"), 507, NOT_APPLIED + "storage-full", false),
                failure(new NodeFailedException("disk broken"), 503, NOT_APPLIED + "node-failed", true),
                failure(new ClosedException("closed"), 503, NOT_APPLIED + "closing", true),
                failure(new MessageTooLargeException("over the limit"), 413, NOT_APPLIED + "too-large", false),
                failure(new IllegalArgumentException("absurd"), 400, NOT_APPLIED + "malformed", false),
                failure(new CompletionException(new NoLeaderException("x")), 503, NOT_APPLIED + "no-leader", true),
                failure(new IllegalStateException("a bug"), 500, MAYBE + "internal", false),
                failure(new NoSuchMethodError("of another release"), 500, MAYBE + "internal", false));
    }

    private static Arguments failure(Throwable failure, int status, String type, boolean retryAfter) {
        return Arguments.of(failure, status, type, retryAfter);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void libraryExceptionsMapToStatusAndProblemType(Throwable failure, int status, String type, boolean retryAfter)
            throws IOException {
        replica.failCallsWith(failure);
        for (RawHttp.RawResponse response : List.of(request("POST /send", "{}"), request("GET /recieve", null))) {
            assertStatus(status, response);
            assertThat(response.header("Content-Type")).isEqualTo("application/problem+json");
            assertThat(response.header("Retry-After") != null).isEqualTo(retryAfter);
            var problem = response.json();
            assertThat(problem.path("type").asText()).isEqualTo(type);
            assertThat(problem.path("status").asInt()).isEqualTo(status);
            assertThat(problem.path("title").asText()).isNotEmpty();
            assertThat(problem.path("detail").asText()).isNotEmpty();
            assertThat(response.text()).endsWith("}\n");
        }
    }

    @Test
    @Tag("slow")
    void unresponsiveNodeTimesOutWithUnknownOutcome() throws IOException {
        replica.hold();

        assertStatus(504, request("POST /send?timeout=1ms", "{}"));
    }

    @Test
    void joinReportsItsOutcome() throws IOException {
        long before = System.nanoTime();
        var joined = request("POST /join?timeout=3s", "{\"id\":\"node04\",\"address\":\"localhost:3007\"}");
        assertStatus(201, joined);
        assertThat(joined.body()).isEmpty();
        assertThat(replica.lastMembershipRequest)
                .extracting(MembershipRequest::id, MembershipRequest::raftAddress)
                .containsExactly("node04", "localhost:3007");
        assertThat(replica.lastMembershipRequest.deadlineNanos()
                        - Duration.ofSeconds(3).toNanos())
                .isBetween(before, System.nanoTime());

        replica.joinOutcome = JoinOutcome.CATCHING_UP;
        var later = request("POST /join", "{\"address\":\"[::1]:3007\",\"id\":\"node_4\"}");
        assertStatus(202, later);
        assertThat(later.header("Location")).isEqualTo("/members/node_4");

        String endless = "x".repeat(70_000);
        var rejected = request("POST /join", "{\"id\":\"node05\",\"address\":\"" + endless + ":3007\"}");
        assertStatus(400, rejected);
        assertThat(rejected.text().replace(",\"code\":\"malformed\"", ""))
                .contains("is malformed")
                .hasSizeLessThan(500);
    }

    @ParameterizedTest
    @CsvSource({"UNREACHABLE,502,unreachable", "CONFLICT,409,conflict", "UNKNOWN_MEMBER,404,not-found"})
    void membershipErrorsMapToStatus(MembershipException.Reason reason, int status, String type) throws IOException {
        replica.failCallsWith(new MembershipException(reason, "because"));

        var join = request("POST /join", "{\"id\":\"node04\",\"address\":\"localhost:3007\"}");
        assertStatus(status, join, NOT_APPLIED + type, "because");
        assertStatus(status, request("DELETE /members/node02", null));
    }

    @Test
    void membersAreListedShownAndRemoved() throws IOException {
        assertThat(request("GET /members", null).text())
                .isEqualTo("{\"cluster\":\"3f2a\",\"leader\":\"node01\",\"term\":3,\"members\":["
                        + "{\"id\":\"node01\",\"raftAddress\":\"localhost:3001\",\"httpAddress\":\"localhost:3000\","
                        + "\"role\":\"Leader\",\"voter\":true,\"self\":true,\"reachable\":true,\"lag\":0,"
                        + "\"lastContact\":null},"
                        + "{\"id\":\"node02\",\"raftAddress\":\"localhost:3003\",\"httpAddress\":\"\","
                        + "\"role\":\"Follower\",\"voter\":true,\"self\":false,\"reachable\":true,\"lag\":7,"
                        + "\"lastContact\":\"12ms\"}]}\n");
        assertThat(request("GET /members/node02", null).text())
                .startsWith("{\"id\":\"node02\",")
                .endsWith("}\n");
        assertStatus(404, request("GET /members/node09", null));

        assertStatus(204, request("DELETE /members/n%20%2f%C3%BC", null));
        assertThat(replica.lastMembershipRequest)
                .extracting(MembershipRequest::id, MembershipRequest::force)
                .containsExactly("n /ü", false);
        assertStatus(204, request("DELETE /members/node02?force=true", null));
        assertThat(replica.lastMembershipRequest)
                .extracting(MembershipRequest::id, MembershipRequest::force)
                .containsExactly("node02", true);
    }

    @Test
    void readinessHasOneLineForEachCheck() throws IOException {
        assertThat(request("GET /livez", null).text()).isEqualTo("ok\n");
        var ready = request("GET /readyz", null);
        assertStatus(200, ready);
        assertThat(ready.text()).isEqualTo("[+] node ok\n[+] member ok\n[+] leader ok\n[+] ready ok\n");

        replica.status = SampleStatus.of(Role.FOLLOWER, null, List.of("no leader for 3 s", "12 entries\nbehind"));
        var unready = request("GET /readyz", null);
        assertStatus(503, unready);
        assertThat(unready.text())
                .isEqualTo("[+] node ok\n[+] member ok\n[-] leader: none is known\n"
                        + "[-] ready: no leader for 3 s\n[-] ready: 12 entries behind\n");
        assertStatus(200, request("GET /livez", null));

        replica.status = SampleStatus.of(Role.LEARNER, "node02", List.of("removed from cluster 3f2a"), true);
        assertThat(request("GET /readyz", null).text())
                .isEqualTo("[+] node ok\n[-] member: was removed\n[+] leader ok\n"
                        + "[-] ready: removed from cluster 3f2a\n");
    }

    /** Its last known role would mislead: a dead leader is neither leader nor follower. */
    @Test
    void unreachableMemberHasNoRole() throws IOException {
        replica.status = SampleStatus.of(Role.LEADER, "node01", List.of(), false, false, "");
        assertThat(request("GET /members/node02", null).text())
                .contains("\"role\":\"Unreachable\",\"voter\":true,\"self\":false,\"reachable\":false");
    }

    /** Receives free up space, so they must still be routed to this node. */
    @Test
    void nodeThatRejectsSendsIsReadyWithWarning() throws IOException {
        replica.status = SampleStatus.of(Role.LEADER, "node01", List.of(), false, true, "nearly full disks: node02");
        var ready = request("GET /readyz", null);
        assertStatus(200, ready);
        assertThat(ready.text())
                .isEqualTo("[+] node ok\n[+] member ok\n[+] leader ok\n[+] ready ok\n"
                        + "[!] sends are refused, receives go on: nearly full disks: node02\n");
    }

    @Test
    void metricsMatchJmx() throws IOException {
        request("POST /send", "{}");
        var metrics = request("GET /metrics", null);

        assertThat(metrics.header("Content-Type")).startsWith("text/plain; version=0.0.4");
        assertThat(metrics.text().lines())
                .contains(
                        "raftqueue_node_info{id=\"node01\",cluster=\"3f2a\",role=\"Leader\",leader=\"node01\"} 1",
                        "raftqueue_commit_index 17",
                        "raftqueue_fsync_p99_millis 1.5",
                        "raftqueue_disk_free_bytes 1.5",
                        "# TYPE raftqueue_fsync_seconds histogram",
                        "raftqueue_fsync_seconds_bucket{le=\"0.001\"} 2",
                        "raftqueue_fsync_seconds_bucket{le=\"0.5\"} 5",
                        "raftqueue_fsync_seconds_bucket{le=\"+Inf\"} 6",
                        "raftqueue_fsync_seconds_sum 2.25",
                        "raftqueue_fsync_seconds_count 6",
                        "raftqueue_member_lag{member=\"node02\"} 7",
                        "# TYPE raftqueue_queue_sent_total counter",
                        "raftqueue_queue_sent_total{queue=\"default\"} 1",
                        "raftqueue_queue_depth{queue=\"default\"} 1",
                        "raftqueue_queue_dead{queue=\"default\"} 0")
                .allMatch(line -> line.matches("# (HELP|TYPE) [a-z0-9_]+ .+|[a-z0-9_]+(\\{.+\\})? [0-9.E+-]+"));
    }

    /** An on-call operator who sees a metric for the first time must learn what it means and what to do. */
    @Test
    void everyMetricHasActionableHelp() throws IOException {
        request("POST /send", "{}");
        List<String> names = new ArrayList<>();
        request("GET /metrics", null)
                .text()
                .lines()
                .filter(line -> line.startsWith("# HELP "))
                .forEach(line -> {
                    names.add(line.split(" ")[2]);
                    assertThat(line).matches("# HELP \\S+ [A-Z0-9][^;:]{5,}[;:] .{10,}[^.]");
                });
        assertThat(names).doesNotHaveDuplicates().hasSizeGreaterThan(40);
    }

    @Test
    void crossSiteRequestsAreRejected() throws IOException {
        request("POST /send", "{}");
        for (String header : List.of("Sec-Fetch-Site: cross-site", "Origin: http://evil.example", "Origin: null")) {
            assertStatus(403, RawHttp.once(http.address(), "GET /recieve HTTP/1.1", List.of(header), null));
        }
        var sameOrigin = List.of("Sec-Fetch-Site: same-origin", "Origin: http://" + http.address());
        assertThat(RawHttp.once(http.address(), "GET /recieve HTTP/1.1", sameOrigin, null)
                        .header("Message-Id"))
                .isEqualTo("1");
    }

    /** The cross-site rules of a path also apply to the requests for it that have no route. */
    @ParameterizedTest
    @CsvSource({
        "POST /page, Sec-Fetch-Site: cross-site, 405",
        "OPTIONS /page/app.js, Origin: http://other.example, 405",
        "GET /page/img/missing.png, Sec-Fetch-Site: cross-site, 404",
        "GET /missing, Sec-Fetch-Site: cross-site, 403",
        "PUT /stats, Sec-Fetch-Site: cross-site, 403",
        "HEAD /recieve, Accept-Language: en, 403",
        "HEAD /send, Accept-Language: en, 405"
    })
    void browserRequestWithoutRouteHasReleasedStatus(String request, String header, int status) throws IOException {
        var headers = List.of(header, "User-Agent: Mozilla/5.0");
        assertStatus(status, RawHttp.once(http.address(), request + " HTTP/1.1", headers, null));
    }

    @Test
    void repeatedContentEncodingIsRejected() throws IOException {
        var twice = List.of("Content-Encoding: identity", "Content-Encoding: gzip");
        assertStatus(415, RawHttp.once(http.address(), "POST /queues/q/messages HTTP/1.1", twice, new byte[] {1}));
    }

    private RawHttp.RawResponse request(String line, String body) throws IOException {
        return RawHttp.once(http.address(), line, body);
    }

    /** A Celery worker polls again after a 503, but exits after a 403. */
    @Test
    void overloadedReceiveIsAServerError() throws Exception {
        try (HttpAdapter full = HttpAdapter.builder(node)
                .address("localhost:0")
                .tuned(Tuning.requests(0))
                .start()) {
            var receive = RawHttp.once(full.address(), "POST /", "{}", "X-Amz-Target: AmazonSQS.ReceiveMessage");
            var send = RawHttp.once(full.address(), "POST /", "{}", "X-Amz-Target: AmazonSQS.SendMessage");

            assertStatus(503, receive, "#RequestThrottled");
            assertStatus(403, send, "#RequestThrottled");
        }
    }
}
