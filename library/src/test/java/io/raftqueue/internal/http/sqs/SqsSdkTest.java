package io.raftqueue.internal.http.sqs;

import static io.raftqueue.internal.http.sqs.SqsCluster.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static software.amazon.awssdk.services.sqs.model.MessageSystemAttributeName.ALL;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.BatchResultErrorEntry;
import software.amazon.awssdk.services.sqs.model.ChangeMessageVisibilityBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.Message;
import software.amazon.awssdk.services.sqs.model.MessageAttributeValue;
import software.amazon.awssdk.services.sqs.model.QueueDoesNotExistException;
import software.amazon.awssdk.services.sqs.model.QueueNameExistsException;
import software.amazon.awssdk.services.sqs.model.SendMessageBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.SendMessageResponse;

/** Amazon's SDK for Java through a follower. The SDK itself verifies every MD5. */
@Tag("gate")
class SqsSdkTest {
    private static final String INVALID = "InvalidParameterValue";

    @AutoClose
    private static SqsCluster cluster;

    private static SqsClient sqs;
    private static RaftNode node;

    private final String name = "q-" + UUID.randomUUID();

    @BeforeAll
    static void start() throws InterruptedException {
        cluster = new SqsCluster(3, null);
        int follower = cluster.follower();
        sqs = cluster.client(follower);
        node = cluster.nodes.node(follower);
    }

    private static String create(String queue, Map<String, String> attributes) {
        return sqs.createQueue(r -> r.queueName(queue).attributesWithStrings(attributes))
                .queueUrl();
    }

    private static Map<String, String> attributes(String url) {
        return sqs.getQueueAttributes(r -> r.queueUrl(url).attributeNamesWithStrings("All"))
                .attributesAsStrings();
    }

    private static void set(String url, String attribute, String value) {
        sqs.setQueueAttributes(r -> r.queueUrl(url).attributesWithStrings(Map.of(attribute, value)));
    }

    private static SendMessageResponse send(String url, String body) {
        return sqs.sendMessage(r -> r.queueUrl(url).messageBody(body));
    }

    private static SendMessageResponse send(String url, String body, String group, String id) {
        return sqs.sendMessage(
                r -> r.queueUrl(url).messageBody(body).messageGroupId(group).messageDeduplicationId(id));
    }

    private static List<Message> receive(String url, int waitSeconds) {
        return sqs.receiveMessage(r -> r.queueUrl(url)
                        .maxNumberOfMessages(10)
                        .waitTimeSeconds(waitSeconds)
                        .messageSystemAttributeNames(ALL)
                        .messageAttributeNames("All"))
                .messages();
    }

    private static Message one(String url) {
        List<Message> messages = receive(url, 20);
        assertThat(messages).hasSize(1);
        return messages.get(0);
    }

    private static void delete(String url, Message message) {
        sqs.deleteMessage(r -> r.queueUrl(url).receiptHandle(message.receiptHandle()));
    }

    private static void changeVisibility(String url, Message message, int seconds) {
        sqs.changeMessageVisibility(
                r -> r.queueUrl(url).receiptHandle(message.receiptHandle()).visibilityTimeout(seconds));
    }

    private static MessageAttributeValue text(String type, String value) {
        return MessageAttributeValue.builder().dataType(type).stringValue(value).build();
    }

    private static SendMessageBatchRequestEntry entry(String id, String body) {
        return SendMessageBatchRequestEntry.builder().id(id).messageBody(body).build();
    }

    @Test
    void messageKeepsBodyAttributesAndId() {
        String url = create(name, Map.of());
        String body = "<a>&amp;\"\\\r\n é€\uD83D\uDE00";
        Map<String, MessageAttributeValue> given = Map.of(
                "text", text("String", "zwölf"),
                "Count", text("Number.a&b=c", "-1.50e3"),
                "logo",
                        MessageAttributeValue.builder()
                                .dataType("Binary.png")
                                .binaryValue(SdkBytes.fromByteArray(new byte[] {0, -1}))
                                .build());

        SendMessageResponse sent = sqs.sendMessage(
                r -> r.queueUrl(url).messageBody(body).messageAttributes(given).messageGroupId("tenant"));

        Message message = one(url);
        assertThat(message.body()).isEqualTo(body);
        assertThat(message.messageAttributes()).isEqualTo(given);
        assertThat(message.messageId()).isEqualTo(sent.messageId());
        assertThat(UUID.fromString(sent.messageId()).version()).isEqualTo(8);
        assertThat(message.attributesAsStrings())
                .containsEntry("ApproximateReceiveCount", "1")
                .containsEntry("MessageGroupId", "tenant");
        delete(url, message);
        delete(url, message);
        assertThat(attributes(url))
                .containsEntry("ApproximateNumberOfMessages", "0")
                .containsEntry("ApproximateNumberOfMessagesNotVisible", "0");
    }

    @Test
    void sqsQueueIsAnOrdinaryQueue() throws InterruptedException {
        String url = create(name, Map.of());
        RaftQueue<EncodedMessage> queue = node.queue(name, PayloadCodec.raw());

        sqs.sendMessage(
                r -> r.queueUrl(url).messageBody("{\"a\": 1}").messageAttributes(Map.of("k", text("String", "v"))));
        EncodedMessage taken = queue.take();
        assertThat(new String(taken.payload(), UTF_8)).isEqualTo("{\"a\": 1}");
        assertThat(taken.contentType()).isEqualTo("application/json");
        assertThat(taken.headers()).isEqualTo(Map.of("k", "v"));

        Map<String, String> headers = Map.of("good", "v", "not a name", "v", "empty", "");
        queue.send(new EncodedMessage(0, new byte[] {0, -1}, "application/octet-stream", headers, Instant.EPOCH, null));
        Message binary = one(url);
        assertThat(binary.body()).isEqualTo("AP8=");
        assertThat(binary.messageAttributes()).containsOnlyKeys("good", "RaftQueue.Encoding");
    }

    @Test
    void longPollEndsWithTheFirstMessage() {
        String url = create(name, Map.of("ReceiveMessageWaitTimeSeconds", "20"));
        var received = CompletableFuture.supplyAsync(
                () -> sqs.receiveMessage(r -> r.queueUrl(url)).messages(), Threads::startDaemon);

        send(url, "late");

        assertThat(received.join()).extracting(Message::body).containsExactly("late");
    }

    @Test
    void visibilityCanBeShortenedUntilTheMessageIsDeleted() {
        String url = create(name, Map.of("VisibilityTimeout", "600"));
        send(url, "m");
        Message first = one(url);

        changeVisibility(url, first, 0);

        assertThat(one(url).attributesAsStrings()).containsEntry("ApproximateReceiveCount", "2");
        delete(url, first);
        assertFails(INVALID, () -> changeVisibility(url, first, 0));
        assertThat(attributes(url)).containsEntry("ApproximateNumberOfMessagesNotVisible", "0");
        assertFails(
                "ReceiptHandleIsInvalid",
                () -> sqs.deleteMessage(r -> r.queueUrl(url).receiptHandle("nonsense")));
    }

    @Test
    void visibilityTimeoutOfZeroDoesNotHideNewerMessages() {
        String url = create(name, Map.of("VisibilityTimeout", "0"));
        send(url, "old");
        one(url);
        send(url, "new");

        assertThat(receive(url, 0)).extracting(Message::body).containsExactly("old", "new");
    }

    @Test
    void batchesReportEachEntry() {
        String url = create(name, Map.of("MaximumMessageSize", "1024", "VisibilityTimeout", "600"));

        var sent = sqs.sendMessageBatch(r -> r.queueUrl(url)
                .entries(entry("a", "1"), entry("large", "x".repeat(1025)), entry("control", "\0"), entry("b", "2")));
        assertThat(sent.failed())
                .extracting(BatchResultErrorEntry::code)
                .containsExactly(INVALID, "InvalidMessageContents");
        List<Message> messages = receive(url, 20);
        assertThat(messages).extracting(Message::body).containsExactly("1", "2");

        String first = messages.get(0).receiptHandle();
        List<String> receipts = List.of(first, messages.get(1).receiptHandle(), "nonsense", first);
        var changed = sqs.changeMessageVisibilityBatch(r -> r.queueUrl(url)
                .entries(IntStream.range(0, 3)
                        .mapToObj(i -> ChangeMessageVisibilityBatchRequestEntry.builder()
                                .id("e" + i)
                                .receiptHandle(receipts.get(i))
                                .visibilityTimeout(100 + i % 2)
                                .build())
                        .toList()));
        assertThat(changed.successful()).hasSize(2);
        assertThat(changed.failed()).extracting(BatchResultErrorEntry::id).containsExactly("e2");

        var deleted = sqs.deleteMessageBatch(r -> r.queueUrl(url)
                .entries(IntStream.range(0, 4)
                        .mapToObj(i -> DeleteMessageBatchRequestEntry.builder()
                                .id("e" + i)
                                .receiptHandle(receipts.get(i))
                                .build())
                        .toList()));
        assertThat(deleted.successful()).hasSize(3);
        assertThat(deleted.failed()).extracting(BatchResultErrorEntry::code).containsExactly("ReceiptHandleIsInvalid");
        assertThat(attributes(url)).containsEntry("ApproximateNumberOfMessagesNotVisible", "0");
    }

    @Test
    void badInputStoresNothing() {
        String url = create(name, Map.of());
        List<Map<String, MessageAttributeValue>> badAttributes = List.of(
                Map.of(":group", text("String", "g")),
                Map.of("AWS.x", text("String", "v")),
                Map.of("a..b", text("String", "v")),
                Map.of("k", text("Number", "1e127")),
                Map.of("k", text("Binary", "v")),
                Map.of("k", text("String", "x".repeat(64 << 10))),
                IntStream.range(0, 11).boxed().collect(Collectors.toMap(i -> "k" + i, i -> text("String", "v"))));
        for (Map<String, MessageAttributeValue> bad : badAttributes) {
            assertFails(
                    INVALID,
                    () -> sqs.sendMessage(r -> r.queueUrl(url).messageBody("m").messageAttributes(bad)));
        }
        assertFails("MissingParameter", () -> send(url, ""));
        assertFails("InvalidMessageContents", () -> send(url, "\uffff"));
        assertFails(INVALID, () -> send(url, "m", null, "id"));
        assertFails(
                INVALID,
                () -> sqs.sendMessage(r -> r.queueUrl(url).messageBody("m").delaySeconds(901)));
        String half = "x".repeat(1 << 19);
        Map<String, List<SendMessageBatchRequestEntry>> badBatches = Map.of(
                "EmptyBatchRequest", List.of(),
                "TooManyEntriesInBatchRequest",
                        IntStream.range(0, 11)
                                .mapToObj(i -> entry("e" + i, "m"))
                                .toList(),
                "BatchEntryIdsNotDistinct", List.of(entry("a", "m"), entry("a", "m")),
                "InvalidBatchEntryId", List.of(entry("a", "m"), entry("a.b", "m")),
                "BatchRequestTooLong", List.of(entry("a", half), entry("b", half + "x")));
        badBatches.forEach((code, entries) -> assertFails(
                "AWS.SimpleQueueService." + code,
                () -> sqs.sendMessageBatch(r -> r.queueUrl(url).entries(entries))));

        assertThat(attributes(url)).containsEntry("ApproximateNumberOfMessages", "0");
        assertThat(node.queueStats(name).sent()).isZero();
    }

    @Test
    void usingAQueueDoesNotCreateIt() {
        String url = create(name, Map.of());
        sqs.deleteQueue(r -> r.queueUrl(url));

        List<Runnable> uses = List.of(
                () -> send(url, "m"),
                () -> receive(url, 0),
                () -> set(url, "DelaySeconds", "1"),
                () -> sqs.untagQueue(r -> r.queueUrl(url).tagKeys("k")),
                () -> sqs.purgeQueue(r -> r.queueUrl(url)),
                () -> sqs.deleteQueue(r -> r.queueUrl(url)),
                () -> sqs.getQueueUrl(r -> r.queueName(name)));
        uses.forEach(use -> assertThatThrownBy(use::run).isInstanceOf(QueueDoesNotExistException.class));
    }

    @Test
    void attributesReadBackAndCreateComparesThoseGiven() {
        String target = attributes(create(name + "-dead.fifo", Map.of("FifoQueue", "true")))
                .get("QueueArn");
        assertThat(target).isEqualTo("arn:aws:sqs:eu-west-1:000000000000:" + name + "-dead.fifo");
        Map<String, String> given = Map.of(
                "FifoQueue", "true",
                "VisibilityTimeout", "0",
                "DelaySeconds", "900",
                "MessageRetentionPeriod", "1209600",
                "ReceiveMessageWaitTimeSeconds", "7",
                "ContentBasedDeduplication", "true",
                "DeduplicationScope", "messageGroup",
                "KmsDataKeyReusePeriodSeconds", "300",
                "SqsManagedSseEnabled", "false",
                "RedrivePolicy", "{\"deadLetterTargetArn\":\"" + target + "\",\"maxReceiveCount\":3}");
        String fifo = name + ".fifo";
        String url = create(fifo, given);

        assertThat(attributes(url)).containsAllEntriesOf(given);
        assertThat(List.of(create(fifo, given), create(fifo, Map.of()))).containsOnly(url);
        assertThatThrownBy(() -> create(fifo, Map.of("VisibilityTimeout", "1")))
                .isInstanceOf(QueueNameExistsException.class);
        set(url, "RedrivePolicy", "");
        set(url, "VisibilityTimeout", "1");
        assertThat(attributes(url)).doesNotContainKey("RedrivePolicy").containsEntry("VisibilityTimeout", "1");
    }

    @Test
    void unsupportedFeaturesAreRefusedByName() {
        String url = create(name, Map.of("Policy", ""));

        Map.of("Policy", "{}", "KmsMasterKeyId", "k", "SqsManagedSseEnabled", "true")
                .forEach((attribute, value) -> assertThatThrownBy(() -> set(url, attribute, value))
                        .hasMessageContaining(attribute + " is not supported"));
        assertFails(
                "AWS.SimpleQueueService.UnsupportedOperation",
                () -> sqs.removePermission(r -> r.queueUrl(url).label("l")));
    }

    @Test
    void tagsAreLimitedToFifty() {
        String url = sqs.createQueue(r -> r.queueName(name).tags(Map.of("team", "é", "old", "")))
                .queueUrl();
        sqs.untagQueue(r -> r.queueUrl(url).tagKeys("old", "unknown"));
        assertThat(sqs.listQueueTags(r -> r.queueUrl(url)).tags()).isEqualTo(Map.of("team", "é"));

        sqs.tagQueue(r -> r.queueUrl(url)
                .tags(IntStream.range(0, 49).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "v".repeat(256)))));
        assertFails(INVALID, () -> sqs.tagQueue(r -> r.queueUrl(url).tags(Map.of("more", "v"))));
        assertThat(sqs.listQueueTags(r -> r.queueUrl(url)).tags()).hasSize(50);
    }

    @Test
    void queuesAreListedInPages() {
        List<String> urls =
                IntStream.range(0, 3).mapToObj(i -> create(name + i, Map.of())).toList();

        var listed = new ArrayList<List<String>>();
        sqs.listQueuesPaginator(r -> r.queueNamePrefix(name).maxResults(2))
                .forEach(page -> listed.add(page.queueUrls()));

        assertThat(listed).containsExactly(urls.subList(0, 2), urls.subList(2, 3));
    }

    @Test
    void fifoQueueKeepsGroupsInOrderAndTheFirstSendWins() {
        String url = create(name + ".fifo", Map.of("FifoQueue", "true", "VisibilityTimeout", "600"));
        SendMessageResponse first = send(url, "a1", "a", "1");
        assertThat(send(url, "other", "b", "1").messageId()).isEqualTo(first.messageId());
        send(url, "a2", "a", "2");
        assertFails("MissingParameter", () -> send(url, "m", null, "3"));
        assertFails(INVALID, () -> send(url, "m", "a", null));

        List<Message> run = receive(url, 20);
        assertThat(run).map(Message::body).containsExactly("a1", "a2");
        assertThat(run.get(0).attributesAsStrings())
                .containsEntry("SequenceNumber", first.sequenceNumber())
                .containsEntry("MessageDeduplicationId", "1");
        send(url, "a3", "a", "4");
        delete(url, run.get(0));
        assertThat(receive(url, 0)).isEmpty();
        delete(url, run.get(1));
        assertThat(one(url).body()).isEqualTo("a3");
    }

    @Test
    void failedMessageMovesToTheDeadLetterQueue() {
        String dead = create(name + "-dead", Map.of());
        String policy = "{\"maxReceiveCount\": \"1\", \"deadLetterTargetArn\": \""
                + attributes(dead).get("QueueArn") + "\"}";
        String url = create(name, Map.of("RedrivePolicy", policy));
        String id = send(url, "m").messageId();

        changeVisibility(url, one(url), 0);

        await().until(() -> attributes(dead).get("ApproximateNumberOfMessages").equals("1"));
        Message moved = one(dead);
        assertThat(moved.messageId()).isEqualTo(id);
        assertThat(moved.attributesAsStrings())
                .containsEntry("ApproximateReceiveCount", "2")
                .containsEntry("DeadLetterQueueSourceArn", attributes(url).get("QueueArn"));
        assertThat(sqs.listDeadLetterSourceQueues(r -> r.queueUrl(dead)).queueUrls())
                .containsExactly(url);
    }

    private static String redriveTo(String url, int maxReceiveCount) {
        return "{\"deadLetterTargetArn\":\"" + attributes(url).get("QueueArn") + "\",\"maxReceiveCount\":"
                + maxReceiveCount + "}";
    }

    @Test
    void deleteCountsAfterTheLastReceiveWithoutVisibilityTimeout() {
        String dead = create(name + "-dead", Map.of());
        String url = create(name, Map.of("VisibilityTimeout", "0", "RedrivePolicy", redriveTo(dead, 1)));
        send(url, "processed");
        delete(url, one(url));
        send(url, "failed");
        assertThat(one(url).body()).isEqualTo("failed");
        send(url, "next");

        assertThat(one(url).body()).isEqualTo("next");

        assertThat(one(dead).body()).isEqualTo("failed");
    }

    @Test
    void identityAndReceiveCountSurviveTwoRedrivesWithoutVisibilityTimeout() {
        String last = create(name + "-last", Map.of());
        String middle = create(name + "-middle", Map.of("VisibilityTimeout", "0", "RedrivePolicy", redriveTo(last, 1)));
        String url = create(name, Map.of("VisibilityTimeout", "0", "RedrivePolicy", redriveTo(middle, 2)));
        String id = send(url, "m").messageId();

        List<Message> deliveries = new ArrayList<>(List.of(one(url), one(url)));
        assertThat(receive(url, 0)).isEmpty(); // moves it
        deliveries.add(one(middle));
        assertThat(receive(middle, 0)).isEmpty();
        deliveries.add(one(last));

        assertThat(deliveries).extracting(Message::messageId).containsOnly(id);
        assertThat(deliveries)
                .extracting(message -> message.attributesAsStrings().get("ApproximateReceiveCount"))
                .containsExactly("1", "2", "3", "4");
        assertThat(deliveries.get(3).attributesAsStrings())
                .containsEntry(
                        "SentTimestamp", deliveries.get(0).attributesAsStrings().get("SentTimestamp"))
                .containsEntry("DeadLetterQueueSourceArn", attributes(middle).get("QueueArn"));
        assertFails(INVALID, () -> changeVisibility(url, deliveries.get(1), 30));
        delete(url, deliveries.get(3)); // a receipt of another queue changes nothing
        changeVisibility(last, deliveries.get(3), 0);
        sqs.deleteQueue(r -> r.queueUrl(url));
        assertThat(one(last).messageId()).isEqualTo(id);
    }

    @Test
    void fifoDeadLetterCanBeSentBackWithTheAttributesThatItHas() {
        String dead = create(name + "-dead.fifo", Map.of("FifoQueue", "true", "VisibilityTimeout", "600"));
        String url = create(
                name + ".fifo",
                Map.of(
                        "FifoQueue", "true",
                        "DeduplicationScope", "messageGroup",
                        "VisibilityTimeout", "600",
                        "RedrivePolicy", redriveTo(dead, 1)));
        String first = send(url, "a", "a", "same").messageId();
        assertThat(send(url, "again", "a", "same").messageId()).isEqualTo(first);
        changeVisibility(url, one(url), 0);
        Message moved = one(dead);

        assertThat(moved.messageId()).isEqualTo(first);
        assertThat(moved.attributesAsStrings())
                .containsEntry("MessageGroupId", "a")
                .containsEntry("MessageDeduplicationId", first);
        assertThat(send(url, "late", "a", "same").messageId()).isEqualTo(first);
        assertThat(send(url, "b", "b", "same").messageId()).isNotEqualTo(first);
        assertThat(one(url).body()).isEqualTo("b");
        send(url, moved.body(), "a", moved.attributesAsStrings().get("MessageDeduplicationId"));
        assertThat(one(url).body()).isEqualTo("a");
    }

    private static void subscribe(String topic, Subscription subscription) {
        node.queue(topic, PayloadCodec.string()).addSubscription(subscription);
    }

    @Test
    void aTopicForwardsByMessageAttributesAndNamesAFullSubscriber() {
        String topic = create(name, Map.of());
        String billing = create(name + "-billing", Map.of());
        String emails = create(name + "-emails", Map.of());
        subscribe(name, Subscription.of(name + "-billing").where("cents", "990"));
        subscribe(name, Subscription.of(name + "-emails"));
        Map<String, MessageAttributeValue> attributes = Map.of("cents", text("Number", "990"));

        sqs.sendMessage(r -> r.queueUrl(topic).messageBody("a").messageAttributes(attributes));
        assertThat(sqs.sendMessageBatch(r -> r.queueUrl(topic).entries(entry("1", "b"), entry("2", "c")))
                        .successful())
                .hasSize(2);

        assertThat(one(billing).messageAttributes()).isEqualTo(attributes);
        assertThat(receive(emails, 20)).map(Message::body).containsExactly("a", "b", "c");
        assertThat(receive(topic, 0)).isEmpty();
        node.queue(name + "-emails", PayloadCodec.string()).changeSettings(Map.of("maxMessages", "3"));
        assertThatThrownBy(() -> send(topic, "d")).hasMessageContaining("subscriber " + name + "-emails of topic");
        assertThatThrownBy(() -> sqs.sendMessageBatch(r -> r.queueUrl(topic).entries(entry("1", "d"))))
                .hasMessageContaining("subscriber " + name + "-emails of topic");
    }

    @Test
    void theRetentionPeriodOfTheSubscriberAppliesAndNotThatOfTheTopic() {
        String topic = create(name, Map.of("MessageRetentionPeriod", "60"));
        String billing = create(name + "-billing", Map.of());
        subscribe(name, Subscription.of(name + "-billing"));

        sqs.sendMessage(r -> r.queueUrl(topic).messageBody("a").delaySeconds(600));
        set(billing, "MessageRetentionPeriod", "300");

        assertThatThrownBy(() ->
                        sqs.sendMessage(r -> r.queueUrl(topic).messageBody("b").delaySeconds(600)))
                .hasMessageContainingAll("subscriber " + name + "-billing of topic", "Status Code: 400");
    }

    @Test
    void aFifoTopicDeduplicatesAndKeepsGroups() {
        String topic = create(name + ".fifo", Map.of("FifoQueue", "true"));
        String billing = create(name + "-billing.fifo", Map.of("FifoQueue", "true"));
        subscribe(name + ".fifo", Subscription.of(name + "-billing.fifo"));

        assertThat(send(topic, "a", "g", "1").messageId())
                .isEqualTo(send(topic, "a", "g", "1").messageId());
        send(topic, "b", "g", "2");

        assertThat(receive(billing, 20))
                .map(message ->
                        message.body() + " " + message.attributesAsStrings().get("MessageGroupId") + " "
                                + message.attributesAsStrings().get("MessageDeduplicationId"))
                .containsExactly("a g 1", "b g 2");
    }

    @Test
    void aTopicGetsNoDeadLettersAndNoMoveTask() {
        String arn = "arn:aws:sqs:us-east-1:000000000000:" + name;
        subscribe(name, Subscription.of(name + "-billing"));
        create(name + "-dead", Map.of());
        String policy = "{\"maxReceiveCount\":1,\"deadLetterTargetArn\":\"" + arn;
        String source = create(name + "-source", Map.of("RedrivePolicy", policy + "-dead\"}"));

        assertThatThrownBy(() -> set(source, "RedrivePolicy", policy + "\"}"))
                .hasMessageContainingAll(name + " is a topic", "Status Code: 400");
        assertThatThrownBy(() ->
                        sqs.startMessageMoveTask(r -> r.sourceArn(arn + "-dead").destinationArn(arn)))
                .hasMessageContainingAll(name + " is a topic", "Status Code: 400");
    }
}
