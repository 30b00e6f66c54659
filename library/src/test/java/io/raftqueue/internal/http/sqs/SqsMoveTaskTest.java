package io.raftqueue.internal.http.sqs;

import static io.raftqueue.internal.http.sqs.SqsCluster.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.ListMessageMoveTasksResultEntry;

/** The message move tasks, with Amazon's SDK for Java. */
@Tag("gate")
class SqsMoveTaskTest {
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final String INVALID = "InvalidParameterValue";
    private static final String NOT_FOUND = "ResourceNotFoundException";

    @AutoClose
    private final SqsCluster cluster = new SqsCluster(1, null);

    private final SqsClient sqs = cluster.client(1);

    @BeforeEach
    void failInTwoQueues() {
        sqs.createQueue(r -> r.queueName("dead"));
        for (String name : List.of("a", "b")) {
            queue(name).configure(settings -> settings.deadLetterQueue("dead"));
            queue(name).send("from " + name);
            queue(name).leaseAsync(WAIT).join().reject("failed");
        }
        await().until(() -> queue("dead").size() == 2);
    }

    private RaftQueue<String> queue(String name) {
        return cluster.nodes.node(1).queue(name, PayloadCodec.string());
    }

    private static String arn(String queue) {
        return Identifiers.queueArn(SqsCluster.REGION, queue);
    }

    private String start(String source, String destination) {
        return sqs.startMessageMoveTask(
                        r -> r.sourceArn(arn(source)).destinationArn(destination == null ? null : arn(destination)))
                .taskHandle();
    }

    private ListMessageMoveTasksResultEntry awaitLatest(String status, long moved) {
        return await().until(
                        () -> sqs.listMessageMoveTasks(r -> r.sourceArn(arn("dead")))
                                .results()
                                .get(0),
                        task -> task.status().equals(status) && task.approximateNumberOfMessagesMoved() == moved);
    }

    @Test
    void eachMessageReturnsToItsSourceIfItHasOne() {
        queue("dead").send("direct");

        String handle = start("dead", null);

        assertThat(awaitLatest("FAILED", 2).failureReason()).isEqualTo("CouldNotDetermineMessageSource");
        Map.of("a", "from a", "b", "from b", "dead", "direct")
                .forEach((name, payload) -> assertThat(queue(name).browse(9))
                        .extracting(Message::payload)
                        .containsExactly(payload));
        assertFails(INVALID, () -> sqs.cancelMessageMoveTask(r -> r.taskHandle(handle)));

        start("dead", "a");
        assertThat(awaitLatest("COMPLETED", 1).destinationArn()).isEqualTo(arn("a"));
    }

    @Test
    void oneTaskRunsAtATimeUntilItIsCancelled() {
        queue("a").configure(settings -> settings.maxMessages(1));
        assertFails(INVALID, () -> start("a", "b"));
        assertFails(INVALID, () -> start("dead", "dead"));
        assertFails(NOT_FOUND, () -> start("missing", "a"));
        assertFails(NOT_FOUND, () -> start("dead", "missing"));

        String handle = start("dead", "a");

        assertThat(awaitLatest("RUNNING", 1).taskHandle()).isEqualTo(handle);
        assertFails(INVALID, () -> start("dead", "b"));
        assertFails(INVALID, () -> sqs.cancelMessageMoveTask(r -> r.taskHandle("not a handle")));
        assertThat(sqs.cancelMessageMoveTask(r -> r.taskHandle(handle)).approximateNumberOfMessagesMoved())
                .isEqualTo(1);
        assertThat(awaitLatest("CANCELLED", 1).taskHandle()).isNull();
        assertThat(queue("dead").size()).isEqualTo(1);
    }
}
