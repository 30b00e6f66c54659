package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.CancelResult;
import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Authentication and authorization over HTTP, with an access file. */
class AccessTest {
    /** The role that each route must require, written down independently of where the routes declare it. */
    private static final List<String> ROLES = List.of(
            "anybody GET     /livez",
            "anybody GET     /readyz", // shows the reasons only with a token
            "anybody GET     /openapi.json",
            "anybody OPTIONS /", // HAProxy's health check
            "browse  GET     /",
            "anybody GET     /page", // the web UI prompts for a token itself
            "anybody GET     /page/{}",
            "browse  GET     /overview",
            "send    POST    /messages",
            "send    POST    /queues/{}/messages:cancel",
            "browse  GET     /queues/{}/messages:find",
            "browse  GET     /stats",
            "browse  GET     /metrics",
            "browse  GET     /members",
            "browse  GET     /members/{}",
            "browse  GET     /queues",
            "browse  GET     /queues/{}",
            "browse  GET     /queues/{}/messages",
            "browse  GET     /queues/{}/messages/{}",
            "browse  GET     /queues/{}/messages/{}/outcome",
            "browse  GET     /queues/{}/messages:outcome",
            "browse  GET     /queues/{}/messages:search",
            "browse  GET     /queues/{}/errors",
            "admin   POST    /queues/{}/dead-letters:requeue",
            "admin   POST    /queues/{}/dead-letters:delete",
            "browse  GET     /queues/{}/subscriptions",
            "browse  GET     /queues/{}/subscriptions/{}",
            "admin   PUT     /queues/{}/subscriptions/{}", // or both receive and send, which no token here has
            "admin   DELETE  /queues/{}/subscriptions/{}", // likewise
            "admin   POST    /queues/{}/subscriptions:convert",
            "browse  GET     /queues/{}/tenants",
            "admin   DELETE  /queues/{}/tenants/{}",
            "admin   POST    /queues/{}/redrives",
            "browse  GET     /queues/{}/redrives",
            "admin   POST    /queues/{}/redrives/{}/cancel",
            "send    POST    /send",
            "send    POST    /queues/{}/messages",
            "send    POST    /queues/{}/messages:batch",
            "receive GET     /recieve",
            "receive GET     /receive",
            "receive POST    /queues/{}/receive",
            "receive POST    /queues/{}/lease",
            "receive POST    /queues/{}/deliveries/{}/ack", // plus send for each queue that it sends to
            "receive POST    /queues/{}/deliveries/{}/nack",
            "receive POST    /queues/{}/deliveries/{}/release",
            "receive POST    /queues/{}/deliveries/{}/reject",
            "receive POST    /queues/{}/deliveries/{}/extend",
            "receive POST    /queues/{}/deliveries/{}/progress",
            "receive POST    /queues/{}/deliveries:ack",
            "admin   POST    /queues/{}/messages/{}/cancel", // or both receive and send
            "admin   POST    /queues/{}/messages:requeue",
            "admin   POST    /queues/{}/dead/{}/requeue",
            "admin   POST    /queues/{}/messages/{}/release",
            "browse  GET     /queues/{}/consumers",
            "admin   DELETE  /queues/{}/messages/{}",
            "admin   DELETE  /queues/{}/messages",
            "admin   PUT     /queues/{}",
            "admin   DELETE  /queues/{}",
            "admin   POST    /join",
            "admin   DELETE  /members/{}",
            "admin   POST    /members/{}/lead",
            "admin   POST    /snapshot",
            "admin   GET     /backup",
            "client  POST    /client"); // each command in it needs its own role

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
    private Path file;
    private HttpAdapter http;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException, InterruptedException {
        node.awaitReady(Duration.ofSeconds(30));
        file = directory.resolve("access.txt");
        Files.createFile(file);
    }

    private String token(String name, String... words) throws IOException {
        return AccessFile.addToken(file, name, List.of(words));
    }

    private void serve() {
        http = resources.add(Loopback.serve(node, file));
    }

    private RawHttp.RawResponse request(String token, String line, String body, String... headers) throws IOException {
        List<String> all = new ArrayList<>(List.of(headers));
        if (token != null) {
            all.add("Authorization: Bearer " + token);
        }
        return RawHttp.once(http.address(), line, body, all.toArray(String[]::new));
    }

    private static TreeMap<String, String> roles() {
        var roles = new TreeMap<String, String>();
        for (String row : ROLES) {
            String[] cells = row.split(" +", -1);
            roles.put(cells[1] + " " + cells[2], cells[0]);
        }
        return roles;
    }

    /**
     * Tries each row with a token of each role and without a token. An authorized request may still fail for other
     * reasons.
     */
    @Test
    void everyRouteRequiresItsRole() throws IOException {
        var tokens = new TreeMap<ClientRole, String>();
        for (ClientRole role : ClientRole.values()) {
            tokens.put(role, token(role.word() + "er", role.word()));
        }
        serve();
        for (var row : roles().entrySet()) {
            String line = row.getKey().replaceFirst("/queues/\\{}", "/queues/q").replace("{}", "none");
            String body = line.startsWith("GET") ? null : "";
            String word = row.getValue();
            ClientRole needed = word.equals("anybody") || word.equals("client") ? null : ClientRole.parse(word);
            assertThat(request(null, line, body).status() == 401)
                    .as("%s without a token", line)
                    .isEqualTo(!word.equals("anybody"));
            for (ClientRole role : ClientRole.values()) {
                boolean allowed = needed == null || role == needed || role == ClientRole.ADMIN;
                assertThat(request(tokens.get(role), line, body).status() != 403)
                        .as("%s with role %s", line, role)
                        .isEqualTo(allowed);
            }
        }
    }

    @Test
    void everyRowIsServed() {
        serve();
        Routes routes = RestApiRoutes.of(node);
        var served = new ArrayList<>(List.of("OPTIONS /"));
        routes.served().forEach((path, methods) -> methods.forEach(method -> served.add(method + " " + path)));
        served.removeIf(line -> line.startsWith("HEAD"));
        assertThat(served).containsExactlyInAnyOrderElementsOf(roles().keySet());
    }

    @Test
    void rejectionNamesTheRequiredRole() throws IOException {
        String shop = token("shop", "send", "orders*");
        serve();
        RawHttp.RawResponse none = request(null, "POST /queues/orders/messages", "hello");
        assertStatus(401, none);
        assertThat(none.head())
                .anyMatch(line -> line.toLowerCase(Locale.ROOT).startsWith("www-authenticate: basic"))
                .anyMatch(line -> line.toLowerCase(Locale.ROOT).startsWith("www-authenticate: bearer"));
        assertThat(none.text()).contains("urn:raftqueue:not-applied:no-token", "queue token NAME send");
        assertThat(request("rq_wrong", "POST /queues/orders/messages", "hello").text())
                .contains("this token is not in the access file");
        RawHttp.RawResponse other = request(shop, "POST /queues/mails/messages", "hello");
        assertStatus(403, other, "needs role send for queue \\\"mails\\\", and client shop has only: send orders*");
        assertThat(orders.size()).isZero();
        assertStatus(201, request(shop, "POST /queues/orders/messages", "hello"));
    }

    /** Basic authentication, as {@code curl -u} and browsers send it. */
    @Test
    void tokenWorksAsBasicPassword() throws IOException {
        String shop = token("shop", "send");
        serve();
        for (String login : List.of("shop:" + shop, "anybody:" + shop, ":" + shop, shop + ":", shop)) {
            String basic = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
            assertStatus(201, request(null, "POST /send", "{}", "authorization: basic " + basic));
        }
        assertThat(request(null, "POST /send", "{}", "Authorization: Basic ?").text())
                .contains("neither Bearer, nor Basic");
    }

    @Test
    void unauthenticatedClientsSeeOnlyBasicHealth() throws IOException {
        String ops = token("ops", "browse");
        serve();
        assertThat(request(null, "GET /livez", null).text()).isEqualTo("ok\n");
        assertThat(request(null, "GET /readyz", null).text()).isEqualTo("ready\n");
        assertThat(request(ops, "GET /readyz", null).text()).contains("[+] leader");
        assertThat(request(null, "OPTIONS /", null).text()).isEqualTo("ok\n");
        assertThat(request(ops, "GET /stats", null).text()).containsPattern("\"access_digest\":\"[0-9a-f]{12}\"");
    }

    /** Any host name is allowed, because a page served under another name has no token. */
    @Test
    void authenticatedBrowserMayUseAnyHostButNotCrossSite() throws IOException {
        String ops = token("ops", "admin");
        serve();
        String[] browser = {"Host: queue1.internal:3000", "User-Agent: Mozilla/5.0", "Accept-Language: de"};
        assertThat(request(ops, "GET /", null, browser).text())
                .contains("curl -H \"Authorization: Bearer $TOKEN\" -X GET http://" + http.address() + "/stats");
        assertStatus(403, request(ops, "GET /recieve", null, browser));
        assertStatus(403, request(ops, "GET /stats", null, "Sec-Fetch-Site: cross-site"));
    }

    /** nginx rewrites Host by default, so the browser's Sec-Fetch-Site takes precedence. */
    @Test
    void webUiWorksBehindProxyThatRewritesHost() throws IOException {
        String ops = token("ops", "admin");
        serve();
        String origin = "Origin: https://queue.example";
        assertStatus(201, request(ops, "PUT /queues/mails", "{}", origin, "Sec-Fetch-Site: same-origin"));
        RawHttp.RawResponse unknown = request(ops, "PUT /queues/mails", "{}", origin);
        assertStatus(403, unknown, "the proxy in front of this server must forward the Host header");
    }

    @Test
    void aClientSeesAndUsesOnlyItsQueues() throws IOException {
        String worker = token("worker", "browse,receive", "orders");
        serve();
        orders.send("a");
        node.queue("secret", PayloadCodec.string()).send("b");
        assertThat(request(worker, "GET /queues", null).text())
                .contains("\"orders\"")
                .doesNotContain("secret");
        assertThat(request(worker, "GET /overview?recent=true", null).text())
                .contains("\"name\":\"orders\"", "\"sent\":1", "\"commits\":0,", "\"recent\":[]")
                .doesNotContain("secret", "\"members\"");
        assertStatus(403, request(worker, "GET /metrics", null));

        String receipt = orders.leaseAsync(Duration.ZERO).join().receipt();
        String ack = "POST /queues/orders/deliveries/" + receipt + "/ack";
        String sends = "{\"sends\":[{\"queue\":\"secret\",\"payload\":1}]}";
        assertStatus(403, request(worker, ack, sends));
        assertThat(node.queue("secret", PayloadCodec.string()).size()).isEqualTo(1);
        assertStatus(204, request(worker, ack, ""));
    }

    @Test
    void rateLimitedClientGetsRetryAfter() throws IOException {
        String shop = token("shop", "send", "rate=2/m");
        serve();
        assertStatus(201, request(shop, "POST /send", "{}"));
        RawHttp.RawResponse limited = request(shop, "POST /send", "{}");
        assertStatus(429, limited);
        assertThat(Integer.parseInt(limited.header("Retry-After"))).isBetween(25, 30);
        assertThat(request(shop, "GET /livez", null).status())
                .as("a probe with a token")
                .isEqualTo(200);
    }

    /** A message sent after the token is revoked goes to another client. */
    @Test
    @Tag("slow")
    void revokingTokenEndsItsLongPoll() throws Exception {
        String worker = token("worker", "receive");
        String other = token("other", "receive");
        serve();
        orders.send("first");
        assertThat(orders.poll()).isEqualTo("first");
        for (String verb : List.of("receive", "lease")) {
            await().until(() -> http.inFlightCount() == 0);
            String longPoll = "POST /queues/orders/" + verb + "?wait=60s";
            var waiting = requestAsync(worker, longPoll, "");
            var staying = requestAsync(other, longPoll, "");
            await().until(() -> http.inFlightCount() == 2);
            String before = Files.readString(file);
            Files.writeString(file, before.replaceFirst("worker", "# worker"));
            assertStatus(401, waiting.get(), "revoked");
            assertThat(staying).isNotDone();
            orders.send("for the other");
            assertThat(staying.get().text()).contains("for the other");
            Files.writeString(file, before);
            await().until(() -> request(worker, "GET /livez", null).status() == 200
                    && request(worker, "POST /queues/orders/receive", "").status() == 204);
        }
    }

    /** A node may spend minutes writing a snapshot before the first chunk. */
    @Test
    @Tag("gate")
    void revokedTokenGetsNoBackup() throws Exception {
        String ops = token("ops", "admin");
        var snapshot = new CountDownLatch(1);
        var slow = Proxies.of(RaftNode.class, (proxy, method, arguments) -> {
            if (method.getName().equals("backup")) {
                snapshot.await();
            }
            return method.invoke(node, arguments);
        });
        http = resources.add(Loopback.serve(slow, file));
        var backup = requestAsync(ops, "GET /backup", null);
        try {
            await().until(() -> http.inFlightCount() == 1);
            Files.writeString(file, "# nobody\n");
            assertStatus(401, backup.get(20, TimeUnit.SECONDS), "revoked");
        } finally {
            snapshot.countDown();
        }
    }

    /** A FIFO simulates the stalled disk: reading it blocks until its writer closes it. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    void stalledDiskBlocksOnlyOneThread() throws Exception {
        serve();
        Path pipe = Files.createFile(file.resolveSibling("pipe"));
        var accessControl = new AccessControl(new CurrentAccess(pipe), null, false);
        Files.delete(pipe);
        SystemCommand.run("mkfifo", pipe.toString());
        var stalled = CompletableFuture.runAsync(() -> accessControl.refresh(node), Threads::startDaemon);
        try (OutputStream writer = Files.newOutputStream(pipe)) { // returns once the first refresh has opened it
            CompletableFuture.runAsync(() -> accessControl.refresh(node), Threads::startDaemon)
                    .get(20, TimeUnit.SECONDS);
            assertThat(stalled).isNotDone();
            writer.write("# nobody\n".getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void editIsAuditedWithoutItsPayload() throws Exception {
        String ops = token("ops", "admin");
        serve();
        orders.send("a payload");
        orders.lease().reject("invalid card");
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            assertStatus(200, request(ops, "POST /queues/orders/dead/1/requeue", "card 4111"));
            assertStatus(204, request(ops, "POST /queues/orders/messages/1/release", null));

            assertThat(audit.drain())
                    .containsExactly(
                            "INFO ops from 127.0.0.1: POST /queues/orders/dead/1/requeue 200",
                            "INFO ops from 127.0.0.1: POST /queues/orders/messages/1/release 204");
        }
    }

    @Test
    @Tag("gate")
    void adminActionsAndRejectionsAreAudited() throws IOException {
        String ops = token("ops", "admin");
        String shop = token("shop", "send");
        serve();
        orders.send("a payload");
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            assertStatus(204, request(ops, "PUT /queues/orders", "{\"maxMessages\":\n9}"));
            assertStatus(200, request(ops, "DELETE /queues/orders/messages?timeout=5s", null));
            assertStatus(404, request(ops, "DELETE /queues/none", null));
            assertStatus(201, request(shop, "POST /queues/orders/messages", "another payload"));
            for (int i = 0; i < 3; i++) {
                assertStatus(403, request(shop, "DELETE /queues/orders?note=a+payload", null));
            }
            Files.writeString(file, "node04 refused\n");
            await().until(() -> audit.peek().stream().anyMatch(line -> line.contains("access file")));
            assertThat(audit.peek())
                    .startsWith(
                            "INFO ops from 127.0.0.1: PUT /queues/orders 204 {\"maxMessages\":\\u000a9}",
                            "INFO ops from 127.0.0.1: DELETE /queues/orders/messages?timeout=5s 200",
                            "INFO ops from 127.0.0.1: DELETE /queues/none 404",
                            "INFO shop from 127.0.0.1: refused with 403: DELETE /queues/orders")
                    .hasSizeBetween(5, 7); // one rejection is logged per second
        }
    }

    /** Behind a proxy, all teams have one address, and a worker without its role is refused every second. */
    @Test
    void refusalsOfOneClientDoNotHideThoseOfAnotherAtTheSameAddress() throws IOException {
        String shop = token("shop", "send");
        serve();
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            request(null, "POST /queues/orders/lease", "");
            request(shop, "DELETE /queues/orders/messages", null);

            assertThat(audit.drain())
                    .contains("INFO shop from 127.0.0.1: refused with 403: DELETE /queues/orders/messages");
        }
    }

    private Future<RawHttp.RawResponse> requestAsync(String token, String line, String body) {
        return Threads.runOnNewThread(() -> request(token, line, body));
    }

    @Test
    void cancellingByIdNeedsSendAndReceiveInTheJavaClientToo() throws IOException {
        List<String> tooFew = List.of(token("sender", "send"), token("receiver", "receive"));
        String both = token("service", "send,receive");
        serve();
        orders.sendAll(List.of("a", "b"));

        for (String token : tooFew) {
            assertThatThrownBy(() -> cancelFirst(token)).isInstanceOf(NotAllowedException.class);
        }
        assertThat(cancelFirst(both)).isEqualTo(CancelResult.REMOVED);
        assertThat(request(both, "POST /queues/orders/messages/2/cancel", "").text())
                .contains("removed");
    }

    private CancelResult cancelFirst(String token) {
        try (RaftQueueClient client = Loopback.connect(http, token)) {
            return client.queue("orders", String.class).cancel(1);
        }
    }

    /** The Java client is limited to the roles of its token, and forbidden calls fail immediately, even blocking ones. */
    @Test
    void eachRoleAllowsOnlyItsOperations() throws Exception {
        String sends = token("shop", "send", "orders");
        String receives = token("worker", "receive", "orders");
        serve();
        try (RaftQueueClient shop = Loopback.connect(http, sends);
                RaftQueueClient worker = Loopback.connect(http, receives);
                RaftQueueClient unauthenticated = Loopback.connect(http, "rq_of_another_cluster")) {
            RaftQueue<String> out = shop.queue("orders", PayloadCodec.string());
            assertThat(out.send("a")).isEqualTo(1);
            assertForbidden(out::poll);
            assertForbidden(out::take);
            assertForbidden(out::size);
            assertForbidden(out::peek);
            assertForbidden(out::purge);
            assertForbidden(() -> out.configure(settings -> QueueSettings.DEFAULTS.maxMessages(1)));
            assertForbidden(() -> shop.queue("mails", PayloadCodec.string()).send("b"));
            assertThat(out.send("c")).isEqualTo(2);

            RaftQueue<String> in = worker.queue("orders", PayloadCodec.string());
            RaftQueue<String> mails = worker.queue("mails", PayloadCodec.string());
            assertForbidden(() -> mails.send("b"));
            assertForbidden(mails::size);
            assertThat(in.size()).isEqualTo(2);
            assertThat(in.poll()).isEqualTo("a");
            assertForbidden(mails::take);
            assertThat(in.take()).as("although another queue is forbidden").isEqualTo("c");
            assertThat(in.poll()).isNull();
            assertForbidden(() -> in.send("b"));
            assertThat(worker.queues()).extracting(QueueStats::name).doesNotContain("mails");

            assertForbidden(
                    () -> unauthenticated.queue("orders", PayloadCodec.string()).send("d"));
            assertForbidden(
                    () -> unauthenticated.queue("orders", PayloadCodec.string()).take());
            assertForbidden(() -> unauthenticated.awaitReady(Duration.ofSeconds(5)));
        }
        assertThat(node.queueStats("orders").sent()).isEqualTo(2);
    }

    private static void assertForbidden(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(NotAllowedException.class);
    }
}
