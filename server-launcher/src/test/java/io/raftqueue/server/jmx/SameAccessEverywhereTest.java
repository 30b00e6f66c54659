package io.raftqueue.server.jmx;

import static io.raftqueue.server.jmx.EveryInterface.WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import io.raftqueue.server.jmx.EveryInterface.Outcome;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.rmi.MarshalledObject;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.Attribute;
import javax.management.InstanceNotFoundException;
import javax.management.MBeanOperationInfo;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays each changing operation as each client through every interface that has it, and expects the same effect or the same
 * refusal.
 */
@Tag("slow")
class SameAccessEverywhereTest {
    /** All may browse, because JMX shows a client nothing else. The queues under test start with "shop". */
    private static final Map<String, String> GRANTS = Map.of(
            "reader", "browse",
            "sender", "browse; send shop*",
            "worker", "browse; receive shop*",
            "stranger", "browse; admin payroll",
            "shop", "browse; admin shop*",
            "ops", "admin");

    private static final Set<String> SENDERS = Set.of("sender", "shop", "ops");
    private static final Set<String> WORKERS = Set.of("worker", "shop", "ops");
    private static final Set<String> ADMINS = Set.of("shop", "ops");
    private static final Set<String> OPS = Set.of("ops");

    private static final String ARN = "arn:aws:sqs:us-east-1:000000000000:";

    @AutoClose
    private static EveryInterface server;

    private static int queues;

    /** A queue with four messages: "a" is dead, "b" is leased, "c" is delayed and named "n", and "d" is ready. */
    static final class Subject {
        final String name = "shop" + queues++;
        final RaftQueue<String> queue = local(name);
        final String receipt;

        /** IDs start at 1 only until a queue has been deleted. */
        final long firstId;

        /** The queue that holds the dead letter. */
        RaftQueue<String> holder = queue;

        /** The response that started a move task, which is also the request that cancels it. */
        String moveTask = "";

        Subject() {
            queue.changeSettings(Map.of("lease", "1h", "retryDelay", "1m", "timeToLive", "2h"));
            firstId = queue.sendAll(List.of("a", "b")).get(0);
            queue.leaseAsync(WAIT).join().reject("no");
            receipt = queue.leaseAsync(WAIT).join().receipt();
            queue.send("c", SendOptions.none().name("n").delay(Duration.ofHours(1)));
            queue.send("d");
        }

        void moveDeadLetterTo(String target) {
            holder = local(target);
            holder.configure(settings -> settings);
            queue.configure(settings -> settings.deadLetterQueue(target));
            await().until(() -> holder.size() == 1);
        }

        long redriveId() {
            return queue.deadLetters().redrives().get(0).id();
        }

        long id(char message) {
            return firstId + message - 'a';
        }

        /** Fills in the placeholders, of which "#a" is the ID of "a", and turns single quotes into those of JSON. */
        String fill(String template) {
            return Pattern.compile("#[a-d]")
                    .matcher(template)
                    .replaceAll(match -> Long.toString(id(match.group().charAt(1))))
                    .replace("$queue", name)
                    .replace("$receipt", receipt)
                    .replace('\'', '"');
        }

        Object fillArgument(Object argument) {
            if (argument instanceof Character message) {
                return id(message);
            }
            return argument instanceof String text ? fill(text) : argument;
        }

        /** Returns the messages, as in "a:dead", the settings, as in "lease=1h", and the ended redrives. */
        Set<String> facts() {
            Set<String> facts = new TreeSet<>();
            queue.inspect(EnumSet.allOf(MessageState.class), 0, 100)
                    .forEach(each -> facts.add(
                            each.message().payload() + ":" + each.state().name().toLowerCase(Locale.ROOT)));
            if (server.node.queueStats(name) == null) {
                facts.add("deleted");
            } else {
                queue.settings().forEach((setting, value) -> facts.add(setting + "=" + value));
                queue.subscriptions()
                        .forEach(each ->
                                facts.add("subscriber:" + each.subscription().queue()));
                Stream.of(queue, holder)
                        .flatMap(each -> each.deadLetters().redrives().stream())
                        .filter(RedriveStatus::hasEnded)
                        .map(redrive -> "redrive=" + redrive.state().name().toLowerCase(Locale.ROOT))
                        .forEach(facts::add);
            }
            return facts;
        }

        /** Returns the messages that are no longer as they were, each with "-", and the new facts, each with "+". */
        String changesSince(Set<String> before) {
            Set<String> now = facts();
            return Stream.concat(
                            before.stream()
                                    .filter(fact -> !now.contains(fact) && !fact.contains("="))
                                    .map(fact -> "-" + fact),
                            now.stream().filter(fact -> !before.contains(fact)).map(fact -> "+" + fact))
                    .collect(Collectors.joining(" "));
        }
    }

    interface Call {
        Outcome make(String client, Subject subject) throws Exception;
    }

    /** An operation, what it does for the clients that may perform it, and its form in each interface. */
    static final class Row {
        final String title;
        final Set<String> allowed;
        final Outcome outcome;
        final String changes;
        final Map<String, Call> calls = new LinkedHashMap<>();
        ThrowingConsumer<Subject> preparation = subject -> {};

        Row(String title, Set<String> allowed, Outcome outcome, String changes) {
            this.title = title;
            this.allowed = allowed;
            this.outcome = outcome;
            this.changes = changes;
        }

        Row given(ThrowingConsumer<Subject> step) {
            preparation = step;
            return this;
        }

        Row given(String setting, String value) {
            return given(subject -> subject.queue.changeSettings(Map.of(setting, value)));
        }

        Row through(String form, Call call) {
            calls.put(form, call);
            return this;
        }

        /** In the path, "~" is that of the queue. */
        Row http(String request) {
            String full = request.replace("~", "/queues/$queue");
            return through(full, (client, subject) -> server.http(client, subject.fill(full)));
        }

        Row java(Consumer<RaftQueue<String>> call) {
            return javaWith((queue, subject) -> call.accept(queue));
        }

        Row javaWith(BiConsumer<RaftQueue<String>, Subject> call) {
            return through(
                    "Java " + calls.size(),
                    (client, subject) -> server.java(
                            client, remote -> call.accept(remote.queue(subject.name, PayloadCodec.string()), subject)));
        }

        Row settle(Settlement how) {
            return javaWith((queue, subject) ->
                    queue.settleAsync(List.of(subject.receipt), how).join());
        }

        /** A character stands for the ID of that message. */
        Row jmx(String operation, Object... arguments) {
            return through("JMX " + operation, (client, subject) -> {
                Object[] filled =
                        Stream.of(arguments).map(subject::fillArgument).toArray();
                return server.jmx(client, server.bean(subject.name), operation, filled);
            });
        }

        Row sqs(String action, String fields) {
            String body = "{'QueueUrl':'$queue'" + (fields.isEmpty() ? "" : "," + fields) + "}";
            return through("SQS " + action, (client, subject) -> server.sqs(client, action, subject.fill(body)));
        }

        Row sqsAndBatch(String action, String fields) {
            return sqs(action, fields).sqs(action + "Batch", "'Entries':[{'Id':'1'," + fields + "}]");
        }

        Row send(String body) {
            return http("POST ~/messages " + body)
                    .java(queue -> queue.send(body))
                    .java(queue -> queue.sendAll(List.of(body)))
                    .http("POST ~/messages:batch {'messages':[{'payload':" + body + "}]}")
                    .http("POST /messages {'sends':[{'queue':'$queue','payload':" + body + "}]}")
                    .sqs("SendMessage", "'MessageBody':'" + body + "'");
        }

        Row sendDelayed() {
            return http("POST ~/messages?delay=10m 5")
                    .java(queue -> queue.send("5", SendOptions.none().delay(Duration.ofMinutes(10))))
                    .sqs("SendMessage", "'MessageBody':'5','DelaySeconds':600");
        }

        Row ackAndSend(String target) {
            return http("POST ~/deliveries/$receipt/ack {'sends':[{'queue':'" + target + "','payload':5}]}")
                    .through(
                            "Java",
                            (client, subject) -> server.java(
                                    client,
                                    remote -> remote.queue(subject.name, PayloadCodec.string())
                                            .ackAsync(
                                                    subject.receipt,
                                                    sends -> sends.send(
                                                            remote.queue(subject.fill(target), PayloadCodec.string()),
                                                            "5"))
                                            .join()));
        }

        Row edit(String body) {
            return http("POST ~/dead/#a/requeue " + body)
                    .javaWith((queue, subject) -> queue.deadLetters().requeue(subject.id('a'), body));
        }

        Row set(String setting, String value, String attribute, String sqsValue) {
            return http("PUT ~ {'" + setting + "':'" + value + "'}")
                    .javaWith((queue, subject) -> queue.changeSettings(Map.of(setting, subject.fill(value))))
                    .jmx("changeSetting", setting, " " + value)
                    .sqs("SetQueueAttributes", "'Attributes':{'" + attribute + "':'" + sqsValue + "'}");
        }

        Row extendTimeToLive(int hours) {
            return http("PUT ~?extendWaiting=true {'timeToLive':'" + hours + "h'}")
                    .java(queue -> queue.extendTimeToLive(Duration.ofHours(hours)))
                    .jmx("extendTimeToLive", hours + "h");
        }

        /** @param target null for the origin */
        Row redrive(String holder, @Nullable String target) {
            return given(subject -> subject.moveDeadLetterTo(subject.fill(holder)))
                    .http("POST ~/redrives?all=true" + (target == null ? "" : "&to=" + target))
                    .javaWith((queue, subject) -> queue.deadLetters()
                            .redrive(
                                    target == null
                                            ? RedriveOptions.all()
                                            : RedriveOptions.all().to(subject.fill(target))))
                    .sqs(
                            "StartMessageMoveTask",
                            "'SourceArn':'" + ARN + holder
                                    + (target == null ? "'" : "','DestinationArn':'" + ARN + target + "'"));
        }

        Row subscribe(String subscriber) {
            return given(subject -> subject.queue.convertToTopic(List.of(Subscription.of("first"))))
                    .http("PUT ~/subscriptions/" + subscriber)
                    .java(queue -> queue.addSubscription(Subscription.of(subscriber)))
                    .jmx("subscribe", subscriber, "*", true);
        }

        Row unsubscribe(String subscriber) {
            return given(subject -> subject.queue.convertToTopic(List.of(Subscription.of(subscriber))))
                    .http("DELETE ~/subscriptions/" + subscriber)
                    .java(queue -> queue.removeSubscription(subscriber))
                    .jmx("unsubscribe", subscriber);
        }

        Row convert(String subscriber) {
            return http("POST ~/subscriptions:convert {'subscriptions':[{'queue':'" + subscriber + "'}]}")
                    .java(queue -> queue.convertToTopic(List.of(Subscription.of(subscriber))))
                    .jmx("convertToTopic", subscriber);
        }

        Row deadLetterQueue(String target) {
            return set(
                    "deadLetterQueue",
                    target,
                    "RedrivePolicy",
                    "{\\'deadLetterTargetArn\\':\\'" + ARN + target + "\\',\\'maxReceiveCount\\':20}");
        }

        @Override
        public String toString() {
            return title;
        }
    }

    private static Row served(String title, Set<String> allowed, String changes) {
        return new Row(title, allowed, Outcome.SERVED, changes);
    }

    /** Only clients with the role are asked: one without it may get either refusal. */
    private static Row refused(String title, Outcome outcome) {
        return new Row(title, OPS, outcome, "");
    }

    static Stream<Row> sending() {
        return Stream.of(
                served("send", SENDERS, "+5:ready")
                        .send("5")
                        .jmx("send", "5")
                        .through(
                                "JMX send of the node",
                                (client, subject) -> server.jmx(client, server.bean(null), "send", subject.name, "5"))
                        .sqsAndBatch("SendMessage", "'MessageBody':'5'"),
                served("send with a delay", SENDERS, "+5:delayed").sendDelayed(),
                served("cancel", SENDERS, "-c:delayed")
                        .http("POST ~/messages:cancel?name=n")
                        .java(queue -> queue.cancel("n"))
                        .jmx("cancel", "n"),
                refused("send too much", Outcome.INVALID)
                        .given("maxMessageBytes", "4")
                        .send("12345"),
                refused("send to a full queue", Outcome.FULL)
                        .given("maxMessages", "1")
                        .send("5"),
                refused("send what would expire first", Outcome.INVALID)
                        .given("timeToLive", "5m")
                        .sendDelayed());
    }

    static Stream<Row> receiving() {
        return Stream.of(
                served("take", WORKERS, "-d:ready").http("POST ~/receive").java(RaftQueue::poll),
                served("lease", WORKERS, "-d:ready +d:leased")
                        .http("POST ~/lease")
                        .java(queue -> queue.leaseAsync(WAIT).join())
                        .sqs("ReceiveMessage", ""),
                served("lease from a paused queue", WORKERS, "")
                        .given("paused", "true")
                        .http("POST ~/lease")
                        .java(queue -> queue.leaseAsync(Duration.ZERO).join())
                        .java(RaftQueue::poll)
                        .sqs("ReceiveMessage", ""),
                served("ack", WORKERS, "-b:leased")
                        .http("POST ~/deliveries/$receipt/ack")
                        .http("POST ~/deliveries:ack {'receipts':['$receipt']}")
                        .settle(Settlement.ack())
                        .sqsAndBatch("DeleteMessage", "'ReceiptHandle':'$receipt'"),
                served("ack and send", ADMINS, "-b:leased +5:ready").ackAndSend("$queue"),
                served("ack and send to another team", OPS, "-b:leased").ackAndSend("payroll"),
                served("nack", WORKERS, "-b:leased +b:ready")
                        .http("POST ~/deliveries/$receipt/nack?delay=0")
                        .settle(Settlement.nack(Duration.ZERO, null))
                        .sqsAndBatch("ChangeMessageVisibility", "'ReceiptHandle':'$receipt','VisibilityTimeout':0"),
                served("release a delivery", WORKERS, "-b:leased +b:ready")
                        .http("POST ~/deliveries/$receipt/release")
                        .settle(Settlement.release()),
                served("reject", WORKERS, "-b:leased +b:dead")
                        .http("POST ~/deliveries/$receipt/reject?reason=no")
                        .settle(Settlement.reject("no")),
                served("extend an expired lease", WORKERS, "-b:ready +b:leased")
                        .given(SameAccessEverywhereTest::endLease)
                        .http("POST ~/deliveries/$receipt/extend?lease=2h")
                        .settle(Settlement.extend(Duration.ofHours(2)))
                        .sqsAndBatch("ChangeMessageVisibility", "'ReceiptHandle':'$receipt','VisibilityTimeout':7200"),
                served("report progress", WORKERS, "").http("POST ~/deliveries/$receipt/progress {'progress':1}"),
                refused("lease for too long", Outcome.INVALID)
                        .http("POST ~/lease?lease=13h")
                        .java(queue ->
                                queue.leaseAsync(1, WAIT, Duration.ofHours(13)).join())
                        .sqs("ReceiveMessage", "'VisibilityTimeout':46800"));
    }

    private static void endLease(Subject subject) {
        InternalNode.of(server.node)
                .rawQueues()
                .setLease(subject.name, List.of(subject.receipt), Duration.ZERO, RawQueues.Accept.LATEST)
                .join();
    }

    static Stream<Row> managing() {
        return Stream.of(
                served("purge", ADMINS, "-c:delayed -d:ready")
                        .http("DELETE ~/messages")
                        .java(RaftQueue::purge)
                        .jmx("purge")
                        .sqs("PurgeQueue", ""),
                served("purge a tenant", ADMINS, "-e:ready")
                        .given(subject ->
                                subject.queue.send("e", SendOptions.none().tenant("acme")))
                        .http("DELETE ~/tenants/acme")
                        .java(queue -> queue.purgeTenant("acme"))
                        .jmx("purgeTenant", "acme"),
                served("delete dead letters", ADMINS, "-a:dead")
                        .http("DELETE ~/messages?state=dead")
                        .http("POST ~/dead-letters:delete?ids=#a")
                        .java(queue -> queue.deadLetters().purge())
                        .javaWith((queue, subject) -> queue.deadLetters().delete(subject.id('a')))
                        .jmx("purgeDead"),
                served("delete a message", ADMINS, "-d:ready")
                        .http("DELETE ~/messages/#d")
                        .javaWith((queue, subject) -> queue.delete(subject.id('d')))
                        .jmx("delete", 'd'),
                served("cancel by id", ADMINS, "-d:ready")
                        .http("POST ~/messages/#d/cancel")
                        .javaWith((queue, subject) -> queue.cancel(subject.id('d')))
                        .jmx("cancelById", 'd'),
                served("requeue", ADMINS, "-a:dead +a:ready")
                        .http("POST ~/messages:requeue?id=#a")
                        .http("POST ~/dead-letters:requeue?ids=#a")
                        .javaWith((queue, subject) -> queue.deadLetters().requeue(subject.id('a')))
                        .java(queue -> queue.deadLetters().requeueFirst(9))
                        .jmx("requeue", 'a')
                        .jmx("requeueAll"),
                served("edit", ADMINS, "-a:dead +5:ready").edit("5"),
                served("release a message", ADMINS, "-c:delayed +c:ready")
                        .http("POST ~/messages/#c/release")
                        .javaWith((queue, subject) -> queue.release(subject.id('c')))
                        .jmx("release", 'c'),
                served("delete the queue", ADMINS, "-a:dead -b:leased -c:delayed -d:ready +deleted")
                        .http("DELETE ~")
                        .through(
                                "JMX deleteQueue",
                                (client, subject) -> server.jmx(client, server.bean(null), "deleteQueue", subject.name))
                        .sqs("DeleteQueue", ""),
                refused("edit to too much", Outcome.INVALID)
                        .given("maxMessageBytes", "4")
                        .edit("12345"));
    }

    static Stream<Row> redriving() {
        return Stream.of(
                served("redrive in place", ADMINS, "-a:dead +a:ready +redrive=completed")
                        .http("POST ~/redrives?ids=#a")
                        .java(queue -> queue.deadLetters().redrive(RedriveOptions.all()))
                        .jmx("redrive", 0)
                        .jmx("redriveByError", RedriveOptions.errorId("no"), 0),
                served("redrive from a dead-letter queue", ADMINS, "+a:ready +redrive=completed")
                        .redrive("$queue-dead", null)
                        .jmx("redrive", 0)
                        .jmx("redriveByError", RedriveOptions.errorId("no"), 0),
                served("redrive from another team's queue", OPS, "+a:ready +redrive=completed")
                        .redrive("hr-$queue", null)
                        .jmx("redrive", 0)
                        .jmx("redriveByError", RedriveOptions.errorId("no"), 0),
                served("redrive to another queue", ADMINS, "+redrive=completed").redrive("$queue-dead", "shop-dead"),
                served("redrive to another team's queue", OPS, "+redrive=completed")
                        .redrive("$queue-dead", "payroll"),
                refused("redrive to a missing queue", Outcome.INVALID).redrive("$queue-dead", "missing"),
                refused("redrive to a FIFO queue", Outcome.INVALID).redrive("$queue-dead", "shop.fifo"),
                refused("redrive into the dead-letter queue", Outcome.INVALID).redrive("$queue-dead", "$queue-dead"),
                served("cancel a redrive", ADMINS, "+redrive=cancelled")
                        .given(SameAccessEverywhereTest::startMoveTaskToAFullQueue)
                        .through(
                                "POST /queues/$queue/redrives/ID/cancel",
                                (client, subject) -> server.http(
                                        client,
                                        subject.fill(
                                                "POST /queues/$queue/redrives/" + subject.redriveId() + "/cancel")))
                        .javaWith((queue, subject) -> queue.deadLetters().cancelRedrive(subject.redriveId()))
                        .jmx("cancelRedrive", 1L)
                        .through(
                                "SQS",
                                (client, subject) -> server.sqs(client, "CancelMessageMoveTask", subject.moveTask)));
    }

    private static void startMoveTaskToAFullQueue(Subject subject) throws Exception {
        RaftQueue<String> source = local(subject.name + "-source");
        source.changeSettings(Map.of("deadLetterQueue", subject.name, "maxMessages", "1"));
        source.send("x");
        subject.moveTask = server.sqsResponse(
                        "ops",
                        "StartMessageMoveTask",
                        subject.fill("{'SourceArn':'" + ARN + "$queue','DestinationArn':'" + ARN + "$queue-source'}"))
                .body();
    }

    static Stream<Row> configuring() {
        return Stream.of(
                served("extend the TTL", ADMINS, "+timeToLive=3h")
                        .extendTimeToLive(3)
                        .sqs("SetQueueAttributes", "'Attributes':{'MessageRetentionPeriod':'10800'}"),
                refused("extend to a shorter TTL", Outcome.INVALID).extendTimeToLive(1),
                served("set the lease", ADMINS, "+lease=30s")
                        .set("lease", "30s", "VisibilityTimeout", "30")
                        .jmx("resetSetting", "lease"),
                served("shorten the TTL", ADMINS, "+timeToLive=1h")
                        .set("timeToLive", "1h", "MessageRetentionPeriod", "3600"),
                served("set a dead-letter queue", ADMINS, "-a:dead +deadLetterQueue=shop-dead")
                        .deadLetterQueue("shop-dead"),
                served("set another team's dead-letter queue", OPS, "-a:dead +deadLetterQueue=payroll")
                        .deadLetterQueue("payroll"),
                refused("set too long a lease", Outcome.INVALID).set("lease", "13h", "VisibilityTimeout", "46800"),
                refused("set an unknown setting", Outcome.INVALID).set("color", "red", "Color", "red"),
                refused("set a delay beyond the TTL", Outcome.INVALID)
                        .given("timeToLive", "5m")
                        .set("delay", "10m", "DelaySeconds", "600"),
                refused("set a missing dead-letter queue", Outcome.INVALID).deadLetterQueue("missing"),
                refused("set a FIFO dead-letter queue", Outcome.INVALID).deadLetterQueue("shop.fifo"),
                refused("set the queue as its own dead-letter queue", Outcome.INVALID)
                        .deadLetterQueue("$queue"));
    }

    static Stream<Row> subscribing() {
        return Stream.of(
                served("subscribe", ADMINS, "+subscriber:shop-mail").subscribe("shop-mail"),
                served("subscribe another team's queue", OPS, "+subscriber:payroll")
                        .subscribe("payroll"),
                served("unsubscribe", ADMINS, "-subscriber:shop-mail").unsubscribe("shop-mail"),
                served("unsubscribe another team's queue", OPS, "-subscriber:payroll")
                        .unsubscribe("payroll"),
                served("convert", ADMINS, "+subscriber:shop-mail").convert("shop-mail"),
                served("convert for another team's queue", OPS, "+subscriber:payroll")
                        .convert("payroll"),
                refused("subscribe to a queue in use", Outcome.INVALID)
                        .subscribe("shop-mail")
                        .given(subject -> {}));
    }

    static Stream<Row> rows() {
        return Stream.of(sending(), receiving(), managing(), redriving(), configuring(), subscribing())
                .flatMap(rows -> rows);
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException, InterruptedException {
        var grants = new LinkedHashMap<>(GRANTS);
        grants.put("shop-only", "admin shop*");
        server = new EveryInterface(directory, grants);
        Stream.of("shop-dead", "payroll").forEach(name -> local(name).configure(settings -> settings));
        assertThat(server.http("ops", "PUT /queues/shop.fifo {\"fifo\":true}")).isEqualTo(Outcome.SERVED);
    }

    private static RaftQueue<String> local(String name) {
        return server.node.queue(name, PayloadCodec.string());
    }

    @ParameterizedTest
    @MethodSource("rows")
    void everyInterfaceAgrees(Row row) throws Throwable {
        for (var call : row.calls.entrySet()) {
            for (String client : row.outcome == Outcome.SERVED ? GRANTS.keySet() : row.allowed) {
                var subject = new Subject();
                row.preparation.accept(subject);
                Set<String> before = subject.facts();
                boolean allowed = row.allowed.contains(client);
                String description = client + " through " + call.getKey();

                assertThat(call.getValue().make(client, subject))
                        .as(description)
                        .isEqualTo(allowed ? row.outcome : Outcome.DENIED);

                await().pollDelay(Duration.ZERO)
                        .untilAsserted(() -> assertThat(subject.changesSince(before))
                                .as(description)
                                .isEqualTo(allowed ? row.changes : ""));
            }
        }
    }

    /** A refusal has one line. A change that succeeds has one if it is administrative or comes over JMX. */
    @ParameterizedTest
    @MethodSource("rows")
    void theAuditLogTellsWhatHappened(Row row) throws Throwable {
        for (var call : row.calls.entrySet()) {
            server.restartHttp(); // otherwise the rate limit hides the refusal
            if (row.outcome == Outcome.SERVED) {
                assertThat(auditLines(row, call.getValue(), row.allowed.equals(OPS) ? "shop" : "reader"))
                        .as("a refusal through %s", call.getKey())
                        .singleElement()
                        .asString()
                        .contains("refused");
            }

            List<String> lines = auditLines(row, call.getValue(), "ops");

            if (row.outcome != Outcome.SERVED) {
                assertThat(lines)
                        .as("a failure through %s", call.getKey())
                        .allMatch(line -> line.matches(".* (failed|4\\d\\d)"));
            } else if (isAdministrative(row) || call.getKey().startsWith("JMX")) {
                assertThat(lines)
                        .as("a change through %s", call.getKey())
                        .isNotEmpty()
                        .noneMatch(line -> line.matches(".* (refused.*|failed|4\\d\\d)"));
            } else {
                assertThat(lines).as("traffic through %s", call.getKey()).isEmpty();
            }
        }
    }

    /** Queues that the caller may not see feed the subject, which makes many operations fail because of them. */
    @ParameterizedTest
    @MethodSource("rows")
    void aRefusalNamesNothingThatItsCallerMayNotSee(Row row) throws Throwable {
        for (var call : row.calls.entrySet()) {
            var subject = new Subject();
            row.preparation.accept(subject);
            if (subject.queue.subscriptions().isEmpty()) {
                local("secret-topic-" + subject.name).addSubscription(Subscription.of(subject.name));
                local("secret-source-" + subject.name).changeSettings(Map.of("deadLetterQueue", subject.name));
            } else {
                local("secret-source-" + subject.name).addSubscription(Subscription.of("shop-mail"));
            }
            server.refusals.clear();

            try {
                call.getValue().make("shop-only", subject);
            } catch (InstanceNotFoundException invisibleNodeBean) {
                server.refusals.add(invisibleNodeBean.getMessage());
            }

            assertThat(server.refusals).as(call.getKey()).noneMatch(text -> text.contains("secret"));
        }
    }

    private static List<String> jmxLines(LoggedLines audit) {
        return audit.drain().stream().filter(line -> line.contains("JMX")).toList();
    }

    private static boolean isAdministrative(Row row) {
        return Stream.concat(sending(), receiving()).noneMatch(other -> other.title.equals(row.title));
    }

    private static List<String> auditLines(Row row, Call call, String client) throws Throwable {
        var subject = new Subject();
        row.preparation.accept(subject);
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            call.make(client, subject);
            return audit.drain().stream()
                    .filter(line -> line.contains(client + " from "))
                    .toList();
        }
    }

    @Test
    void everyChangingRouteAndBeanOperationOfAQueueHasARow() throws Exception {
        List<String> forms = rows().flatMap(row -> row.calls.keySet().stream()).toList();
        for (var operation : ManagementFactory.getPlatformMBeanServer()
                .getMBeanInfo(server.bean("payroll"))
                .getOperations()) {
            if (operation.getImpact() != MBeanOperationInfo.INFO) {
                assertThat(forms).contains("JMX " + operation.getName());
            }
        }
        var document = new ObjectMapper()
                .readTree(server.response("ops", "GET /openapi.json").body());
        for (var path : document.get("paths").properties()) {
            for (String method : List.of("POST", "PUT", "DELETE")) {
                if (path.getKey().startsWith("/queues/") && path.getValue().has(method.toLowerCase(Locale.ROOT))) {
                    String pattern = method + " " + path.getKey().replaceAll("\\{\\w+}", "[^/]+") + "([? ].*)?";
                    assertThat(forms).as(pattern).anyMatch(form -> form.matches(pattern));
                }
            }
        }
    }

    @Test
    void movedDeadLettersNeedTheRoleForBothQueues() throws Exception {
        RaftQueue<String> queue = new Subject().queue;
        // Other tests subscribe payroll to topics, which list their subscribers.
        local("payroll-dead").configure(settings -> settings);
        queue.configure(settings -> settings.deadLetterQueue("payroll-dead"));
        await().until(() -> server.node.queueStats(queue.name()).dead() == 0);
        String path = "/queues/" + queue.name();

        for (String route : List.of("/errors?moved=true", "/messages:search?moved=true")) {
            assertThat(server.http("shop-only", "GET " + path + route)).isEqualTo(Outcome.DENIED);
            assertThat(server.http("reader", "GET " + path + route)).isEqualTo(Outcome.SERVED);
        }
        var bean = server.bean(queue.name());
        for (String client : List.of("shop-only", "reader")) {
            assertThat(List.of(
                            server.jmx(client, bean, "browseDeadMoved", 9),
                            server.jmx(client, bean, "errors"),
                            server.jmx(client, bean, "browseByError", "0".repeat(12), 9),
                            server.java(
                                    client,
                                    remote -> remote.queue(queue.name(), PayloadCodec.string())
                                            .deadLetters()
                                            .browseMoved(9))))
                    .containsOnly(client.equals("reader") ? Outcome.SERVED : Outcome.DENIED);
        }
        assertThat(server.jmx("reader", bean, "redrives")).isEqualTo(Outcome.SERVED);
        for (String route : List.of(
                "/redrives?all=true&moved=true",
                "/dead-letters:delete?all=true&moved=true",
                "/dead/1/requeue?moved=true edited")) {
            assertThat(server.http("shop", "POST " + path + route)).isEqualTo(Outcome.DENIED);
        }
        assertThat(server.response("shop-only", "GET /overview").body()).doesNotContain("payroll-dead");
    }

    @Test
    void theJmxCountOfMovedDeadLettersNeedsTheRoleForBothQueues() throws Exception {
        var subject = new Subject();
        subject.moveDeadLetterTo("hr-" + subject.name);
        var bean = server.bean(subject.name);
        var restricted = server.connect("shop-only");

        assertThatThrownBy(() -> restricted.getAttribute(bean, "DeadMoved", null))
                .isInstanceOf(SecurityException.class)
                .hasMessageContaining("needs role browse for queue hr-");
        assertThat(restricted.getAttributes(bean, new String[] {"DeadMoved", "Dead"}, null))
                .containsExactly(new Attribute("Dead", 0L));
        await().untilAsserted(() -> assertThat(server.connect("reader").getAttribute(bean, "DeadMoved", null))
                .isEqualTo(1L));
        assertThat((String) server.connect("reader").getAttribute(bean, "ActiveProblems", null))
                .contains("1 dead letter in");
        assertThat((String) restricted.getAttribute(bean, "ActiveProblems", null))
                .doesNotContain("dead letter");
    }

    @Test
    void aRefusedChangeOfAnAttributeOrOfTheMBeansHasOneAuditLine() throws Exception {
        var memory = ObjectName.getInstance("java.lang:type=Memory");
        var connection = server.connect("ops");

        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            var verbose = new MarshalledObject<>(new Attribute("Verbose", true));
            assertThatThrownBy(() -> connection.setAttribute(memory, verbose, null))
                    .isInstanceOf(SecurityException.class);
            assertThatThrownBy(() -> connection.unregisterMBean(memory, null)).isInstanceOf(SecurityException.class);

            assertThat(jmxLines(audit))
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .endsWith(
                                            "JMX setAttribute of java.lang:type=Memory with [Verbose = true] refused"),
                            line -> assertThat(line).endsWith("JMX unregisterMBean of java.lang:type=Memory refused"));
        }
    }

    @Test
    void theAuditLogSaysThatAJmxOperationFailed() throws Exception {
        var bean = server.bean(new Subject().name);

        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            server.jmx("ops", bean, "changeSetting", "deadLetterQueue", "missing");
            server.jmx("ops", bean, "browse", -1);
            server.jmx("ops", bean, "send", "confidential");
            server.jmx("ops", server.bean(null), "deleteQueue", "no name");

            assertThat(jmxLines(audit))
                    .satisfiesExactly(
                            line -> assertThat(line).endsWith("with [deadLetterQueue, missing] failed"),
                            line -> assertThat(line).endsWith("JMX send of " + bean),
                            line -> assertThat(line).endsWith("with [no name]"),
                            line -> assertThat(line).endsWith("with [no name] failed"));
        }
    }

    /** JConsole keeps polling, which must not flood the log. */
    @Test
    void aJmxConnectionWhoseTokenWasRevokedHasOneAuditLine(@TempDir Path directory) throws Exception {
        Path file = Files.createFile(directory.resolve("access.txt"));
        AccessFile.addToken(file, "successor", List.of("admin"));
        var bean = server.bean("payroll");
        var current = new AtomicReference<>(server.access);
        var connection = server.connect("ops", current::get);
        current.set(new CurrentAccess(file).list());

        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            for (int poll = 0; poll < 3; poll++) {
                assertThatThrownBy(() -> connection.getAttribute(bean, "Dead", null))
                        .isInstanceOf(SecurityException.class);
            }

            assertThat(jmxLines(audit))
                    .singleElement()
                    .asString()
                    .endsWith("ops from here: JMX refused: the token of ops was revoked");
        }
    }

    @Test
    void aJmxOperationHasOneAuditLineIfItsBeanIsOutOfReach() throws Exception {
        var subject = new Subject();
        subject.moveDeadLetterTo("hr-" + subject.name);
        var hidden = server.bean("hr-" + subject.name);

        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            assertThatThrownBy(() -> server.jmx("shop-only", hidden, "purge"))
                    .isInstanceOf(InstanceNotFoundException.class);
            server.jmx("ops", ObjectName.getInstance("java.lang:type=Memory"), "gc");

            assertThat(jmxLines(audit)).hasSize(2).allMatch(line -> line.endsWith(" refused"));
        }
    }

    @Test
    void aJmxOperationHasOneAuditLineThatSaysWhetherItWasRefused() throws Exception {
        var subject = new Subject();
        subject.moveDeadLetterTo("hr-" + subject.name);
        var bean = server.bean(subject.name);

        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            for (String client : List.of("reader", "shop", "ops")) {
                server.jmx(client, bean, "redrive", 0);

                assertThat(jmxLines(audit))
                        .singleElement()
                        .asString()
                        .endsWith(client.equals("ops") ? "with [0]" : "with [0] refused");
            }
        }
    }
}
