package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Metric;
import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.status.DropMonitor;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Topics on a real node: in Java, through the client, over HTTP, and in its monitoring. */
class TopicsTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final String billing = name + "-billing";
    private final String emails = name + "-emails";
    private final RaftQueue<String> orders = local(name);

    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    private static RaftQueue<String> local(String queue) {
        return node.queue(queue, PayloadCodec.string());
    }

    private static JsonNode get(String path) throws IOException {
        return json("GET " + path, "");
    }

    /** Both subscribers are then full: billing blocks, and emails drops. */
    private void fillSubscribers() {
        orders.addSubscription(Subscription.of(billing).whereAbsent("free"));
        orders.addSubscription(Subscription.of(emails).dropWhenFull(true));
        Stream.of(billing, emails).forEach(queue -> local(queue).changeSettings(Map.of("maxMessages", "1")));
        orders.send("first");
    }

    private void sendFree() {
        orders.send("free", SendOptions.none().header("free", "yes"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void eachSubscriberGetsItsMatchesOnce(QueueProvider provider) {
        RaftQueue<String> topic = provider.queue(name, PayloadCodec.string());
        Subscription paid =
                Subscription.of(billing).where("type", "paid", "a,b=*").wherePrefix("region", "eu-");
        topic.send("early");
        topic.addSubscription(paid);
        topic.addSubscription(Subscription.of(emails));
        SendOptions options =
                SendOptions.none().key("k").header("type", "a,b=*").header("region", "eu-1");

        assertThat(topic.send("paid", options)).isEqualTo(topic.send("paid", options));
        topic.sendAll(List.of("x", "y"));

        assertThat(topic.subscriptions())
                .extracting(
                        SubscriptionStatus::subscription, SubscriptionStatus::backlog, SubscriptionStatus::forwarded)
                .containsExactly(tuple(paid, 1L, 1L), tuple(Subscription.of(emails), 3L, 3L));
        assertThat(topic.removeSubscription(emails)).isTrue();
        assertThat(topic.removeSubscription(emails)).isFalse();
        topic.send("unmatched");
        assertThat(stored(name)).containsExactly("early");
        assertThat(stored(billing)).containsExactly("paid");
        assertThat(stored(emails)).containsExactly("paid", "x", "y");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void aQueueInUseIsConvertedOnlyOnRequestAndAnAckPassesOnWhatItHolds(QueueProvider provider) throws Exception {
        RaftQueue<String> topic = provider.queue(name, PayloadCodec.string());
        topic.send("held");
        var delivery = topic.lease();

        assertThatThrownBy(() -> topic.addSubscription(Subscription.of(billing)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("is in use", "convertToTopic");
        topic.convertToTopic(List.of(Subscription.of(billing), Subscription.of(emails)));
        delivery.ack(sends -> sends.send(topic, delivery.payload()));

        assertThat(stored(name)).isEmpty();
        assertThat(stored(billing)).containsExactly("held").isEqualTo(stored(emails));
        assertThatThrownBy(() -> provider.queue(billing, PayloadCodec.string()).addSubscription(Subscription.of(name)))
                .hasMessageContaining("cycle");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void aFullSubscriberIsNamedInJava(QueueProvider provider) {
        fillSubscribers();
        RaftQueue<String> topic = provider.queue(name, PayloadCodec.string());

        for (Runnable send : List.<Runnable>of(
                () -> topic.send("a"),
                () -> topic.sendAll(List.of("a", "b")),
                () -> topic.submit("a", SendOptions.none().name("n")),
                () -> provider.sendAtomically(
                        sends -> sends.send(local(provider, "other"), "a").send(topic, "b")))) {
            assertThatThrownBy(send::run)
                    .hasMessageContaining("subscriber " + billing + " of topic " + name)
                    .isInstanceOfSatisfying(
                            QueueFullException.class,
                            full -> assertThat(full.subscriber()).isEqualTo(billing));
        }
        assertThat(topic.subscriptions())
                .extracting(SubscriptionStatus::isBlocking, SubscriptionStatus::isDropping)
                .containsExactly(tuple(true, false), tuple(false, true));
    }

    private static RaftQueue<String> local(QueueProvider provider, String queue) {
        return provider.queue(queue, PayloadCodec.string());
    }

    @Test
    void aFullSubscriberIsNamedOverHttp() throws Exception {
        fillSubscribers();
        local("source").send("a");
        String sends = "{'sends':[{'queue':'" + name + "','payload':1}]}";

        for (RawHttp.RawResponse refused : List.of(
                request("POST " + path + "/messages", "1"),
                request("POST " + path + "/messages", "1", "Idempotency-Key: k"),
                request("POST " + path + "/messages:batch", "{'messages':[{'payload':1},{'payload':2}]}"),
                request("POST /messages", sends),
                request(
                        "POST /queues/source/deliveries/"
                                + local("source").lease().receipt() + "/ack",
                        sends))) {
            assertStatus(429, refused, "queue-full", "subscriber " + billing + " of topic " + name);
        }
    }

    @Test
    void subscriptionsAreWrittenListedAndDeletedOverHttp() throws IOException {
        String one = path + "/subscriptions/" + billing;
        assertStatus(404, request("GET " + path + "/subscriptions", ""));
        assertStatus(201, request("PUT " + one, ""));
        assertStatus(204, request("PUT " + one, "{'filter':null,'dropWhenFull':null}"));
        String filter =
                "{'type':['paid',' a*'],'tier':2,'vip':true,'region':{'prefix':'eu-'},'test':[{'exists':false}],"
                        + "'id':[{'exists':true}]}";
        assertStatus(204, request("PUT " + one, "{'filter':" + filter + ",'dropWhenFull':true}"));
        request("POST " + path + "/messages", "yes", "Message-Header: type=paid, tier=2, vip=true, region=eu-1, id=7");
        request("POST " + path + "/messages", "no");

        String listed = "{'queue':'" + billing + "','filter':{'id':[{'exists':true}],'region':[{'prefix':'eu-'}],"
                + "'test':[{'exists':false}],'tier':['2'],'type':[' a*','paid'],'vip':['true']},'dropWhenFull':true,"
                + "'backlog':1,'forwarded':1,'dropped':0,'refused':0,'blocking':false,'dropping':false}";
        String listing = "{'published':2,'unmatched':1,'subscriptions':[" + listed + "]}";
        assertThat(get(path + "/subscriptions")).hasToString(listing.replace('\'', '"'));
        assertStatus(204, request("PUT " + one, listed));
        assertStatus(204, request("POST " + path + "/subscriptions:convert", listing));
        assertThat(get(one)).hasToString(listed.replace('\'', '"'));

        assertStatus(204, request("DELETE " + one, ""));
        assertStatus(404, request("DELETE " + one, ""));
        assertStatus(404, request("GET " + one, ""));
        assertThat(get(path + "/subscriptions").path("subscriptions")).isEmpty();
        assertThat(stored(billing)).containsExactly("yes");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            PUT  | /b       | {'filters':{}}                                    | known: queue, filter, dropWhenFull
            PUT  | /b       | {'filter':'type=paid'}                            | filter is a string, not an object
            PUT  | /b       | {'filter':{'a':[]}}                               | leave it out to accept any
            PUT  | /b       | {'filter':{'a':null}}                             | must be a value
            PUT  | /b       | {'filter':{'a':[['x']]}}                          | must be a value
            PUT  | /b       | {'filter':{'a':[{}]}}                             | must be a value
            PUT  | /b       | {'filter':{'a':[{'anything-but':'x'}]}}           | must be a value
            PUT  | /b       | {'filter':{'a':{'prefix':'x','exists':true}}}     | must be a value
            PUT  | /b       | {'filter':{'a':{'exists':'no'}}}                  | not true or false
            PUT  | /b       | {'filter':{'a':''}}                               | must have a value
            PUT  | /b       | {'filter':{'a':'x','a':'y'}}                      | appears twice
            PUT  | /b       | {'filter':{'a':['x'                               | the body is not like
            PUT  | /b       | {'dropWhenFull':'true'}                           | not true or false
            PUT  | /b       | {'queue':'c'}                                     | but the path names b
            PUT  | /a%20b   | {}                                                | queue name
            POST | :convert | {}                                                | needs 1 to 100 subscriptions
            POST | :convert | {'subscriptions':['b']}                           | a subscription is a string
            POST | :convert | {'subscriptions':[{'queue':'b'},{}]}              | subscription 2 has no queue
            POST | :convert | {'subscriptions':[{'queue':'..'}]}                | no URL can address it
            POST | :convert | {'subscriptions':[{'queue':'b'},{'queue':'b'}]}   | twice
            """)
    void aBadRequestChangesNothing(String method, String suffix, String body, String cause) throws IOException {
        assertStatus(400, request(method + " " + path + "/subscriptions" + suffix, body), cause);
        assertThat(node.queues()).isEmpty();
    }

    /** The routes that change subscriptions refuse what they would otherwise ignore. */
    @Test
    void aConditionOrAnUnexpectedBodyChangesNothing() throws IOException {
        orders.addSubscription(Subscription.of(billing));
        String one = path + "/subscriptions/" + billing;
        String change = "{'dropWhenFull':true}";
        String conversion = "{'subscriptions':[{'queue':'" + emails + "'}]}";

        assertStatus(412, request("PUT " + one, change, "If-None-Match: *"));
        assertStatus(412, request("POST " + path + "/subscriptions:convert", conversion, "If-None-Match: *"));
        assertStatus(412, request("DELETE " + one, "", "If-Match: \"1\""));
        assertStatus(400, request("DELETE " + one, change));

        assertThat(orders.subscriptions())
                .map(SubscriptionStatus::subscription)
                .containsExactly(Subscription.of(billing));
    }

    @Test
    void theRolesAreEnoughAndNeededAndChangesAreAudited(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String service = token(file, "service", "receive " + name + "; send,receive " + billing);
        String publisher = token(file, "publisher", "send " + name);
        List<String> lacking = List.of(
                publisher,
                token(file, "no-topic", "send,receive " + billing),
                token(file, "no-send", "receive"),
                token(file, "no-receive", "receive " + name + "; send " + billing));
        try (HttpAdapter secured = Loopback.serve(node, file);
                RaftQueueClient subscriber = Loopback.connect(secured, service);
                RaftQueueClient sender = Loopback.connect(secured, publisher);
                var audit = new LoggedLines("io.raftqueue.audit")) {
            String one = path + "/subscriptions/" + billing;
            RaftQueue<String> topic = local(subscriber, name);
            assertThatThrownBy(() -> topic.convertToTopic(List.of(Subscription.of(billing))))
                    .isInstanceOf(NotAllowedException.class);
            assertThatThrownBy(() -> topic.addSubscription(Subscription.of(emails)))
                    .isInstanceOf(NotAllowedException.class);
            audit.drain();

            topic.addSubscription(Subscription.of(billing));
            local(sender, name).send("a");
            assertThat(topic.subscriptions())
                    .extracting(SubscriptionStatus::backlog)
                    .containsExactly(1L);
            assertThat(topic.removeSubscription(billing)).isTrue();
            assertThat(status(secured, service, "PUT " + one)).isEqualTo(201);
            assertThat(status(secured, service, "DELETE " + one)).isEqualTo(204);
            assertThat(audit.drain())
                    .satisfiesExactly(
                            line -> assertThat(line).contains("service", "Subscribe " + name + " " + billing),
                            line -> assertThat(line).contains("service", "Unsubscribe " + name + " " + billing),
                            line -> assertThat(line)
                                    .contains("service")
                                    .endsWith("PUT " + one + " " + Subscription.of(billing)),
                            line -> assertThat(line).contains("service").endsWith("DELETE " + one));

            assertThatThrownBy(local(sender, name)::subscriptions).isInstanceOf(NotAllowedException.class);
            for (String token : lacking) {
                assertThat(status(secured, token, "PUT " + one)).isEqualTo(403);
                assertThat(status(secured, token, "DELETE " + one)).isEqualTo(403);
            }
        }
    }

    @Test
    void aClientThatMayNotReadTheDeadLetterQueueGetsItsOtherWarnings(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String token = token(file, "owner", "admin " + name + "; send " + emails);
        orders.addSubscription(Subscription.of(billing));
        local(emails).send("creates it");
        try (HttpAdapter secured = Loopback.serve(node, file);
                RaftQueueClient owner = Loopback.connect(secured, token);
                var log = new LoggedLines("io.raftqueue.internal.node")) {
            local(owner, name).changeSettings(Map.of("deadLetterQueue", emails));

            assertThat(log.drain()).anyMatch(line -> line.contains(name + " is a topic"));
        }
    }

    private static String token(Path file, String client, String grants) throws IOException {
        String[] lines = grants.split("; ", -1);
        String token = AccessFile.addToken(file, client, List.of(lines[0].split(" ", -1)));
        if (lines.length > 1) { // a further line with the same hash
            String hash = Files.readAllLines(file).stream()
                    .filter(line -> line.startsWith(client + " "))
                    .findFirst()
                    .orElseThrow()
                    .split(" +", -1)[1];
            Files.writeString(file, client + " " + hash + " " + lines[1] + "\n", StandardOpenOption.APPEND);
        }
        return token;
    }

    private static int status(HttpAdapter server, String token, String line) throws IOException {
        return RawHttp.once(server.address(), line, "", "Authorization: Bearer " + token)
                .status();
    }

    @Test
    void theOverviewAndTheMetricsNameWhoBlocksAndWhoDrops() throws IOException {
        orders.send("held");
        orders.changeSettings(Map.of("maxMessages", "1"));
        fillSubscribers();
        sendFree();
        assertThatThrownBy(() -> orders.send("refused")).isInstanceOf(QueueFullException.class);

        JsonNode overview = get("/overview");
        assertThat(overview.path("troubles"))
                .filteredOn(issue -> !issue.path("queues").isEmpty())
                .map(issue -> issue.path("what").asText())
                .containsExactly(
                        "Subscriber " + billing + " is full, and blocks sends to topic " + name,
                        "Subscriber " + emails + " is full, and misses messages of topic " + name);
        assertThat(overview.at("/queues/0/full").asBoolean(true)).isFalse();
        String labels = "{topic=\"" + name + "\",subscriber=\"";
        assertThat(request("GET /metrics", "").text().lines())
                .contains(
                        "raftqueue_topic_published_total{topic=\"" + name + "\"} 2",
                        "raftqueue_subscription_blocking" + labels + billing + "\"} 1",
                        "raftqueue_subscription_refused_total" + labels + billing + "\"} 1",
                        "raftqueue_subscription_blocking" + labels + emails + "\"} 0",
                        "raftqueue_subscription_dropped_total" + labels + emails + "\"} 1");
    }

    @Test
    void aRegistryFollowsTheSubscriptionsAndCountsFromZero() {
        orders.addSubscription(Subscription.of(billing));
        orders.send("history");
        local(emails).send("creates it");
        List<Metric> all = new CopyOnWriteArrayList<>();
        Runnable unbind = Metric.follow(node, metric -> all.add(metric) ? metric : null, all::remove);

        orders.addSubscription(Subscription.of(emails));
        orders.send("new");
        awaitForwarded(all, billing + " 1.0", emails + " 1.0");
        orders.removeSubscription(billing);
        awaitForwarded(all, emails + " 1.0");
        node.deleteQueue(name).join();
        awaitForwarded(all);
        unbind.run();
        assertThat(all).isEmpty();
    }

    private static void awaitForwarded(List<Metric> all, String... expected) {
        await().pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(all)
                        .filteredOn(metric -> metric.name().equals("raftqueue_subscription_forwarded_total"))
                        .map(metric -> metric.labels()[3] + " " + metric.value())
                        .containsExactlyInAnyOrder(expected));
    }

    @Test
    @Tag("gate")
    void aSubscriberThatStartsToDropIsLoggedOnce() {
        try (var log = new LoggedLines(DropMonitor.class)) {
            fillSubscribers();
            await().during(Duration.ofSeconds(2)).atMost(WAIT).until(() -> {
                sendFree();
                return !log.peek().isEmpty();
            });
            assertThat(log.peek())
                    .singleElement()
                    .asString()
                    .startsWith("WARN subscriber " + emails + " of topic " + name + " is full");
        }
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void workersAreReportedOnceWhenTheirQueueBecomesATopic(QueueProvider provider) throws Exception {
        try (var log = new LoggedLines("io.raftqueue.internal.node");
                RaftQueue<String> queue = provider.queue(name, PayloadCodec.string())) {
            for (int i = 0; i < 3; i++) {
                queue.subscribe(1, delivery -> {});
            }
            assertThat(queue.size()).isZero();
            orders.addSubscription(Subscription.of(billing));
            assertThat(queue.size()).isZero(); // a client would otherwise learn it at the end of its long poll

            List<String> lines = new ArrayList<>();
            await().until(() -> lines.addAll(
                    log.drain().stream().filter(line -> line.contains(name)).toList()));
            assertThat(lines).singleElement().asString().contains(name + " is a topic", billing);
            assertThat(InternalNode.behind(provider).topicsWithWorkers()).containsExactly(name);
            await().untilAsserted(() ->
                    assertThat(get("/overview").path("troubles").toString()).contains("topic-consumed", billing));
            // This is what "queue status --watch" asks the other members, one of which may have the consumer.
            await().untilAsserted(() -> assertThat(
                            get("/overview?queue=").path("troubles").toString())
                    .contains("topic-consumed", billing));
        }
        assertThat(InternalNode.behind(provider).topicsWithWorkers()).isEmpty();
    }

    @Test
    void theRemedyForAFullSubscriberKeepsItsFilter() throws IOException {
        fillSubscribers();

        assertThat(get("/overview").path("troubles").toString())
                .contains("queue subscribe " + name + " " + billing + " --filter='!free' --drop-when-full");
    }

    @Test
    void aSubscriptionSaysWhatItReplacesAndWhichSettingsItBypasses() throws IOException {
        String put = "PUT " + path + "/subscriptions/" + billing;
        assertThat(request(put, "{'filter':{'city':'Zürich'}}").header("Queue-Warning"))
                .isNull();
        assertThat(request(put, "{'filter':{'city':'Zürich'},'dropWhenFull':true}")
                        .header("Queue-Warning"))
                .isNull();
        orders.changeSettings(Map.of("paused", "true"));

        assertThat(request(put, "").header("Queue-Warning"))
                .contains("had the filter city=Z\\u00fcrich and dropWhenFull", "regardless of \"paused\"");
        assertThat(get("/overview").path("troubles").toString()).contains("forwards its sends regardless", billing);
    }
}
