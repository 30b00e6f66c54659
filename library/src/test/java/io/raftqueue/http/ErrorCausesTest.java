package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Resources;
import io.raftqueue.testing.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member, a client and HTTP report the same cause. The literal phrases here are those that released clients look for: if
 * one fails, restore the message.
 */
class ErrorCausesTest {
    private static final SendOptions ACME = SendOptions.none().tenant("acme");

    /** Release 0.5.0 wrote this for {@code QueueFullException.ofTenant("acme", "full")}. */
    private static final String SERIALIZED_EXCEPTION = """
            rO0ABXNyAB9pby5yYWZ0cXVldWUuUXVldWVGdWxsRXhjZXB0aW9uAAAAAAAAAAECAAJMAApzdWJzY3JpYmVydAASTGphdmEvbGFu
            Zy9TdHJpbmc7TAAGdGVuYW50cQB+AAF4cgAfaW8ucmFmdHF1ZXVlLlJhZnRRdWV1ZUV4Y2VwdGlvbgAAAAAAAAABAgABTAAFcmV0
            cnl0ACdMaW8vcmFmdHF1ZXVlL1JhZnRRdWV1ZUV4Y2VwdGlvbiRSZXRyeTt4cgAaamF2YS5sYW5nLlJ1bnRpbWVFeGNlcHRpb26e
            XwZHCjSD5QIAAHhyABNqYXZhLmxhbmcuRXhjZXB0aW9u0P0fPho7HMQCAAB4cgATamF2YS5sYW5nLlRocm93YWJsZdXGNSc5d7jL
            AwAETAAFY2F1c2V0ABVMamF2YS9sYW5nL1Rocm93YWJsZTtMAA1kZXRhaWxNZXNzYWdlcQB+AAFbAApzdGFja1RyYWNldAAeW0xq
            YXZhL2xhbmcvU3RhY2tUcmFjZUVsZW1lbnQ7TAAUc3VwcHJlc3NlZEV4Y2VwdGlvbnN0ABBMamF2YS91dGlsL0xpc3Q7eHBwdAAE
            ZnVsbHVyAB5bTGphdmEubGFuZy5TdGFja1RyYWNlRWxlbWVudDsCRio8PP0iOQIAAHhwAAAAAHNyAB9qYXZhLnV0aWwuQ29sbGVj
            dGlvbnMkRW1wdHlMaXN0ergXtDynnt4CAAB4cHh+cgAlaW8ucmFmdHF1ZXVlLlJhZnRRdWV1ZUV4Y2VwdGlvbiRSZXRyeQAAAAAA
            AAAAEgAAeHIADmphdmEubGFuZy5FbnVtAAAAAAAAAAASAAB4cHQAC05PVF9BUFBMSUVEcHQABGFjbWU=
            """;

    @AutoClose
    private static Resources resources;

    private static RaftNode node;
    private static HttpAdapter http;
    private static RaftQueueClient client;

    private final String name = "q" + UUID.randomUUID();
    private final String other = name + "-other";
    private final String send = "POST /queues/" + name + "/messages";
    private final RaftQueue<String> queue = node.queue(name, PayloadCodec.string());
    private final RaftQueue<String> otherQueue = node.queue(other, PayloadCodec.string());

    @BeforeAll
    static void start(@TempDir Path directory) throws InterruptedException {
        resources = new Resources();
        node = resources.add(RaftNode.builder()
                .directory(directory)
                .standalone()
                .maxHeapBytes(16 << 20)
                .start());
        node.awaitReady(Duration.ofMinutes(1));
        http = resources.add(Loopback.serve(node));
        client = resources.add(RaftQueueClient.builder().to(http.address()).open());
    }

    @AfterEach
    void freeTheHeap() {
        node.deleteQueue(name).join();
    }

    private static ErrorCause causeOf(ThrowingCallable call) {
        Throwable thrown = catchThrowable(call);
        assertThat(thrown).isInstanceOfAny(RaftQueueException.class, InvalidRequestException.class);
        return thrown instanceof RaftQueueException failure
                ? failure.errorCause()
                : ((InvalidRequestException) thrown).errorCause();
    }

    /** Returns the detail of the problem. */
    private static String assertProblem(ErrorCause expected, String line, String body, String... headers)
            throws IOException {
        JsonNode problem = RawHttp.once(http.address(), line, body.replace('\'', '"'), headers)
                .json();
        assertThat(Stream.of("code", "queue", "tenant")
                        .map(field -> problem.path(field).textValue()))
                .as("%s", problem)
                .containsExactly(expected.code().text(), expected.queue(), expected.tenant());
        return problem.path("detail").asText();
    }

    private String assertEverywhere(
            ErrorCause expected, Consumer<RaftQueue<String>> call, String line, String body, String... headers)
            throws IOException {
        assertThat(causeOf(() -> call.accept(queue))).as("member").isEqualTo(expected);
        assertThat(causeOf(() -> call.accept(client.queue(name, PayloadCodec.string()))))
                .as("client")
                .isEqualTo(expected);
        return assertProblem(expected, line, body, headers);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullTenantDiffersFromAFullQueue(boolean throughTopic) throws IOException {
        RaftQueue<String> limited = throughTopic ? otherQueue : queue;
        limited.changeSettings(Map.of("tenantMaxMessages", "1", "maxBytes", "5"));
        if (throughTopic) {
            queue.addSubscription(Subscription.of(other));
        }
        queue.send("1", ACME);

        assertEverywhere(
                ErrorCause.of(ErrorCode.TENANT_FULL, limited.name(), "acme"),
                q -> q.send("1", ACME),
                send + "?tenant=acme",
                "1");
        assertEverywhere(ErrorCause.of(ErrorCode.QUEUE_FULL, limited.name()), q -> q.send("12345"), send, "12345");
        queue.send("1");
        var withoutTenant = ErrorCause.of(ErrorCode.TENANT_FULL, limited.name());
        assertEverywhere(withoutTenant, q -> q.send("1", SendOptions.none().key("k")), send, "1", "Idempotency-Key: k");
        assertThat(assertEverywhere(withoutTenant, q -> q.send("1"), send, "1"))
                .contains("also for those without a tenant");
    }

    @Test
    void anAckNamesTheTargetThatIsFull() throws Exception {
        otherQueue.changeSettings(Map.of("maxMessages", "1"));
        otherQueue.send("1");
        queue.send("1");
        String receipt = queue.lease().receipt();

        assertProblem(
                ErrorCause.of(ErrorCode.QUEUE_FULL, other),
                "POST /queues/" + name + "/deliveries/" + receipt + "/ack",
                "{'sends':[{'queue':'" + name + "','payload':1},{'queue':'" + other + "','payload':1}]}");
    }

    @Test
    void anInvalidSendNamesItsQueue() throws IOException {
        queue.changeSettings(Map.of("maxMessageBytes", "1024", "timeToLive", "1h"));
        queue.send("1", SendOptions.none().key("k"));
        String large = "x".repeat(2_000);

        assertEverywhere(ErrorCause.of(ErrorCode.TOO_LARGE, name), q -> q.send(large), send, large);
        assertEverywhere(
                ErrorCause.of(ErrorCode.KEY_REUSED, name),
                q -> q.send("2", SendOptions.none().key("k")),
                send,
                "2",
                "Idempotency-Key: k");
        assertEverywhere(
                ErrorCause.of(ErrorCode.EXPIRES_BEFORE_DELIVERY, name),
                q -> q.send("1", SendOptions.none().delay(Duration.ofHours(2))),
                send + "?delay=2h",
                "1");
    }

    @Test
    void aRefusedChangeNamesTheQueueInItsWay() throws IOException {
        Consumer<RaftQueue<String>> setTarget = q -> q.changeSettings(Map.of("deadLetterQueue", other));
        String target = "{'deadLetterQueue':'" + other + "'}";
        queue.send("1");
        assertThat(queue.poll()).isEqualTo("1");

        assertEverywhere(ErrorCause.of(ErrorCode.NO_SUCH_QUEUE, other), setTarget, "PUT /queues/" + name, target);
        otherQueue.changeSettings(Map.of());
        assertEverywhere(
                ErrorCause.of(ErrorCode.QUEUE_IN_USE, name),
                q -> q.addSubscription(Subscription.of(other)),
                "PUT /queues/" + name + "/subscriptions/" + other,
                "");
        otherQueue.addSubscription(Subscription.of(name));
        assertEverywhere(ErrorCause.of(ErrorCode.QUEUE_CYCLE, other), setTarget, "PUT /queues/" + name, target);
    }

    /** Recent sends count with an estimate until the state is measured again, so each interface sends until it is refused. */
    @Tag("gate")
    @ParameterizedTest
    @CsvSource({"TENANT_HEAP_FULL, acme, used up the share of one tenant", "QUEUE_HEAP_FULL, , heap"})
    void theHeapNamesWhoHasUsedUpItsShare(ErrorCode code, String tenant, String phrase) {
        var expected = ErrorCause.of(code, name, tenant);
        SendOptions options = (tenant == null ? SendOptions.none() : ACME).delay(Duration.ofHours(1));
        String message = tenant == null ? "{'payload':1,'delay':'1h'}" : "{'payload':1,'delay':'1h','tenant':'acme'}";
        String batch = "{'messages':[" + String.join(",", Collections.nCopies(1_000, message)) + "]}";

        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(assertEverywhere(
                                expected,
                                q -> q.sendAll(Collections.nCopies(1_000, "1"), payload -> options),
                                send + ":batch",
                                batch))
                        .contains(phrase));
    }

    @Test
    void aMissingQueueDiffersFromAMissingRoute() throws IOException {
        assertThat(assertProblem(
                        ErrorCause.of(ErrorCode.NO_SUCH_QUEUE, name),
                        "GET /queues/" + name + "/messages/1/outcome",
                        ""))
                .startsWith("there is no queue");
        assertThat(assertProblem(ErrorCause.of(ErrorCode.NO_SUCH_ROUTE), "GET /nowhere", ""))
                .contains("nothing is served");
        assertThat(assertProblem(ErrorCause.of(ErrorCode.MALFORMED), send + "?moved=true", "1"))
                .startsWith("parameter \"moved\" is not known");
    }

    /** The command line of 0.2.0 cannot resume an import without the first phrase, and adds a remedy to the second. */
    @Test
    void theOldestCommandLineFindsItsPhrases() throws IOException {
        assertThat(assertProblem(
                        ErrorCause.of(ErrorCode.EXPIRES_BEFORE_DELIVERY, name),
                        send + ":batch",
                        "{'messages':[{'payload':1,'key':'k'},{'payload':0,'delay':'1h','ttl':'1s'}]}"))
                .contains(" would expire ");
        queue.changeSettings(Map.of("maxMessages", "1"));
        queue.send("1");
        assertThat(assertProblem(ErrorCause.of(ErrorCode.QUEUE_FULL, name), send, "1"))
                .contains(" is full: ");
    }

    @Test
    void readinessHasACode() throws IOException {
        assertThat(node.status().notReadyCode()).isNull();
        RaftNode closed = TestNodes.temporary();
        try (HttpAdapter served = Loopback.serve(closed)) {
            closed.close();
            assertThat(closed.status().notReadyCode()).isEqualTo(ErrorCode.CLOSING);
            assertThat(RawHttp.once(served.address(), "GET /readyz", "").head()).contains("Raftqueue-Code: closing");
        }
    }

    @Test
    @Tag("gate")
    void aWaitForReadinessEndsWithTheCodeOfTheStatus() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(2)) {
            int leader = cluster.leader();
            RaftNode removed = cluster.node(leader % 2 + 1);
            cluster.node(leader)
                    .remove(removed.id(), false, Duration.ofMinutes(1))
                    .join();
            await().until(() -> removed.status().notReadyCode() == ErrorCode.REMOVED);

            assertThat(causeOf(() -> removed.awaitReady(Duration.ofMillis(1))))
                    .isEqualTo(ErrorCause.of(ErrorCode.REMOVED));
        }
    }

    @Test
    void theManualListsEveryCode() throws IOException {
        assertThat(Files.readString(Path.of("docs/errors.md")))
                .contains(Stream.of(ErrorCode.values())
                        .map(code -> "`" + code.text() + "`")
                        .toList());
    }

    /** Applications pass exceptions between JVMs, which may run different releases. */
    @Test
    void anExceptionWithoutACodeKeepsItsTenant() throws Exception {
        try (var in = new ObjectInputStream(
                new ByteArrayInputStream(Base64.getMimeDecoder().decode(SERIALIZED_EXCEPTION)))) {
            var full = (QueueFullException) in.readObject();

            assertThat(full.tenant()).isEqualTo("acme");
            assertThat(full.errorCause()).isEqualTo(ErrorCause.of(ErrorCode.OTHER));
        }
    }
}
