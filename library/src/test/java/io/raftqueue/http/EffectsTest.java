package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.CancelResult;
import io.raftqueue.DeadLetters;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.Settlement;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.http.json.SendOption;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.jmx.QueueBeans;
import io.raftqueue.testing.TestClock;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tries every setting, send option and operation on a plain queue, a topic, a subscriber and a dead-letter queue. Each row has a
 * probe that observes the effect on real messages. The caller must be told exactly if the probe finds none. The command line and
 * the web UI show the header of the HTTP API, which their own tests cover.
 */
@Tag("gate")
class EffectsTest extends ServedNodeFixture {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final SendOptions NONE = SendOptions.none();
    private static final AtomicInteger NAMES = new AtomicInteger();

    @AutoClose
    private static LoggedLines log;

    private enum Kind {
        PLAIN,
        TOPIC,
        SUBSCRIBER,
        DEAD_LETTER_QUEUE
    }

    private interface Probe {
        boolean works(Place place) throws Exception;
    }

    private record SettingRow(String name, String value, Probe probe) {}

    /** @param request the same over HTTP, with the path below the queue; null if the Java method has no route of its own */
    private record OperationRow(String methods, String request, Probe probe) {}

    private static final List<SettingRow> SETTINGS = List.of(
            new SettingRow("maxMessages", "1", at -> at.feed().stats().sent() < 2),
            new SettingRow("maxBytes", "3", at -> at.feed().stats().sent() < 2),
            new SettingRow(
                    "maxDeliveries",
                    "1",
                    at -> at.feed().settle(Settlement.nack("no")).stats().dead() == 2),
            new SettingRow(
                    "lease",
                    "1h",
                    at -> at.feed().lease().size() == 2 && at.later().stats().leased() == 2),
            new SettingRow(
                    "retryDelay",
                    "5m",
                    at -> at.feed()
                                    .settle(Settlement.nack("no"))
                                    .later()
                                    .stats()
                                    .delayed()
                            == 2),
            new SettingRow(
                    "maxRetryDelay",
                    "1s",
                    at -> at.with("retryDelay", "5m")
                                    .feed()
                                    .settle(Settlement.nack("no"))
                                    .later()
                                    .stats()
                                    .delayed()
                            == 0),
            new SettingRow("delay", "1h", at -> at.feed().stats().delayed() == 2),
            new SettingRow("timeToLive", "30s", at -> at.feed().later().stats().expired() == 2),
            new SettingRow(
                    "keepExpired",
                    "true",
                    at -> at.with("timeToLive", "30s").feed().later().stats().dead() == 2),
            new SettingRow(
                    "deduplicationWindow",
                    "0s",
                    at -> at.feed(NONE.key("k")).stats().sent() == 2),
            new SettingRow("paused", "true", at -> at.feed().lease().isEmpty()),
            new SettingRow("rateLimit", "1/h", at -> at.feed().lease().size() == 1),
            new SettingRow("maxLeased", "1", at -> at.feed().lease().size() == 1),
            new SettingRow(
                    "deadLetterQueue",
                    "failed",
                    at -> at.feed().settle(Settlement.reject("no")).movesDeadLetters()),
            new SettingRow("maxMessageBytes", "1", at -> at.feed().stats().sent() == 0),
            new SettingRow(
                    "pipelinedReceives",
                    "true",
                    at -> at.send(NONE.group("g"), NONE.group("g")).receiveOverSqs() == 2),
            new SettingRow("tenantMaxLeased", "1", at -> at.feed().lease().size() == 1),
            new SettingRow("tenantRateLimit", "1/h", at -> at.feed().lease().size() == 1),
            new SettingRow("tenantMaxMessages", "1", at -> at.feed().stats().sent() < 2),
            new SettingRow(
                    "fairReceives",
                    "true",
                    at -> !at.feedOverSqs().holder.tenants(1).isEmpty()),
            new SettingRow(
                    "keepOutcomes",
                    "1h",
                    at -> at.feed().settle(Settlement.ack()).outcomesKept() == 2));

    private static final Map<String, Probe> SEND_OPTIONS = Map.of(
            "key", at -> at.send(NONE.key("k"), NONE.key("k")).stats().sent() == 1,
            "headers",
                    at -> at.send(NONE.header("h", "v")).holder.peek().headers().containsKey("h"),
            "group", at -> at.send(NONE.group("g"), NONE.group("g")).lease().size() == 1,
            "delay", at -> at.send(NONE.delay(HOUR)).stats().delayed() == 1,
            "ttl",
                    at -> at.send(NONE.timeToLive(Duration.ofSeconds(30)))
                                    .later()
                                    .stats()
                                    .expired()
                            == 1,
            "name",
                    at -> at.send(NONE.name("n"))
                                    .queue
                                    .submit("b", NONE.name("n"))
                                    .status()
                            == SendResult.Status.REPLACED,
            "keepExisting",
                    at -> !at.send(NONE.name("n"))
                            .queue
                            .submit("b", NONE.name("n").keepExisting(true))
                            .stored(),
            "priority", at -> at.send(NONE, NONE.priority(5)).holder.peek().priority() == 5,
            "at",
                    at -> at.send(NONE.at(Instant.now().plus(Duration.ofDays(9))))
                                    .stats()
                                    .delayed()
                            == 1,
            "tenant", at -> at.send(NONE.tenant("t")).holder.tenants(1).size() == 1);

    private static final List<OperationRow> OPERATIONS = List.of(
            new OperationRow(
                    "send sendAll submit submitAll",
                    "POST /messages",
                    at -> at.send(NONE).stats().sent() == 1),
            new OperationRow(
                    "cancel",
                    "POST /messages:cancel?name=n",
                    at -> at.send(NONE.name("n")).queue.cancel("n").cancelled()),
            new OperationRow(
                    "poll take", "POST /receive", at -> at.send(NONE).queue.poll() != null),
            new OperationRow(
                    "lease subscribe", "POST /lease", at -> at.send(NONE).queue.lease(Duration.ZERO) != null),
            new OperationRow(
                    "find",
                    "GET /messages:find?name=n",
                    at -> at.send(NONE.name("n")).queue.find("n") != null),
            new OperationRow("find", "GET /messages/1", at -> at.queue.find(at.queue.send("a")) != null),
            new OperationRow("delete", "DELETE /messages/1", at -> at.queue.delete(at.queue.send("a"))),
            new OperationRow(
                    "release",
                    "POST /messages/1/release",
                    at -> at.queue.release(at.queue.send("a", NONE.delay(HOUR)))),
            new OperationRow(
                    "purge", "DELETE /messages", at -> at.send(NONE).queue.purge() == 1),
            new OperationRow(
                    "cancel",
                    "POST /messages/1/cancel",
                    at -> at.queue.cancel(at.queue.send("a")) == CancelResult.REMOVED),
            new OperationRow("progress", null, at -> {
                long id = at.queue.send("a");
                Delivery<String> job = at.holder.lease();
                job.progress(7);
                job.release();
                return at.queue.progress(id, Integer.class) == 7;
            }),
            new OperationRow(
                    "purgeTenant",
                    "DELETE /tenants/t",
                    at -> at.send(NONE.tenant("t")).queue.purgeTenant("t") == 1),
            new OperationRow(
                    "purge",
                    "DELETE /messages?state=dead",
                    at -> at.deadLetters().purge() == 1),
            new OperationRow(
                    "delete",
                    "POST /dead-letters:delete?all=true",
                    at -> at.deadLetters().delete(1)),
            new OperationRow(
                    "requeue", "POST /dead/1/requeue", at -> at.deadLetters().requeue(1)),
            new OperationRow(
                    "requeueFirst",
                    "POST /messages:requeue",
                    at -> at.deadLetters().requeueFirst(9) == 1),
            new OperationRow(
                    "redrive",
                    "POST /redrives?all=true",
                    at -> at.deadLetters().redrive(RedriveOptions.all()).total() == 1),
            new OperationRow(
                    "outcome",
                    null,
                    at -> at.with("keepOutcomes", "1h")
                                    .send(NONE)
                                    .queue
                                    .outcome(1)
                                    .state()
                            == MessageOutcome.State.READY),
            new OperationRow(
                    "outcomeByKey",
                    null,
                    at -> at.with("keepOutcomes", "1h")
                                    .feed(NONE.key("k"))
                                    .queue
                                    .outcomeByKey("k")
                                    .state()
                            == MessageOutcome.State.READY),
            new OperationRow("addSubscription convertToTopic removeSubscription", null, at -> {
                at.queue.addSubscription(Subscription.of("extra"));
                return at.queue.removeSubscription("extra");
            }));

    /** The methods that need no row, by the reason. */
    private static final Map<String, String> OTHER_METHODS = Map.of(
            "they change settings", "set configure changeSettings extendTimeToLive",
            "they list what the queue itself has",
                    "size total peek browse browseMoved inspect tenants consumers settings subscriptions redrives",
            "they need a receipt or a redrive of this queue", "ack settle cancelRedrive",
            "they concern the handle",
                    "name node builder connect close awaitReady withTimeout pipelined asBlockingQueue deadLetters");

    @BeforeAll
    static void start() {
        log = new LoggedLines("io.raftqueue.internal.node");
        local("failed").send("creates it");
    }

    @Test
    void theTablesAreComplete() {
        assertThat(SETTINGS)
                .map(SettingRow::name)
                .isEqualTo(QueueSetting.ALL.stream().map(QueueSetting::name).toList());
        assertThat(SEND_OPTIONS)
                .containsOnlyKeys(Stream.concat(
                                Stream.of("headers"), SendOption.ALL.stream().map(SendOption::name))
                        .toList());
        assertThat(Stream.concat(OPERATIONS.stream().map(OperationRow::methods), OTHER_METHODS.values().stream())
                        .flatMap(names -> Stream.of(names.split(" "))))
                .hasSameElementsAs(Stream.of(RaftQueue.class, DeadLetters.class)
                        .flatMap(type -> Stream.of(type.getMethods()))
                        .map(method -> method.getName().replace("Async", ""))
                        .toList());
    }

    private interface Check<R> {
        void run(R row, Kind kind) throws Exception;
    }

    private static <R> Stream<DynamicTest> cases(Collection<R> rows, Function<R, String> name, Check<R> check) {
        return rows.stream()
                .flatMap(row -> Stream.of(Kind.values())
                        .map(kind ->
                                DynamicTest.dynamicTest(name.apply(row) + " on " + kind, () -> check.run(row, kind))));
    }

    @TestFactory
    Stream<DynamicTest> aSettingWorksOrWarns() {
        return cases(SETTINGS, SettingRow::name, (row, kind) -> {
            var onMember = new Place(kind, node);
            var onClient = new Place(kind, client);
            List<String> told = new ArrayList<>();
            for (Place place : List.of(onMember, onClient)) {
                place.queue.changeSettings(Map.of(row.name, row.value));
                told.add(place.logged());
            }
            told.add(onMember.request(
                    "PUT ",
                    "{\"" + row.name + "\":" + SettingsJson.value(QueueSetting.named(row.name), row.value) + "}"));
            told.add(QueueBeans.of(node, onMember.name)
                    .changeSetting(row.name, row.value)
                    .replaceFirst(".*", ""));

            if (row.probe.works(onMember)) {
                assertThat(told).containsOnly("");
            } else {
                assertThat(told)
                        .allSatisfy(warning ->
                                assertThat(warning).contains(row.name, kind == Kind.TOPIC ? "-other)" : "regardless"));
            }
        });
    }

    @TestFactory
    Stream<DynamicTest> aSendOptionWorks() {
        return cases(SEND_OPTIONS.entrySet(), Map.Entry::getKey, (row, kind) -> {
            for (Place place : List.of(new Place(kind, node), new Place(kind, client))) {
                assertThat(row.getValue().works(place)).isTrue();
                assertThat(place.logged()).isEmpty();
            }
        });
    }

    @TestFactory
    Stream<DynamicTest> anOperationWorksOrWarnsOrIsRefused() {
        return cases(OPERATIONS, row -> row.methods + ", " + row.request, (row, kind) -> {
            for (Place place : List.of(new Place(kind, node), new Place(kind, client))) {
                check(row, place);
            }
        });
    }

    private static void check(OperationRow row, Place place) throws Exception {
        boolean works;
        try {
            works = row.probe.works(place);
        } catch (IllegalArgumentException refused) {
            assertThat(place.kind).isNotEqualTo(Kind.PLAIN);
            assertThat(refused).hasMessageContainingAll(place.name, "topic");
            return;
        }
        if (works) {
            assertThat(place.logged()).isEmpty();
        } else {
            await().pollDelay(Duration.ZERO).until(() -> place.logged().contains(place.name + "-other"));
        }
        if (row.request != null) {
            assertThat(place.request(row.request, "").isEmpty()).isEqualTo(works);
        }
    }

    @ParameterizedTest
    @CsvSource({"deduplicationWindow, 0s, prevents no duplicate", "delay, 1h, ready at once"})
    void aSendIsWarnedIfItsOptionsAndTheSettingsDefeatEachOther(String setting, String value, String warning)
            throws IOException {
        for (Place place : List.of(new Place(Kind.PLAIN, node), new Place(Kind.PLAIN, client))) {
            assertThat(place.with(setting, value).send(NONE.key("k").group("g")).logged())
                    .contains(warning);
            assertThat(place.send(NONE.key("l").group("g")).logged()).isEmpty();
            assertThat(place.request(
                            "POST /messages:batch", "{\"messages\":[{\"payload\":1,\"key\":\"m\",\"group\":\"g\"}]}"))
                    .contains(warning);
        }
    }

    @Test
    void aGroupThatSkipsTheDelayOfASubscriberWarnsWithoutItsName() throws IOException {
        Place topic = new Place(Kind.TOPIC, node).with("delay", "1h");
        assertThat(topic.send(NONE.group("g").delay(Duration.ZERO)).logged()).isEmpty();

        assertThat(List.of(
                        topic.send(NONE.group("g")).logged(),
                        topic.request("POST /messages:batch", "{\"messages\":[{\"payload\":1,\"group\":\"g\"}]}")))
                .allSatisfy(
                        warning -> assertThat(warning).contains("ready at once").doesNotContain(topic.holder.name()));
        assertThat(topic.stats().delayed()).isZero();
    }

    @Test
    void aClientIsWarnedThatAGroupSkipsTheDelayOfASubscriber() {
        Place topic = new Place(Kind.TOPIC, client).with("delay", "1h");

        assertThat(topic.send(NONE.group("g")).logged())
                .contains("ready at once")
                .doesNotContain(topic.holder.name());
    }

    @Test
    void aResponseSaysThatNotAllOfItsWarningsFit() throws IOException {
        String sends = Stream.generate(() -> new Place(Kind.PLAIN, node).with("delay", "1h"))
                .limit(20)
                .map(place -> "{\"queue\":\"" + place.name + "\",\"payload\":1,\"group\":\"g\"}")
                .collect(Collectors.joining(",", "{\"sends\":[", "]}"));

        assertThat(RawHttp.once(http.address(), "POST /messages", sends).header("Queue-Warning"))
                .hasSizeLessThan(1_600)
                .endsWith("to confirm that; further warnings are omitted");
    }

    @Test
    void aQueueThatChangesItsKindWarnsOfItsEarlierSettings() {
        for (QueueProvider provider : List.of(node, client)) {
            Place topic = new Place(Kind.PLAIN, provider).with("paused", "true");
            Place target = new Place(Kind.PLAIN, provider).with("delay", "1h");
            topic.queue.addSubscription(Subscription.of("extra"));
            assertThat(topic.logged()).contains("is a topic", "paused");
            new Place(Kind.PLAIN, provider).queue.changeSettings(Map.of("deadLetterQueue", target.name));
            assertThat(target.logged()).contains("is a dead-letter queue", "delay");
        }
    }

    @Test
    void aSizeLimitAboveThatOfTheNodeWarns() {
        assertThat(new Place(Kind.PLAIN, node)
                        .with("maxMessageBytes", "9000000")
                        .logged())
                .contains("cannot raise");
    }

    private static RaftQueue<String> local(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    /** A new queue of one kind, with the queue at which its usual messages enter, and the one in which they end. */
    private static final class Place {
        final String name = "q" + NAMES.incrementAndGet() + "q";
        final Kind kind;
        final RaftQueue<String> queue;
        final RaftQueue<String> entry;
        final RaftQueue<String> holder;

        Place(Kind kind, QueueProvider caller) {
            this.kind = kind;
            queue = caller.queue(name, PayloadCodec.string());
            entry = local(kind == Kind.PLAIN || kind == Kind.TOPIC ? name : name + "-other");
            holder = local(kind == Kind.TOPIC ? name + "-other" : name);
            holder.changeSettings(Map.of());
            if (kind == Kind.DEAD_LETTER_QUEUE) {
                entry.changeSettings(Map.of("deadLetterQueue", name));
            } else if (kind != Kind.PLAIN) {
                entry.addSubscription(Subscription.of(holder.name()));
            }
        }

        Place with(String setting, String value) {
            holder.changeSettings(Map.of(setting, value));
            return this;
        }

        Place send(SendOptions... each) {
            Stream.of(each).forEach(options -> queue.send("aa", options));
            return this;
        }

        Place feed() throws InterruptedException {
            return feed(NONE.tenant("t"));
        }

        /** Sends two messages the usual way, unless a limit refuses them. */
        Place feed(SendOptions options) throws InterruptedException {
            try {
                entry.sendAll(List.of("aa", "aa"), payload -> options);
            } catch (QueueFullException | MessageTooLargeException refused) {
                return this;
            }
            return awaitArrival();
        }

        Place feedOverSqs() throws IOException, InterruptedException {
            sqs("SendMessage", entry, "\"MessageBody\":\"a\",\"MessageGroupId\":\"g\"");
            return awaitArrival();
        }

        int receiveOverSqs() throws IOException {
            return sqs("ReceiveMessage", holder, "\"MaxNumberOfMessages\":9")
                    .path("Messages")
                    .size();
        }

        private static JsonNode sqs(String action, RaftQueue<String> target, String fields) throws IOException {
            String body = "{\"QueueUrl\":\"http://localhost/000000000000/" + target.name() + "\"," + fields + "}";
            return json(
                    "POST /", body, "X-Amz-Target: AmazonSQS." + action, "Content-Type: application/x-amz-json-1.0");
        }

        /** Dead letters that fail together move together, as far as they fit. */
        private Place awaitArrival() throws InterruptedException {
            if (kind == Kind.DEAD_LETTER_QUEUE) {
                entry.settleAsync(lease(entry), Settlement.reject("no")).join();
                await().pollInterval(Duration.ofMillis(2)).until(() -> stats().sent() > 0);
            }
            return this;
        }

        List<String> lease() throws InterruptedException {
            return lease(holder);
        }

        private static List<String> lease(RaftQueue<String> from) throws InterruptedException {
            return from.lease(9, Duration.ZERO).all().stream()
                    .map(Delivery::receipt)
                    .toList();
        }

        Place settle(Settlement settlement) throws InterruptedException {
            holder.settleAsync(lease(), settlement).join();
            return this;
        }

        DeadLetters<String> deadLetters() throws InterruptedException {
            return send(NONE).settle(Settlement.reject("no")).queue.deadLetters();
        }

        boolean movesDeadLetters() {
            await().until(() -> stats().dead() == 0 || stats().settings().deadLetterQueue() == null);
            return stats().dead() == 0;
        }

        Place later() {
            TestClock.of(node).advance(Duration.ofMinutes(1));
            return this;
        }

        QueueStats stats() {
            return node.queueStats(holder.name());
        }

        long outcomesKept() {
            return InternalNode.of(node).outcomesKept(holder.name());
        }

        /** Returns what was logged about the queue since the last call. */
        String logged() {
            return log.drain().stream().filter(line -> line.contains(name)).collect(Collectors.joining());
        }

        /** Returns the warning of the response, or an empty text. */
        String request(String request, String body) throws IOException {
            String line = request.replace(" ", " /queues/" + name);
            return Objects.toString(RawHttp.once(http.address(), line, body).header("Queue-Warning"), "");
        }
    }
}
