package io.raftqueue.internal.http.sqs;

import static io.raftqueue.http.RawHttp.assertStatus;
import static io.raftqueue.internal.http.sqs.SqsCluster.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.AccessKey;
import io.raftqueue.internal.base.access.Token;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;

/** Signatures by Amazon's SDK against an access file, through a follower. */
class SqsAccessTest {
    private static final String DENIED = "AccessDenied";
    private static final String TARGET = "X-Amz-Target: AmazonSQS.";
    private static final String FORM = "Content-Type: application/x-www-form-urlencoded";
    private static final Map<String, String> TOKENS = new HashMap<>();

    private static Path file;

    @AutoClose
    private static SqsCluster cluster;

    private static String address;
    private static SqsClient admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException, InterruptedException {
        file = directory.resolve("access.txt");
        for (String line : List.of(
                "admin admin",
                "sender send shop*",
                "worker receive shop*",
                "owner admin shop*",
                "slow send rate=1/m",
                "leaver receive")) {
            String[] words = line.split(" ", 2);
            TOKENS.put(words[0], AccessFile.addToken(file, words[0], List.of(words[1])));
        }
        cluster = new SqsCluster(3, file);
        address = cluster.address(cluster.follower());
        admin = client("admin");
    }

    private static SqsClient client(String name) {
        return client(AccessKey.of(TOKENS.get(name)), TOKENS.get(name));
    }

    private static SqsClient client(String key, String secret) {
        return cluster.client(address, key, secret, AwsRetryStrategy.doNotRetry());
    }

    private static String create(String queue) {
        return admin.createQueue(r -> r.queueName(queue)).queueUrl();
    }

    /** Returns the headers of a request as the SDK signs it. */
    private static List<String> signed(String client, String path, String body, Duration skew, String... headers) {
        return signed("sqs", SdkHttpMethod.POST, client, path, body, skew, headers);
    }

    private static List<String> signed(
            String service,
            SdkHttpMethod method,
            String client,
            String path,
            String body,
            Duration skew,
            String... headers) {
        var request = SdkHttpRequest.builder().method(method).uri(URI.create("http://" + address + path));
        for (String header : headers) {
            String[] parts = header.split(": ", 2);
            request.appendHeader(parts[0], parts[1]);
        }
        var lines = new ArrayList<String>();
        AwsV4HttpSigner.create()
                .sign(r -> r.identity(
                                AwsCredentialsIdentity.create(AccessKey.of(TOKENS.get(client)), TOKENS.get(client)))
                        .request(request.build())
                        .payload(ContentStreamProvider.fromUtf8String(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, service)
                        .putProperty(AwsV4HttpSigner.REGION_NAME, "anywhere")
                        .putProperty(HttpSigner.SIGNING_CLOCK, Clock.offset(Clock.systemUTC(), skew)))
                .request()
                .forEachHeader((name, values) -> values.forEach(value -> lines.add(name + ": " + value)));
        return lines;
    }

    private static String post(String path, List<String> headers, String body) throws IOException {
        return RawHttp.once(address, "POST " + path + " HTTP/1.1", headers, body.getBytes(UTF_8))
                .text();
    }

    @Test
    void rolesAndQueuePatternsApply() {
        SqsClient sender = client("sender");
        SqsClient worker = client("worker");
        String other = create("other");
        assertFails(DENIED, () -> worker.createQueue(r -> r.queueName("shop-a")));
        String url = sender.createQueue(r -> r.queueName("shop-a")).queueUrl();
        assertThat(worker.createQueue(r -> r.queueName("shop-a")).queueUrl()).isEqualTo(url);

        sender.sendMessage(r -> r.queueUrl(url).messageBody("m"));

        assertFails(DENIED, () -> sender.sendMessage(r -> r.queueUrl(other).messageBody("m")));
        assertFails(DENIED, () -> sender.getQueueUrl(r -> r.queueName("other")));
        assertFails(DENIED, () -> sender.receiveMessage(r -> r.queueUrl(url)));
        assertFails(DENIED, () -> worker.sendMessage(r -> r.queueUrl(url).messageBody("m")));
        assertFails(DENIED, () -> worker.purgeQueue(r -> r.queueUrl(url)));
        assertThat(worker.listQueues().queueUrls()).contains(url).doesNotContain(other);
        assertThat(worker.receiveMessage(r -> r.queueUrl(url)).messages())
                .extracting(Message::body)
                .containsExactly("m");
    }

    @Test
    void redrivePolicyNeedsAdminAndTheRightToSendToItsTarget() {
        create("shop-dead");
        create("foreign");
        Map<String, String> own = Map.of("RedrivePolicy", "{\"deadLetterTargetArn\":\"arn:aws:sqs:r:1:shop-dead\"}");
        Map<String, String> foreign = Map.of("RedrivePolicy", "{\"deadLetterTargetArn\":\"arn:aws:sqs:r:1:foreign\"}");
        SqsClient owner = client("owner");

        assertFails(
                DENIED,
                () -> client("sender").createQueue(r -> r.queueName("shop-b").attributesWithStrings(own)));
        assertFails(DENIED, () -> owner.createQueue(r -> r.queueName("shop-b").attributesWithStrings(foreign)));
        String url = owner.createQueue(r -> r.queueName("shop-b").attributesWithStrings(own))
                .queueUrl();
        assertFails(DENIED, () -> owner.setQueueAttributes(r -> r.queueUrl(url).attributesWithStrings(foreign)));
    }

    @Test
    void wrongCredentialsAreRefusedAndDoNotUseUpTheRate() throws IOException {
        String stranger = Token.create();
        assertFails("InvalidClientTokenId", client(AccessKey.of(stranger), stranger)::listQueues);
        SqsClient wrongSecret = client(AccessKey.of(TOKENS.get("slow")), stranger);
        assertFails("SignatureDoesNotMatch", wrongSecret::listQueues);
        assertFails("SignatureDoesNotMatch", wrongSecret::listQueues);

        SqsClient slow = client("slow");
        slow.listQueues();
        assertFails("RequestThrottled", slow::listQueues);
        // Celery exits if a receive gets a 403.
        String form = "Action=ReceiveMessage&QueueUrl=q";
        assertStatus(
                503,
                RawHttp.once(
                        address,
                        "POST / HTTP/1.1",
                        signed("slow", "/", form, Duration.ZERO, FORM),
                        form.getBytes(UTF_8)));
    }

    private static String get(String target, List<String> headers) throws IOException {
        return RawHttp.once(address, "GET " + target + " HTTP/1.1", headers, new byte[0])
                .text();
    }

    @Test
    void signatureCoversMethodAndParametersInTheUrl() throws IOException {
        create("by-get");
        String target = "/000000000000/by-get?Action=SendMessage&MessageBody=a%20b";
        List<String> headers = signed("sqs", SdkHttpMethod.GET, "admin", target, "", Duration.ZERO);

        assertThat(get(target.replace("%20", "+"), headers)).contains("<MessageId>");
        assertThat(get(target.replace("%20", "%2B"), headers)).contains("SignatureDoesNotMatch");
        assertThat(post(target, headers, "")).contains("SignatureDoesNotMatch");
        assertThat(get(target, List.of("Authorization: Bearer " + TOKENS.get("admin"))))
                .contains("MissingAuthenticationToken");
    }

    /** The SDK for Java always adds X-Amz-Date, so this test signs by itself. */
    @ParameterizedTest
    @ValueSource(strings = {"EEE, dd MMM uuuu HH:mm:ss '-0000'", "uuuuMMdd'T'HHmmss'Z'"})
    void dateHeaderMayGiveTheTime(String pattern) throws IOException {
        ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC);
        String date = now.format(DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH));
        String time = now.format(DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT));
        String scope = time.substring(0, 8) + "/r/sqs/aws4_request";
        String form = "Action=ListQueues";
        String canonical =
                "POST\n/\n\ndate:" + date + "\nhost:h\n\ndate;host\n" + Digests.sha256Hex(form.getBytes(UTF_8));
        byte[] key = ("AWS4" + TOKENS.get("admin")).getBytes(UTF_8);
        for (String part : scope.split("/", -1)) {
            key = AccessKey.hmac(key, part);
        }
        byte[] signature = AccessKey.hmac(
                key, String.join("\n", "AWS4-HMAC-SHA256", time, scope, Digests.sha256Hex(canonical.getBytes(UTF_8))));
        String authorization = "Authorization: AWS4-HMAC-SHA256 Credential=" + AccessKey.of(TOKENS.get("admin")) + "/"
                + scope + ", SignedHeaders=date;host, Signature=" + Digests.hex(signature);

        assertThat(post("/", List.of("Host: h", "Date: " + date, FORM, authorization), form))
                .contains("<ListQueuesResponse");
    }

    @Test
    void signatureForStsOnlyIdentifiesTheCaller() throws IOException {
        String identity = "Action=GetCallerIdentity&Version=2011-06-15";
        String list = "Action=ListQueues";

        assertThat(post("/", signed("sts", SdkHttpMethod.POST, "worker", "/", identity, Duration.ZERO, FORM), identity))
                .contains("<Account>000000000000</Account>", "<Arn>arn:aws:iam::000000000000:user/worker</Arn>");
        assertThat(post("/", signed("sts", SdkHttpMethod.POST, "admin", "/", list, Duration.ZERO, FORM), list))
                .contains("SignatureDoesNotMatch");
    }

    @Test
    void signatureCoversBodyPathActionAndTime() throws IOException {
        create("signed");
        String path = "/000000000000/signed";
        String body = "{\"MessageBody\":\"one\"}";
        List<String> headers =
                signed("admin", path, body, Duration.ZERO, TARGET + "SendMessage", "X-A: b  c", "X-A: d");
        List<String> otherAction = headers.stream()
                .map(line -> line.replace("SendMessage", "DeleteQueue"))
                .toList();
        var unsignedAction = new ArrayList<>(signed("admin", path, body, Duration.ZERO));
        unsignedAction.add(TARGET + "DeleteQueue");

        assertThat(List.of(
                        post(path, headers, body.replace("one", "two")),
                        post(path + "x", headers, body),
                        post(path, otherAction, body),
                        post(path, unsignedAction, body)))
                .allMatch(response -> response.contains("#SignatureDoesNotMatch"));
        for (int minutes : new int[] {-30, 30}) {
            assertThat(post(
                            path,
                            signed("admin", path, body, Duration.ofMinutes(minutes), TARGET + "SendMessage"),
                            body))
                    .contains("#RequestExpired");
        }
        assertThat(post(path, headers, body)).contains("MessageId");
        String form = "Action=ReceiveMessage&MaxNumberOfMessages=10";
        String withQuery = path + "?b=1&a-b=2&a=3";
        assertThat(post(withQuery, signed("admin", withQuery, form, Duration.ZERO, FORM), form))
                .containsOnlyOnce("<Body>");
        String untyped = "Action=ListQueueTags";
        assertThat(post(path, signed("admin", path, untyped, Duration.ZERO), untyped))
                .contains("ListQueueTagsResult");
    }

    @Test
    void unsignedRequestsAreRefusedEvenWithABearerToken() throws IOException {
        String bearer = "Authorization: Bearer " + TOKENS.get("admin");

        assertThat(List.of(
                        post("/", List.of(TARGET + "ListQueues"), "{}"),
                        post("/", List.of(TARGET + "ListQueues", bearer), "{}"),
                        post("/", List.of(FORM), "Action=ListQueues"),
                        post("/", List.of(FORM, bearer), "Action=ListQueues")))
                .allMatch(response -> response.contains("MissingAuthenticationToken"));
        assertThat(List.of(post("/", List.of(FORM), "a"), post("/", List.of(FORM), "a".repeat(2_000))))
                .allMatch(response -> response.contains("urn:raftqueue:not-applied:method"));
    }

    @Test
    void bodyOfAnUnknownKeyIsNotAwaited() throws IOException {
        String key = AccessKey.of(TOKENS.get("admin"));
        var headers = new ArrayList<String>(List.of("Content-Length: 1000000"));
        signed("admin", "/", "", Duration.ZERO, TARGET + "ListQueues")
                .forEach(line -> headers.add(line.replace(key, key.substring(0, 18) + "0".repeat(64))));

        assertThat(post("/", headers, "")).contains("#InvalidClientTokenId");
    }

    @Test
    void revokingATokenEndsItsLongPoll() throws IOException {
        create("revoked");
        String path = "/000000000000/revoked";
        String body = "{\"WaitTimeSeconds\":20}";
        List<String> headers = signed("leaver", path, body, Duration.ZERO, TARGET + "ReceiveMessage");
        try (var client = new RawHttp(address)) {
            client.write("POST " + path + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\nContent-Length: "
                    + body.length() + "\r\n\r\n" + body);

            Files.writeString(file, "leaver refused\n", StandardOpenOption.APPEND);

            assertThat(client.read().text()).contains("#InvalidClientTokenId");
        }
    }

    /** Operators enforce tokens once this counter stops increasing. */
    @Test
    void preferModeCountsRequestsThatLackARole(@TempDir Path directory) throws Exception {
        String url = create("unprepared");
        Path pem = new TestAuthority("clients").issue("localhost").writeTo(directory.resolve("node.pem"));
        try (HttpAdapter http = HttpAdapter.builder(cluster.nodes.node(1))
                .address("localhost:0")
                .tls(Tls.pem(pem).prefer())
                .access(file)
                .start()) {
            String token = TOKENS.get("sender");
            SqsClient sender =
                    cluster.client(http.address(), AccessKey.of(token), token, AwsRetryStrategy.doNotRetry());

            sender.listQueues();
            sender.sendMessage(r -> r.queueUrl(url).messageBody("m"));
            sender.getQueueUrl(r -> r.queueName("unprepared"));

            assertThat(RawHttp.once(http.address(), "GET /metrics", "", "Authorization: Bearer " + TOKENS.get("admin"))
                            .text())
                    .contains("raftqueue_http_unprepared_total{why=\"tokenless\"} 2");
        }
    }

    @Test
    void adminActionsAreAuditedWithoutCredentialsOrMessages() {
        String url = create("audited");
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            admin.sendMessage(r -> r.queueUrl(url).messageBody("confidential"));
            admin.setQueueAttributes(r -> r.queueUrl(url).attributesWithStrings(Map.of("DelaySeconds", "5")));
            admin.deleteQueue(r -> r.queueUrl(url));

            assertThat(String.join("\n", audit.drain()))
                    .contains(
                            "admin from ", "SetQueueAttributes audited {DelaySeconds=5} 200", "DeleteQueue audited 200")
                    .doesNotContain("confidential", TOKENS.get("admin"), AccessKey.of(TOKENS.get("admin")));
        }
    }

    @Test
    void longRequestDoesNotPushItsStatusOutOfTheAuditLine() {
        String url = create("many-tags");
        List<String> keys =
                IntStream.range(0, 40).mapToObj(i -> i + "k".repeat(100)).toList();
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            admin.untagQueue(r -> r.queueUrl(url).tagKeys(keys));

            assertThat(audit.drain()).anyMatch(line -> line.contains("UntagQueue many-tags") && line.endsWith(" 200"));
        }
    }
}
