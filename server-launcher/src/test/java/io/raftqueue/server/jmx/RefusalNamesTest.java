package io.raftqueue.server.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.raftqueue.InvalidRequestException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.StorageFullException;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.rmi.MarshalledObject;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A refusal names only the queues and tenants that its caller may see, through every interface. */
class RefusalNamesTest {
    private static final Map<String, String> GRANTS = Map.of("team-a", "admin a*", "ops", "admin");
    private static final String FOREIGN_QUEUE = "b-payroll";
    private static final String FOREIGN_TENANT = "customer-4711";

    @TempDir
    Path directory;

    private RaftNodeBuilder node() {
        return RaftNode.builder()
                .directory(directory.resolve("data"))
                .standalone()
                .fsync(false)
                .jmx(false)
                .timeout(EveryInterface.WAIT);
    }

    private static RaftQueue<String> queue(EveryInterface server, String name) {
        return server.node.queue(name, PayloadCodec.string());
    }

    @Test
    void aFullSubscriberOfAnotherTeamIsHidden() throws Exception {
        try (var server = new EveryInterface(directory, GRANTS)) {
            queue(server, "a-events").addSubscription(Subscription.of(FOREIGN_QUEUE));
            queue(server, FOREIGN_QUEUE).changeSettings(Map.of("maxMessages", "1"));
            queue(server, "a-events").send("first");

            assertOnlyOperatorsSee(server, "a-events", "is full", FOREIGN_QUEUE);
            assertThat(server.response("team-a", "POST /queues/a-events/messages {}")
                            .body())
                    .contains("\"queue\":\"(hidden)\"");
        }
    }

    /** The first tenant of the batch is stored, so the refusal is an entry of a successful response. */
    @Test
    void aFailedEntryOfAnSqsBatchHidesTheSubscriber() throws Exception {
        try (var server = new EveryInterface(directory, GRANTS)) {
            queue(server, "a-events").addSubscription(Subscription.of(FOREIGN_QUEUE));
            queue(server, FOREIGN_QUEUE).changeSettings(Map.of("tenantMaxMessages", "1"));
            queue(server, "a-events").changeSettings(Map.of("fairReceives", "true"));
            queue(server, "a-events").send("first", SendOptions.none().tenant("full"));

            String body = server.sqsResponse("team-a", "SendMessageBatch", """
                    {"QueueUrl": "a-events", "Entries": [
                      {"Id": "1", "MessageBody": "x", "MessageGroupId": "other"},
                      {"Id": "2", "MessageBody": "x", "MessageGroupId": "full"}]}""").body();

            assertThat(body).contains("Successful", "is full for tenant full").doesNotContain(FOREIGN_QUEUE);
        }
    }

    @Test
    void theSourceOfADeadLetterQueueIsHidden() throws Exception {
        try (var server = new EveryInterface(directory, GRANTS)) {
            queue(server, "a-dead").changeSettings(Map.of("lease", "1m"));
            queue(server, FOREIGN_QUEUE).changeSettings(Map.of("deadLetterQueue", "a-dead"));

            var overJava = new AtomicReference<InvalidRequestException>();
            server.java(
                    "team-a",
                    client -> overJava.set(catchThrowableOfType(
                            InvalidRequestException.class,
                            () -> client.queue("a-dead", PayloadCodec.string())
                                    .addSubscription(Subscription.of("a-copy")))));

            assertThat(List.of(
                            overJava.get() + " " + overJava.get().errorCause(),
                            server.response("team-a", "PUT /queues/a-dead/subscriptions/a-copy {}")
                                    .body()))
                    .allSatisfy(text ->
                            assertThat(text).contains("dead-letter queue of").doesNotContain(FOREIGN_QUEUE));
        }
    }

    @Test
    @Tag("gate")
    void theLargestUserOfTheHeapIsHidden() throws Exception {
        try (var server = new EveryInterface(
                directory, GRANTS, () -> node().maxHeapBytes(16 << 20).start())) {
            fillHeap(queue(server, FOREIGN_QUEUE), SendOptions.none().tenant(FOREIGN_TENANT));
            queue(server, "a-jobs").changeSettings(Map.of("delay", "1h"));
            fillHeap(queue(server, "a-jobs"), SendOptions.none());
            await().atMost(EveryInterface.WAIT).untilAsserted(() -> {
                Throwable embedded = catchThrowable(() -> {
                    for (int i = 0; i < 1_000; i++) {
                        queue(server, "a-jobs").send("x");
                    }
                });
                assertThat(embedded).hasMessageContaining(FOREIGN_TENANT);
                assertOnlyOperatorsSee(server, "a-jobs", "queue a-jobs has used up", FOREIGN_QUEUE, FOREIGN_TENANT);
            });
        }
    }

    @Test
    @Tag("gate")
    void theLargestUserOfTheDiskIsHidden() throws Exception {
        try (RaftNode node = node().start()) {
            node.queue("a-jobs", PayloadCodec.string()).send("first");
            for (int i = 0; i < 12; i++) {
                node.queue(FOREIGN_QUEUE, PayloadCodec.bytes())
                        .send(new byte[1_000_000], SendOptions.none().tenant(FOREIGN_TENANT));
            }
        }
        long watermark = 2 * Files.getFileStore(directory).getTotalSpace();
        try (var server = new EveryInterface(
                directory, GRANTS, () -> node().diskWatermarkBytes(watermark).start())) {
            await().atMost(EveryInterface.WAIT)
                    .untilAsserted(() -> assertThat(
                                    catchThrowable(() -> queue(server, "a-jobs").send("x")))
                            .isInstanceOf(StorageFullException.class)
                            .hasMessageContaining(FOREIGN_TENANT));

            assertOnlyOperatorsSee(server, "a-jobs", "nearly full disks", FOREIGN_QUEUE, FOREIGN_TENANT);
        }
    }

    private static void fillHeap(RaftQueue<String> queue, SendOptions options) {
        for (int size : List.of(2_000, 20)) {
            assertThatExceptionOfType(OverloadedException.class).isThrownBy(() -> {
                for (int i = 0; i < 1_000; i++) {
                    queue.sendAll(
                            Collections.nCopies(size, "x"),
                            each -> options.key(UUID.randomUUID().toString()));
                }
            });
        }
    }

    private static void assertOnlyOperatorsSee(EveryInterface server, String queue, String reason, String... names)
            throws Exception {
        refusals(server, "ops", queue)
                .forEach(
                        (via, text) -> assertThat(text).as(via).contains(reason).contains(names));
        refusals(server, "team-a", queue)
                .forEach(
                        (via, text) -> assertThat(text).as(via).contains(reason).doesNotContain(names));
    }

    /** Returns all that each interface tells the client about a refused send, with its structured fields. */
    private static Map<String, String> refusals(EveryInterface server, String client, String queue) throws Exception {
        Map<String, String> texts = new LinkedHashMap<>();
        texts.put(
                "HTTP",
                server.response(client, "POST /queues/" + queue + "/messages {}")
                        .body());
        texts.put(
                "SQS",
                server.sqsResponse(client, "SendMessage", "{\"QueueUrl\": \"" + queue + "\", \"MessageBody\": \"x\"}")
                        .body());
        server.java(client, java -> {
            Throwable thrown = catchThrowable(
                    () -> java.queue(queue, PayloadCodec.string()).send("x"));
            texts.put(
                    "Java",
                    thrown
                            + (thrown instanceof RaftQueueException refusal ? " " + refusal.errorCause() : "")
                            + (thrown instanceof QueueFullException full ? " " + full.subscriber() : ""));
        });
        texts.put(
                "JMX",
                String.valueOf(catchThrowable(() -> server.connect(client)
                        .invoke(
                                server.bean(queue),
                                "send",
                                new MarshalledObject<>(new Object[] {"x"}),
                                new String[] {String.class.getName()},
                                null))));
        return texts;
    }
}
