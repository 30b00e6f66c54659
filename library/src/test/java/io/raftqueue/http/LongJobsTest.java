package io.raftqueue.http;

import static io.raftqueue.CancelResult.GONE;
import static io.raftqueue.CancelResult.MARKED;
import static io.raftqueue.CancelResult.REMOVED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.ErrorCode;
import io.raftqueue.HandlerFailure;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Subscription;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.jmx.QueueBeans;
import io.raftqueue.jmx.QueueMXBean;
import io.raftqueue.testing.TestClock;
import io.raftqueue.testing.TestDelivery;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Progress, cancelling and postponing on a real node: embedded, through the Java client and over HTTP. */
class LongJobsTest extends ServedNodeFixture {

    private static final Duration HOUR = Duration.ofHours(1);

    record Step(int done, int total) {}

    private RaftQueue<String> jobs(boolean remote, String... payloads) {
        RaftQueue<String> queue = (remote ? client : node).queue(name, String.class);
        queue.changeSettings(Map.of("keepOutcomes", "1d", "retryDelay", "0s"));
        queue.sendAll(List.of(payloads));
        return queue;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextDeliveryResumesFromTheLastValue(boolean remote) throws Exception {
        RaftQueue<String> queue = jobs(remote, "export");
        Delivery<String> first = queue.lease();
        assertThat(first.checkpoint(Step.class)).isNull();
        IntStream.rangeClosed(1, 50).forEach(done -> first.progress(new Step(done, 90)));
        first.nack("no disk");

        assertThat(queue.outcome(1).error()).isNull();
        assertThat(new ObjectMapper().writeValueAsString(queue.outcome(1)))
                .isEqualTo(
                        quoted(
                                "{'state':'ready','id':'1','deliveryCount':1,'lastError':'no disk','progress':{'done':50,'total':90}}"))
                .isEqualTo(onQueue("GET /messages/1/outcome", "").text().strip());
        Delivery<String> second = queue.lease();
        assertThat(second.checkpoint(Step.class)).isEqualTo(new Step(50, 90));
        second.progress("almost");
        second.progress("waiting", PayloadCodec.string());
        second.release(HOUR);

        assertThat(queue.outcome(1).state()).isEqualTo(MessageOutcome.State.DELAYED);
        TestClock.of(node).advance(HOUR);
        Delivery<String> third = queue.lease();
        assertThat(third.checkpoint(String.class)).isEqualTo("waiting");
        assertThat(third.deliveryCount()).isEqualTo(2);
        third.ack();
        assertThat(queue.progress(1, String.class)).isNull();
        assertThatThrownBy(() -> third.progress(1)).hasMessageContaining("already settled");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLookupShowsProgressWithoutOutcomes(boolean remote) throws Exception {
        RaftQueue<String> queue = (remote ? client : node).queue(name, String.class);
        queue.send("export");
        Delivery<String> job = queue.lease();
        assertThat(queue.progress(1, Integer.class)).isNull();
        job.progress(1);
        job.progress(2);
        queue.settleAsync(List.of(job.receipt()), Settlement.release()).get();

        assertThat(queue.progress(1, Integer.class)).isEqualTo(2);
        assertThatThrownBy(() -> queue.outcomeAsync(1, HOUR).get()).hasMessageContaining("keepOutcomes");
        for (String path : List.of("/1", "/1/outcome", "", ":search?text=export")) {
            assertThat(onQueue("GET /messages" + path, "").text()).contains(quoted("'progress':2"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancellingOneJobOfABatchIsNoFailureOfAny(boolean remote) throws Exception {
        RaftQueue<String> queue = jobs(remote, "cancelled", "neighbor");
        queue.changeSettings(Map.of("maxDeliveries", "1"));
        List<HandlerFailure> failures = new CopyOnWriteArrayList<>();
        try (var log = new LoggedLines("io.raftqueue.internal.node");
                Worker unused =
                        queue.subscribe(WorkerOptions.of(1).onFailure(failures::add), 2, Duration.ZERO, batch -> {
                            if (batch.all().size() == 2) {
                                assertThat(queue.cancel(1)).isEqualTo(MARKED);
                                throw new IOException(
                                        "wrapped",
                                        reportUntilStopped(batch.all().get(0)));
                            }
                        })) {
            assertThat(queue.outcomeAsync(1, HOUR).get().state()).isEqualTo(MessageOutcome.State.CANCELLED);
            assertThat(queue.outcomeAsync(2, HOUR).get().state()).isEqualTo(MessageOutcome.State.DONE);
            assertThat(log.drain()).isEmpty();
        }
        assertThat(failures).isEmpty();
        assertThat(node.queueStats(name).failed()).isZero();
    }

    private static StaleDeliveryException reportUntilStopped(Delivery<?> job) {
        return (StaleDeliveryException) await().pollInterval(Duration.ofMillis(2))
                .until(() -> catchThrowable(() -> job.progress("late")), Objects::nonNull);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theHolderLearnsThatItsLeaseIsLostOrCancelled(boolean remote) throws Exception {
        RaftQueue<String> queue = jobs(remote, "export", "waiting");
        Delivery<String> lost = queue.lease();
        queue.release(1);
        Delivery<String> current = queue.lease();
        assertThat(reportUntilStopped(lost).errorCause().code()).isEqualTo(ErrorCode.STALE_DELIVERY);
        assertThat(queue.progress(1, String.class)).isNull();

        assertThat(LongStream.of(1, 1, 2, 2, 0).mapToObj(queue::cancel))
                .containsExactly(MARKED, MARKED, REMOVED, GONE, GONE);
        current.extend(HOUR);
        assertThat(current.isCancelled()).isTrue();
        assertThat(reportUntilStopped(current).errorCause().code()).isEqualTo(ErrorCode.CANCELLED);
        current.ack();
        assertThat(queue.outcome(1).state()).isEqualTo(MessageOutcome.State.DONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInvalidValueLeavesTheLeaseAndTheEarlierValue(boolean remote) throws Exception {
        RaftQueue<String> queue = jobs(remote, "export");
        Delivery<String> job = queue.lease();
        job.progress(new byte[4_096], PayloadCodec.bytes());

        assertThatThrownBy(() -> job.progress(new byte[4_097], PayloadCodec.bytes()))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContainingAll("4097 bytes", "4096", name);
        assertThatThrownBy(() -> job.progress(new Object()))
                .isInstanceOf(CodecException.class)
                .hasMessageContainingAll("progress", "java.lang.Object");
        job.release();
        assertThat(queue.lease().checkpoint(byte[].class)).hasSize(4_096);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCancellationIsVisibleWhileTheMessageIsLeased(boolean remote) throws Exception {
        RaftQueue<String> queue = jobs(remote, "export");
        Delivery<String> job = queue.lease();
        List<String> lookups = List.of("GET /messages/1/outcome", "GET /messages/1", "GET /messages?state=leased");
        assertThat(queue.outcome(1).isCancelled()).isFalse();
        for (String lookup : lookups) {
            assertThat(onQueue(lookup, "").text()).contains("leased").doesNotContain("cancelled");
        }

        queue.cancel(1);

        for (String lookup : lookups) {
            assertThat(onQueue(lookup, "").text()).contains(quoted("'state':'leased'"), quoted("'cancelled':true"));
        }
        assertThat(queue.outcome(1).isCancelled()).isTrue();
        assertThat(new ObjectMapper().writeValueAsString(queue.outcome(1))).contains(quoted("'cancelled':true"));
        queue.changeSettings(Map.of("keepOutcomes", "0s"));
        assertThat(onQueue("GET /messages/1", "").text()).contains(quoted("'cancelled':true"));
        job.release();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancellingByIdInATopicWarns(boolean remote) throws Exception {
        RaftQueue<String> topic = (remote ? client : node).queue(name, String.class);
        topic.addSubscription(Subscription.of(name + "-audit"));
        long id = topic.send("event");

        try (var log = new LoggedLines("io.raftqueue.internal.node.EffectWarnings")) {
            assertThat(topic.cancel(id)).isEqualTo(GONE);
            assertThat(log.drain()).singleElement().asString().contains("is a topic", name + "-audit");
        }
    }

    @Test
    void aGracefulShutdownWritesTheLastValue() throws Exception {
        RaftQueue<String> queue = jobs(false, "by hand", "by a worker");
        try (RaftQueueClient closing =
                RaftQueueClient.builder().to(http.address()).open()) {
            var reported = new CountDownLatch(1);
            Delivery<String> manual = closing.queue(name, String.class).lease();
            var unused = closing.queue(name, String.class)
                    .subscribe(WorkerOptions.of(1).drain(Duration.ZERO), job -> {
                        job.progress(1);
                        job.progress(2);
                        reported.countDown();
                        new CountDownLatch(1).await();
                    });
            reported.await();
            manual.progress(3);
            manual.progress(4);
        }

        assertThat(List.of(queue.progress(1, Integer.class), queue.progress(2, Integer.class)))
                .containsExactly(4, 2);
    }

    @Test
    void aWorkerOverHttpReportsPostponesResumesAndIsCancelled() throws Exception {
        RaftQueue<String> queue = jobs(false, "export");
        String first = "POST /deliveries/" + lease().get("receipt").asText();
        assertThat(onQueue(first + "/progress", "{'progress':{'done':1}}").status())
                .isEqualTo(204);
        assertThat(onQueue(first + "/extend", "").header("Raftqueue-Cancelled")).isNull();
        assertThat(onQueue(first + "/release?delay=1h", "").status()).isEqualTo(204);
        assertThat(onQueue("POST /lease", "").status()).isEqualTo(204);
        assertProblem(onQueue(first + "/progress", "{'progress':2}"), 409, "'code':'stale-delivery'");

        TestClock.of(node).advance(HOUR);
        JsonNode resumed = lease();
        assertThat(resumed.toString()).contains(quoted("'deliveryCount':1,'progress':{'done':1}"));
        String second = "POST /deliveries/" + resumed.get("receipt").asText();
        assertThat(onQueue("POST /messages/1/cancel", "").text()).contains(quoted("{'result':'marked'}"));
        assertProblem(onQueue(second + "/progress", "{'progress':2}"), 409, "'code':'cancelled'");
        assertThat(onQueue(second + "/extend", ""))
                .extracting(RawHttp.RawResponse::status, each -> each.header("Raftqueue-Cancelled"))
                .containsExactly(204, "true");
        assertThat(onQueue(second + "/release", "").status()).isEqualTo(204);
        assertThat(onQueue("POST /messages/1/cancel", "").text()).contains("gone");
        assertThat(queue.outcome(1).state()).isEqualTo(MessageOutcome.State.CANCELLED);
    }

    @Test
    void invalidRequestsAreRefusedWithTheirCause() throws Exception {
        Delivery<String> job = jobs(false, "export").lease();
        String progress = "POST /deliveries/" + job.receipt() + "/progress";

        for (String body : List.of("", "7", "{}", "{'progress':null}", "{'done':1}", "{'progress':1,'total':2}")) {
            assertProblem(onQueue(progress, body), 400, "the body must be like");
        }
        assertProblem(onQueue(progress, "{'progress':'" + "x".repeat(4_095) + "'}"), 413, "4097 bytes");
        assertProblem(onQueue("POST /deliveries/forged/progress", "{'progress':1}"), 400, "receipt");
        assertProblem(onQueue("POST -missing/messages/1/cancel", ""), 404, "no-such-queue");
        job.reject("invalid");
        assertThat(onQueue("POST /messages/1/cancel", "").text()).contains("dead");
    }

    @Test
    @Tag("gate")
    void aWaitingWorkerResumesAThousandJobsWithTheLargestProgress() throws Exception {
        RaftQueue<String> queue =
                jobs(false, Collections.nCopies(1_000, "export").toArray(String[]::new));
        List<Delivery<String>> first = queue.lease(1_000, HOUR).all();
        first.forEach(job -> job.progress("%4096d".formatted(job.id()), PayloadCodec.string()));
        BlockingQueue<String> resumed = new LinkedBlockingQueue<>();

        try (Worker unused = client.queue(name, String.class)
                .subscribe(
                        WorkerOptions.of(1),
                        1_000,
                        Duration.ZERO,
                        batch -> batch.forEach(job -> resumed.add(job.checkpoint(String.class))))) {
            await().until(() -> ((ReplicatedNode) node).hasWaitingConsumers(name));
            queue.settleAsync(first.stream().map(Delivery::receipt).toList(), Settlement.release())
                    .get();

            for (int id = 1; id <= 1_000; id++) {
                assertThat(resumed.take()).isEqualTo("%4096d", id);
            }
        }
    }

    @Test
    @Tag("gate")
    void aRestartAndABackupKeepTheLastValueAndTheCancellation(@TempDir Path old, @TempDir Path restored)
            throws Exception {
        try (RaftQueue<String> queue = standalone(old)) {
            queue.sendAll(List.of("cancelled", "export"));
            queue.cancel(queue.lease().id());
            IntStream.rangeClosed(1, 7).forEach(queue.lease()::progress);
        }
        var backup = new ByteArrayOutputStream();
        try (RaftQueue<String> queue = standalone(old)) {
            assertThat(queue.progress(2, Integer.class)).isEqualTo(7);
            queue.node().backup(backup);
        }

        NodeDirectory.at(restored).restore(new ByteArrayInputStream(backup.toByteArray()));

        try (RaftQueue<String> queue = standalone(restored)) {
            queue.release(1);
            queue.release(2);
            assertThat(queue.lease(2, HOUR).all())
                    .map(job -> job.checkpoint(Integer.class))
                    .containsExactly(7);
        }
    }

    private static RaftQueue<String> standalone(Path directory) {
        return RaftQueue.builder(PayloadCodec.string())
                .directory(directory)
                .standalone()
                .start();
    }

    @Test
    void anMBeanShowsProgressAndCancels() throws Exception {
        Delivery<String> job = jobs(false, "export").lease();
        job.progress(new Step(3, 9));
        job.nack("no disk");
        QueueMXBean bean = QueueBeans.of(node, name);

        assertThat(bean.outcome(1))
                .endsWith(quoted("ready\nprogress: {'done':3,'total':9}\ndeliveries: 1\nlast error: no disk"));
        assertThat(bean.cancelById(1)).endsWith("is cancelled");
        assertThat(bean.cancelById(1)).contains("already ended");
        assertThat(bean.outcome(1)).endsWith("cancelled");
    }

    @Test
    void anMBeanShowsTheCancellationOfARunningJob() throws Exception {
        Delivery<String> job = jobs(false, "export").lease();
        QueueMXBean bean = QueueBeans.of(node, name);
        assertThat(bean.outcome(1)).doesNotContain("cancelled");
        assertThatThrownBy(() -> bean.cancel("1")).hasMessageEndingWith("if that is its id, use cancelById");

        bean.cancelById(1);

        assertThat(bean.outcome(1)).contains("\ncancelled: until its handler stops, it stays leased");
        job.release();
    }

    @Test
    void aTestDeliveryResumesRecordsAndIsCancelled() {
        TestDelivery<String> job =
                TestDelivery.of("export").withCheckpoint(7).withDeliveryCount(2).cancelAfter(2);

        assertThatThrownBy(
                        () -> IntStream.range(job.checkpoint(Integer.class), 99).forEach(job::progress))
                .isInstanceOf(StaleDeliveryException.class);
        assertThat(job.reportedProgress()).containsExactly(7, 8);
        job.release(HOUR);
        assertThat(job.settlement()).isEqualTo(new Settlement(Settlement.Kind.RELEASE, HOUR, null));
    }

    private static void assertProblem(RawHttp.RawResponse response, int status, String text) {
        RawHttp.assertStatus(status, response, quoted(text));
    }

    private JsonNode lease() throws IOException {
        return json("POST " + path + "/lease?wait=10s", "").at("/messages/0");
    }

    private RawHttp.RawResponse onQueue(String request, String body) throws IOException {
        return RawHttp.once(http.address(), request.replace(" ", " /queues/" + name), quoted(body));
    }

    private static String quoted(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }
}
