package io.raftqueue.internal.http.sqs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What becomes of SQS messages as time passes, on a node whose cluster time the test controls. */
class SqsMessageLifeTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final class Server implements AutoCloseable {
        final SingleNodeFixture fixture = new SingleNodeFixture();
        final RaftNode node = fixture.node;
        final HttpAdapter http = fixture.serve();

        /** @param body JSON with single quotes */
        JsonNode call(String action, String queue, String body, String... headers) throws IOException {
            return RawHttp.sqs(http.address(), queue, action, body, headers).json();
        }

        void create(String queue, String attributes) throws IOException {
            JsonNode created =
                    call("CreateQueue", queue, "{'QueueName':'" + queue + "','Attributes':{" + attributes + "}}");
            assertThat(created.has("QueueUrl")).as("%s", created).isTrue();
        }

        String send(String queue, String more, String... headers) throws IOException {
            return call("SendMessage", queue, "{'MessageBody':'m'" + more + "}", headers)
                    .get("MessageId")
                    .asText();
        }

        @Override
        public void close() {
            fixture.close();
        }
    }

    @AutoClose
    private final Server sqs = new Server();

    private JsonNode receive(String queue) throws IOException {
        return sqs.call("ReceiveMessage", queue, "{'AttributeNames':['All']}").at("/Messages/0");
    }

    private JsonNode settle(String action, String queue, JsonNode message, String more) throws IOException {
        return sqs.call(action, queue, "{'ReceiptHandle':" + message.get("ReceiptHandle") + more + "}");
    }

    private JsonNode delete(String queue, JsonNode message) throws IOException {
        return settle("DeleteMessage", queue, message, "");
    }

    private void timeOut(String queue, JsonNode message) throws IOException {
        assertThat(settle("ChangeMessageVisibility", queue, message, ",'VisibilityTimeout':0"))
                .isEmpty();
    }

    private static void assertInvalid(JsonNode response) {
        assertThat(response.path("__type").asText()).startsWith("com.amazonaws.sqs#InvalidParameterValueException");
    }

    /** Receives a message, and lets its visibility timeout end. */
    private JsonNode receiveAndTimeOut(String queue) throws IOException {
        JsonNode message = receive(queue);
        timeOut(queue, message);
        return message;
    }

    private String attribute(String queue, String name) throws IOException {
        return sqs.call("GetQueueAttributes", queue, "{'AttributeNames':['" + name + "']}")
                .at("/Attributes/" + name)
                .asText();
    }

    private long stored(String queue) {
        var stats = sqs.node.queueStats(queue);
        return stats.depth() + stats.leased() + stats.delayed() + stats.dead();
    }

    private static String inGroup(String id) {
        return ",'MessageGroupId':'g','MessageDeduplicationId':'" + id + "'";
    }

    @Test
    void slowHandlerDeletesWithItsEarlierHandle() throws IOException {
        sqs.create("q", "");
        sqs.send("q", "");
        JsonNode slow = receiveAndTimeOut("q");
        JsonNode second = receive("q");

        assertThat(delete("q", slow)).isEmpty();

        assertThat(stored("q")).isZero();
        assertThat(delete("q", second)).isEmpty();
    }

    @Test
    void earlierHandleChangesTheVisibility() throws IOException {
        sqs.create("q", "");
        sqs.send("q", "");
        JsonNode slow = receiveAndTimeOut("q");
        receive("q");

        timeOut("q", slow);

        assertThat(attribute("q", "ApproximateNumberOfMessages")).isEqualTo("1");
    }

    private JsonNode receiveTen(String queue) throws IOException {
        return sqs.call("ReceiveMessage", queue, "{'MaxNumberOfMessages':10}").path("Messages");
    }

    private List<String> sendToOneGroup(int count) throws IOException {
        sqs.create("q.fifo", "'FifoQueue':'true'");
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(sqs.send("q.fifo", inGroup("k" + i)));
        }
        return ids;
    }

    @Test
    void fifoReceiveHoldsItsGroupUntilEachMessageIsDeletedOrVisible() throws IOException {
        List<String> ids = sendToOneGroup(12);
        JsonNode run = receiveTen("q.fifo");
        assertThat(run.findValuesAsText("MessageId")).isEqualTo(ids.subList(0, 10));

        timeOut("q.fifo", run.get(0));
        for (int i = 9; i > 0; i--) {
            assertThat(receiveTen("q.fifo")).isEmpty();
            assertThat(delete("q.fifo", run.get(i))).isEmpty();
        }

        JsonNode again = receiveTen("q.fifo");
        assertThat(again.findValuesAsText("MessageId")).containsExactly(ids.get(0), ids.get(10), ids.get(11));
    }

    @Test
    void fifoQueueOfAnEarlierReleaseReturnsOneMessageOfAGroup() throws IOException {
        List<String> ids = sendToOneGroup(3);
        sqs.node.queue("q.fifo", String.class).changeSettings(Map.of("pipelinedReceives", "false"));

        assertThat(receiveTen("q.fifo").findValuesAsText("MessageId")).containsExactly(ids.get(0));
    }

    @Test
    void earlierHandleOfAFifoQueueIsRefused() throws IOException {
        sendToOneGroup(1);
        JsonNode slow = receiveAndTimeOut("q.fifo");
        JsonNode second = receive("q.fifo");

        assertInvalid(delete("q.fifo", slow));

        assertThat(stored("q.fifo")).isEqualTo(1);
        assertThat(List.of(delete("q.fifo", second), delete("q.fifo", second))).allMatch(JsonNode::isEmpty);
    }

    @Test
    void longerRetentionSavesTheBacklog() throws IOException {
        sqs.create("q", "'MessageRetentionPeriod':'60'");
        RaftQueue<String> queue = sqs.node.queue("q", PayloadCodec.string());
        sqs.send("q", "");
        queue.send("own", SendOptions.none().timeToLive(Duration.ofSeconds(60)));
        int grouped = 2_500; // more than one command extends
        for (int sent = 0; sent < grouped; sent += 50) {
            queue.sendAll(
                    Collections.nCopies(50, "m"), payload -> SendOptions.none().group("g"));
        }
        sqs.send("q", "");

        sqs.call("SetQueueAttributes", "q", "{'Attributes':{'MessageRetentionPeriod':'600'}}");

        sqs.fixture.replica.advanceTime(Duration.ofSeconds(590));
        assertThat(stored("q")).isEqualTo(grouped + 2);
        sqs.fixture.replica.advanceTime(Duration.ofSeconds(20));
        assertThat(receive("q").isMissingNode()).isTrue();
    }

    @Test
    void twoClustersGiveDifferentMessageIds() throws IOException {
        try (var other = new Server()) {
            sqs.create("q", "");
            other.create("q", "");

            String id = sqs.send("q", "");

            assertThat(other.send("q", "")).isNotEqualTo(id);
            assertThat(receive("q").get("MessageId").asText()).isEqualTo(id);
        }
    }

    @Test
    void fifoBatchWithoutAGroupOrDeduplicationIdStoresNothing() throws IOException {
        sqs.create("q.fifo", "'FifoQueue':'true'");

        for (String half : List.of("'MessageGroupId':'g'", "'MessageDeduplicationId':'1'")) {
            String entries =
                    "{'Id':'a','MessageBody':'a'," + half + "},{'Id':'b','MessageBody':'b'" + inGroup("2") + "}";
            assertInvalid(sqs.call("SendMessageBatch", "q.fifo", "{'Entries':[" + entries + "]}"));
        }

        assertThat(stored("q.fifo")).isZero();
    }

    @Test
    void purgeForgetsDeduplicationIds() throws IOException {
        sqs.create("q.fifo", "'FifoQueue':'true'");
        sqs.send("q.fifo", inGroup("1"));

        sqs.call("PurgeQueue", "q.fifo", "{}");
        sqs.send("q.fifo", inGroup("1"));

        assertThat(stored("q.fifo")).isEqualTo(1);
    }

    @Test
    void deadLetterThatStaysInItsQueueCountsAsNotVisible() throws IOException {
        sqs.node.queue("q", PayloadCodec.string()).configure(settings -> settings.maxDeliveries(1));
        sqs.send("q", "");

        receiveAndTimeOut("q");

        assertThat(sqs.node.queueStats("q").dead()).isEqualTo(1);
        assertThat(attribute("q", "ApproximateNumberOfMessagesNotVisible")).isEqualTo("1");
    }

    /** A load balancer gives each attempt another trace ID. */
    @Test
    void traceIdOfTheRequestIsKeptAndDoesNotMakeARetryNew() throws IOException {
        sqs.create("q", "");
        String invocation = "amz-sdk-invocation-id: i";
        String own = ",'MessageSystemAttributes':{'AWSTraceHeader':{'DataType':'String','StringValue':'Root=own'}}";

        sqs.send("q", "", invocation, "X-Amzn-Trace-Id: Root=first");
        sqs.send("q", "", invocation, "X-Amzn-Trace-Id: Root=second");
        sqs.send("q", own, "X-Amzn-Trace-Id: Root=third");

        assertThat(List.of(receive("q"), receive("q"), receive("q")))
                .extracting(message -> message.at("/Attributes/AWSTraceHeader").asText())
                .containsExactly("Root=first", "Root=own", "");
    }

    @Test
    void attributeNamesMayHaveLettersOfAnyScript() throws IOException {
        sqs.create("q", "");
        String attributes = ",'MessageAttributes':{'größe.1':{'DataType':'Number','StringValue':'1'}}";

        sqs.send("q", attributes);

        assertThat(sqs.call("ReceiveMessage", "q", "{'MessageAttributeNames':['All']}")
                        .at("/Messages/0/MessageAttributes/größe.1/DataType")
                        .asText())
                .isEqualTo("Number");
        assertInvalid(sqs.call("SendMessage", "q", "{'MessageBody':'m'" + attributes.replace('ß', '§') + "}"));
    }

    @Test
    void redriveAllowPolicyReadsBackAndLimitsTheSources() throws IOException {
        var sources = new ArrayList<String>();
        for (int i = 0; i < 10; i++) {
            sources.add("arn:aws:sqs:ap-southeast-2:000000000000:" + i + "q".repeat(127));
        }
        String allowed = Identifiers.queueName(sources.get(9));
        String byQueue = JSON.writeValueAsString(Map.of("redrivePermission", "byQueue", "sourceQueueArns", sources));
        String redrive = "'RedrivePolicy':" + JSON.writeValueAsString("{\"deadLetterTargetArn\":\"arn:dead\"}");
        sqs.create("dead", "'RedriveAllowPolicy':" + JSON.writeValueAsString(byQueue));
        sqs.create("other", "");
        String set = "{'Attributes':{" + redrive + "}}";

        assertThat(JSON.readTree(attribute("dead", "RedriveAllowPolicy"))).isEqualTo(JSON.readTree(byQueue));
        sqs.create(allowed, redrive);
        assertThat(sqs.call("SetQueueAttributes", "other", set).toString()).contains("RedriveAllowPolicy");

        String denyAll = "{\"redrivePermission\":\"denyAll\"}";
        sqs.call(
                "SetQueueAttributes",
                "dead",
                "{'Attributes':{'RedriveAllowPolicy':" + JSON.writeValueAsString(denyAll) + "}}");
        assertThat(attribute("dead", "RedriveAllowPolicy")).isEqualTo(denyAll);
        assertThat(sqs.call("SetQueueAttributes", allowed, set).toString()).contains("RedriveAllowPolicy");

        sqs.call("SetQueueAttributes", "dead", "{'Attributes':{'RedriveAllowPolicy':''}}");
        assertThat(attribute("dead", "RedriveAllowPolicy")).isEmpty();
        assertThat(sqs.call("SetQueueAttributes", "other", set)).isEmpty();
    }

    @Test
    void invalidWaitTimeFromAnImportIsNamed() throws IOException {
        RawHttp.once(
                sqs.http.address(), "PUT /queues/q", "{\"labels\":{\"sqs:ReceiveMessageWaitTimeSeconds\":\"soon\"}}");

        assertThat(sqs.call("ReceiveMessage", "q", "{}").path("message").asText())
                .contains("ReceiveMessageWaitTimeSeconds", "<= 20");
    }

    @Test
    void failingFifoGroupDoesNotKeepOthersOutOfAReceive() throws IOException {
        List<String> failing = sendToOneGroup(2);
        String healthy = sqs.send("q.fifo", ",'MessageGroupId':'other','MessageDeduplicationId':'x'");
        receiveAndTimeOut("q.fifo");

        assertThat(receiveTen("q.fifo").findValuesAsText("MessageId"))
                .containsExactly(healthy, failing.get(0), failing.get(1));
    }

    @Test
    void fifoDeleteAfterTheVisibilityTimeoutIsRefused() throws IOException {
        sendToOneGroup(1);

        assertThat(delete("q.fifo", receiveAndTimeOut("q.fifo")).path("message").asText())
                .endsWith("The receipt handle has expired.");

        JsonNode again = receive("q.fifo");
        assertThat(delete("q.fifo", again)).isEmpty();
        assertThat(delete("q.fifo", again)).as("a repeated delete").isEmpty();
        assertThat(stored("q.fifo")).isZero();
    }

    @Test
    void fifoQueueOfAnEarlierReleaseAcceptsALateDelete() throws IOException {
        sendToOneGroup(1);
        sqs.node.queue("q.fifo", String.class).changeSettings(Map.of("pipelinedReceives", "false"));

        assertThat(delete("q.fifo", receiveAndTimeOut("q.fifo"))).isEmpty();
        assertThat(stored("q.fifo")).isZero();
    }

    @Test
    void earlierHandleOfAGroupedMessageIsRefusedWhileTheMessageExists() throws IOException {
        sqs.create("q", "");
        sqs.node.queue("q", PayloadCodec.string()).send("m", SendOptions.none().group("g"));
        JsonNode slow = receiveAndTimeOut("q");
        JsonNode second = receive("q");
        sqs.send("q", "");

        assertInvalid(delete("q", slow));

        assertThat(stored("q")).isEqualTo(2);
        assertThat(List.of(delete("q", second), delete("q", slow))).allMatch(JsonNode::isEmpty);
        assertThat(stored("q")).isEqualTo(1);
    }

    @Test
    void handleFromBeforeARequeueIsRefused() throws IOException {
        RaftQueue<String> queue = sqs.node.queue("q", PayloadCodec.string());
        queue.configure(settings -> settings.maxDeliveries(1));
        sqs.send("q", "");
        JsonNode slow = receiveAndTimeOut("q");
        queue.deadLetters().requeueFirst(1);

        String entries = "{'Entries':[{'Id':'a','ReceiptHandle':" + slow.get("ReceiptHandle") + "}]}";
        assertThat(sqs.call("DeleteMessageBatch", "q", entries)
                        .at("/Failed/0/Message")
                        .asText())
                .endsWith("The receipt handle has expired.");
        assertThat(stored("q")).isEqualTo(1);
    }

    @Test
    void queuesCreatedThroughOtherInterfacesGiveDifferentMessageIdsInTwoClusters() throws IOException {
        try (var other = new Server()) {
            for (Server server : List.of(sqs, other)) {
                server.node.queue("configured", String.class).configure(settings -> settings.maxDeliveries(3));
                server.node.queue("sent", String.class).send("m");
            }

            assertThat(other.send("configured", "")).isNotEqualTo(sqs.send("configured", ""));
            assertThat(other.send("sent", "")).isNotEqualTo(sqs.send("sent", ""));
        }
    }
}
