package io.raftqueue.internal.http.sqs;

import static io.raftqueue.http.RawHttp.assertStatus;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.http.RawHttp;
import io.raftqueue.http.RawHttp.RawResponse;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The Query protocol, which the SDK for Java no longer speaks, and requests that no SDK makes. */
class SqsWireTest {
    private static final String FORM = "Content-Type: application/x-www-form-urlencoded; charset=utf-8";

    @AutoClose
    private static SqsCluster cluster;

    private final String name = "q-" + UUID.randomUUID();
    private final String path = "/000000000000/" + name;

    @BeforeAll
    static void start() {
        cluster = new SqsCluster(1, null);
    }

    @BeforeEach
    void createQueue() throws IOException {
        assertStatus(200, post("/", "Action=CreateQueue&QueueName=" + name, FORM));
    }

    private static RawResponse post(String path, String body, String... headers) throws IOException {
        return RawHttp.once(cluster.address(1), "POST " + path, body, headers);
    }

    private RawResponse query(String form) throws IOException {
        return post(path, form, FORM);
    }

    private RawResponse json(String action, String body, String... headers) throws IOException {
        return RawHttp.sqs(cluster.address(1), name, action, body, headers);
    }

    private static String xpath(RawResponse response, String expression) throws Exception {
        var xml = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new ByteArrayInputStream(response.body()));
        return XPathFactory.newInstance().newXPath().evaluate(expression, xml);
    }

    private long sent() {
        return cluster.nodes.node(1).queueStats(name).sent();
    }

    @Test
    void textInXmlStaysText() throws Exception {
        String text = "</Body><a x='1'>&amp;]]><!--\r\n é+%";
        String encoded = URLEncoder.encode(text, UTF_8);
        RawResponse sent = query("Action=SendMessage&MessageBody=" + encoded + "&MessageAttribute.1.Name=k"
                + "&MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value.StringValue=" + encoded);
        query("Action=TagQueue&Tag.1.Key=" + encoded + "&Tag.1.Value=" + encoded);

        RawResponse received = query("Action=ReceiveMessage&MessageAttributeName.1=All");
        String message = "/ReceiveMessageResponse/ReceiveMessageResult/Message/";
        assertThat(xpath(received, message + "Body")).isEqualTo(text);
        assertThat(xpath(received, message + "MessageAttribute[Name='k']/Value/StringValue"))
                .isEqualTo(text);
        assertThat(xpath(received, message + "MD5OfMessageAttributes"))
                .hasSize(32)
                .isEqualTo(xpath(sent, "//SendMessageResult/MD5OfMessageAttributes"));
        assertThat(xpath(query("Action=ListQueueTags"), "concat(//Tag/Key, //Tag/Value)"))
                .isEqualTo(text + text);
        assertThat(xpath(query("Action=GetQueueAttributes&AttributeName.1=%00%3Ca%3E"), "/ErrorResponse/Error/Message"))
                .contains("\ufffd<a>");
    }

    @Test
    void batchEntriesAreStoredInTheOrderOfTheirNumbers() throws Exception {
        RawResponse sent =
                query("Action=SendMessageBatch&E.10.Id=c&E.10.MessageBody=last&E.2.Id=b&E.2.MessageBody=first&E.1.Id=a"
                        .replace("E.", "SendMessageBatchRequestEntry."));

        assertThat(xpath(sent, "count(//SendMessageBatchResult/SendMessageBatchResultEntry)"))
                .isEqualTo("2");
        assertThat(xpath(sent, "//BatchResultErrorEntry[Id='a' and SenderFault='true']/Code"))
                .isEqualTo("MissingParameter");
        assertThat(xpath(query("Action=ReceiveMessage"), "//Body")).isEqualTo("first");
    }

    @Test
    void entryAboveTheLimitOfTheNodeFailsAlone() throws Exception {
        try (var small = new SingleNodeFixture()) { // its maxMessageBytes is 1,000
            String address = small.serve().address();
            RawHttp.once(address, "POST " + path, "Action=CreateQueue&QueueName=" + name, FORM);
            String form = "Action=SendMessageBatch&E.1.Id=fits&E.1.MessageBody=" + "x".repeat(1_000)
                    + "&E.2.Id=large&E.2.MessageBody=" + "%C3%A9".repeat(501);

            RawResponse sent =
                    RawHttp.once(address, "POST " + path, form.replace("E.", "SendMessageBatchRequestEntry."), FORM);

            assertStatus(200, sent);
            assertThat(xpath(sent, "//SendMessageBatchResultEntry/Id")).isEqualTo("fits");
            assertThat(xpath(sent, "//BatchResultErrorEntry[Id='large' and Code='InvalidParameterValue']/Message"))
                    .contains("1002 bytes", "maxMessageBytes");
            assertThat(small.node.queueStats(name).sent()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Action=Dance, InvalidAction",
        "Action=SendMessage, MissingParameter",
        "Action=SendMessage&MessageBody=%, InvalidParameterValue",
        "Action=SendMessage&MessageBody=%C3, InvalidParameterValue",
        "Action=SendMessage&MessageBody=%00, InvalidMessageContents",
        "Action=SendMessage&MessageBody=a&MessageBody=b, InvalidParameterValue",
        "Action=SendMessage&MessageBody=a&DelaySeconds=1.5, InvalidParameterValue",
        "Action=SendMessage&MessageBody=a&MessageAttribute.1.Value.DataType=String, InvalidParameterValue",
        "Action=SendMessage&MessageBody=a&QueueUrl=other, AWS.SimpleQueueService.NonExistentQueue"
    })
    void badFormGetsAnErrorAndStoresNothing(String form, String code) throws Exception {
        RawResponse response = query(form);

        assertStatus(400, response);
        assertThat(xpath(response, "/ErrorResponse/Error[Type='Sender']/Code")).isEqualTo(code);
        assertThat(response.head()).anyMatch(line -> line.startsWith("x-amzn-RequestId: "));
        assertThat(sent()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]",
                "{\"MessageBody\":\"a\"",
                "{\"MessageBody\":\"a\"}{}",
                "{\"MessageBody\":[\"a\"]}",
                "{\"MessageBody\":\"\\ud800\"}",
                "{\"MessageBody\":\"a\",\"MessageAttributes\":{\"k\":{\"DataType\":\"Binary\",\"BinaryValue\":\"?\"}}}"
            })
    void badJsonGetsAnErrorAndStoresNothing(String body) throws IOException {
        RawResponse response = json("SendMessage", body);

        assertStatus(400, response);
        assertThat(response.text()).startsWith("{\"__type\":\"com.amazonaws.sqs#");
        assertThat(sent()).isZero();
    }

    /** Each value takes some 50 bytes of heap for 2 bytes of JSON, so nested lists must not multiply their limits. */
    @Test
    void requestWithTooManyValuesIsRejected() throws IOException {
        String list = "[" + "1,".repeat(99) + "1]";
        String entry = "{\"Id\":\"#\",\"MessageBody\":\"a\",\"TagKeys\":" + list + ",\"QueueUrls\":" + list + "}";
        String entries = IntStream.range(0, 10)
                .mapToObj(i -> entry.replace("#", "e" + i))
                .collect(Collectors.joining(","));

        assertThat(json("SendMessageBatch", "{\"Entries\":[" + entries + "]}").text())
                .contains("#InvalidParameterValue");
        assertThat(sent()).isZero();
    }

    @Test
    void largestBatchIsWithinTheLimitOnValues() throws IOException {
        String attributes = IntStream.range(0, 10)
                .mapToObj(i -> "\"a" + i + "\":{\"DataType\":\"String\",\"StringValue\":\"v\",\"BinaryValue\":\"\"}")
                .collect(Collectors.joining(","));
        String entries = IntStream.range(0, 10)
                .mapToObj(
                        i -> "{\"Id\":\"e" + i + "\",\"MessageBody\":\"a\",\"MessageAttributes\":{" + attributes + "}}")
                .collect(Collectors.joining(","));

        json("SendMessageBatch", "{\"Entries\":[" + entries + "]}");

        assertThat(sent()).isEqualTo(10);
    }

    @Test
    void receiveSkipsStructuresThatALongPollWouldRetain() throws IOException {
        assertThat(json("ReceiveMessage", "{\"Entries\":1,\"MessageAttributes\":1,\"Tags\":1}")
                        .text())
                .isEqualTo("{}");
    }

    @Test
    void unknownFieldsAreIgnored() throws IOException {
        assertStatus(
                200,
                json("SendMessage", "{\"New\":[{\"MessageBody\":1}],\"DelaySeconds\":null,\"MessageBody\":\"a\"}"));
        assertStatus(200, query("Version=2012-11-05&New.1.A=b&Action=SendMessage&MessageBody=a"));
    }

    @Test
    void queueUrlIsTheAddressThatTheClientUsed() throws IOException {
        RawResponse response = json(
                "GetQueueUrl",
                "{\"QueueName\":\"" + name + "\"}",
                "Host: queue.example:8443",
                "X-Forwarded-Proto: https");

        assertThat(response.text()).isEqualTo("{\"QueueUrl\":\"https://queue.example:8443" + path + "\"}");
    }

    @Test
    void otherRequestsKeepTheirResponses() throws IOException {
        for (String header : List.of(FORM, "Content-Type: application/json", "X-Amz-Target: Other.SendMessage")) {
            assertThat(post("/", "hello=Action", header).text()).contains("urn:raftqueue:not-applied:method");
            assertThat(post(path, "hello", header).text()).contains("urn:raftqueue:not-applied:not-found");
        }
        assertStatus(201, post("/queues/" + name + "/messages", "Action=PurgeQueue", FORM));
        assertThat(get("/?a=b").text()).isEqualTo(get("/").text());
    }

    private static RawResponse get(String target, String... headers) throws IOException {
        return RawHttp.once(cluster.address(1), "GET " + target, "", headers);
    }

    @Test
    void parametersMayBeInTheUrl() throws Exception {
        assertThat(get(path + "?Action=ReceiveMessage").text()).contains("<ReceiveMessageResult/>");
        get(path + "?Action=SendMessage&MessageBody=a+%C3%A9");
        post(path + "?Action=SendMessage&MessageBody=b", "");
        post(path + "?Action=SendMessage", "MessageBody=c", FORM);

        RawResponse received = get("/?Action=ReceiveMessage&MaxNumberOfMessages=9&QueueUrl=" + name);

        assertThat(xpath(received, "concat(//Message[1]/Body, //Message[2]/Body, //Message[3]/Body)"))
                .isEqualTo("a ébc");
        assertThat(received.head()).contains("Cache-Control: no-store");
        assertThat(xpath(get(path + "?Action=ListQueues"), "//Code")).isEqualTo("InvalidAction");
        assertStatus(404, get(path));
        assertThat(get(path).text()).contains("<UnknownOperationException");
    }

    /** A browser reports "none" also when another site has redirected an address that the user opened. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Sec-Fetch-Site: cross-site",
                "Sec-Fetch-Site: same-site",
                "Sec-Fetch-Site: same-origin",
                "Sec-Fetch-Site: none",
                "Origin: https://other.example",
                "User-Agent: Mozilla/5.0|Accept-Language: en"
            })
    void browserCannotChangeAQueueByGet(String headers) throws Exception {
        for (String target : List.of(path + "?", "/?QueueUrl=" + name + "&")) {
            assertStatus(403, get(target + "Action=SendMessage&MessageBody=a", headers.split("\\|")));
        }
        assertThat(sent()).isZero();
    }

    /** Some libraries recognize an error only by its message. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Action=Dance | The action Dance is not valid for this endpoint.",
                "Action=SendMessage | The request must contain the parameter MessageBody.",
                "Action=GetQueueAttributes&AttributeName.1=Colour | Unknown Attribute Colour.",
                "Action=SetQueueAttributes&Attribute.1.Name=ContentBasedDeduplication&Attribute.1.Value=true"
                        + " | Unknown Attribute ContentBasedDeduplication.",
                "Action=GetQueueUrl&QueueName=none | The specified queue does not exist for this wsdl version.",
                "Action=DeleteMessage&ReceiptHandle=x | The input receipt handle \"x\" is not a valid receipt handle.",
                "Action=ReceiveMessage&WaitTimeSeconds=21 | Value 21 for parameter WaitTimeSeconds is invalid. Reason: "
            })
    void commonErrorsHaveTheWordingOfSqs(String form, String message) throws Exception {
        assertThat(xpath(query(form), "//Error/Message")).startsWith(message);
    }

    @Test
    void pagesOfOtherSitesCannotSend() throws IOException {
        String origin = "Origin: https://other.example";

        assertStatus(403, post(path, "Action=SendMessage&MessageBody=a", FORM, origin));
        assertStatus(403, post(path + "?Action=SendMessage&MessageBody=a", "", origin));
        assertThat(json("SendMessage", "{\"MessageBody\":\"a\"}", origin).text())
                .contains("#AccessDenied");
        assertThat(sent()).isZero();
    }

    private String longPoll() {
        String body = "{\"WaitTimeSeconds\":20}";
        return "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\n"
                + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @Test
    void clientThatHangsUpGetsNoMessage() throws IOException {
        try (var client = new RawHttp(cluster.address(1))) {
            client.write(longPoll());
            client.socket.shutdownOutput();
            assertStatus(408, client.read());
        }
        json("SendMessage", "{\"MessageBody\":\"a\"}");

        assertThat(json("ReceiveMessage", "{\"WaitTimeSeconds\":20,\"AttributeNames\":[\"All\"]}")
                        .text())
                .contains("\"ApproximateReceiveCount\":\"1\"");
    }

    @Test
    void responseThatIsNotReadGivesItsMessagesBack() throws IOException {
        json("SendMessage", "{\"MessageBody\":\"" + "\\\"".repeat(1 << 20) + "\"}");
        try (var client = new RawHttp(cluster.address(1))) {
            client.write(longPoll());
            await().until(() -> cluster.nodes.node(1).queueStats(name).leased() == 1);
        }

        await().until(() -> cluster.nodes.node(1).queueStats(name).depth() == 1);
        assertThat(json("ReceiveMessage", "{\"AttributeNames\":[\"All\"]}")
                        .text()
                        .replace("\\\"", ""))
                .contains("\"ApproximateReceiveCount\":\"1\"");
    }

    @Test
    void shutdownEndsALongPollWithAnEmptyResult() throws IOException {
        HttpAdapter closing = Loopback.serve(cluster.nodes.node(1));
        try (closing;
                var client = new RawHttp(closing.address())) {
            String request = longPoll().replace("\r\n\r\n", "\r\nExpect: 100-continue\r\n\r\n");
            client.write(request.substring(0, request.indexOf('{')));
            assertStatus(100, client.read(true)); // the server has admitted the request
            client.write(request.substring(request.indexOf('{')));

            closing.close();

            assertThat(client.read().text()).isEqualTo("{}");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{} | MissingRequiredParameterException | MissingParameter",
                "{\"MessageBody\":\"a\",\"DelaySeconds\":901} | InvalidParameterValueException | InvalidParameterValue"
            })
    void jsonErrorHasTheTypeOfSqsAndTheCodeThatSdksReport(String body, String type, String code) throws IOException {
        RawResponse response = json("SendMessage", body);

        assertThat(response.json().get("__type").asText()).isEqualTo("com.amazonaws.sqs#" + type);
        assertThat(response.head()).contains("x-amzn-query-error: " + code + ";Sender");
    }

    @Test
    void getIsAnsweredInJsonIfItAsksForThat() throws Exception {
        String accept = "Accept: application/json, text/plain, */*";
        query("Action=SendMessage&MessageBody=%22a%0D%3C");

        JsonNode message = get(path + "?Action=ReceiveMessage&AttributeName.1=ApproximateReceiveCount", accept)
                .json()
                .at("/ReceiveMessageResponse/ReceiveMessageResult/messages/0");

        assertThat(message.get("Body").asText()).isEqualTo("\"a\r<");
        assertThat(message.get("Attributes")).hasToString("[{\"Name\":\"ApproximateReceiveCount\",\"Value\":\"1\"}]");
        assertThat(get(path + "?Action=Dance", accept).json().at("/Error/Code").asText())
                .isEqualTo("InvalidAction");
        assertThat(get(path + "?Action=PurgeQueue", accept)
                        .json()
                        .get("PurgeQueueResponse")
                        .fieldNames())
                .toIterable()
                .containsExactly("ResponseMetadata");
        assertStatus(403, get(path + "?Action=PurgeQueue", accept, "Sec-Fetch-Site: cross-site"));
    }

    @Test
    void postIsAnsweredInXmlWhateverItAccepts() throws Exception {
        assertThat(xpath(post(path, "Action=Dance", FORM, "Accept: application/json"), "//Code"))
                .isEqualTo("InvalidAction");
    }

    /** Lets a message use up its only receive, and returns the dead-letter queue. */
    private String exhaustOneMessage(int roomInTarget) throws IOException {
        String target = name + "-dead";
        RaftNode node = cluster.nodes.node(1);
        node.queue(target, String.class).configure(settings -> settings.maxMessages(1 + roomInTarget));
        node.queue(target, String.class).send("earlier");
        node.queue(name, String.class).changeSettings(Map.of("deadLetterQueue", target, "maxDeliveries", "1"));
        query("Action=SendMessage&MessageBody=a");
        query("Action=ReceiveMessage&VisibilityTimeout=0");
        return target;
    }

    @Test
    void deadLetterHasMovedWhenTheNextReceiveReturns() throws IOException {
        String target = exhaustOneMessage(1);
        long start = System.nanoTime();

        assertThat(json("ReceiveMessage", "{}").text()).isEqualTo("{}");

        boolean waitedInFull = System.nanoTime() - start >= TimeUnit.SECONDS.toNanos(1); // on a stalled machine
        assertThat(cluster.nodes.node(1).queueStats(target).depth() == 2 || waitedInFull)
                .isTrue();
    }

    @Test
    void receiveReturnsAlthoughItsDeadLetterCannotMove() throws IOException {
        exhaustOneMessage(0);

        assertThat(json("ReceiveMessage", "{}").text()).isEqualTo("{}");
        assertThat(cluster.nodes.node(1).queueStats(name).dead()).isEqualTo(1);
    }
}
