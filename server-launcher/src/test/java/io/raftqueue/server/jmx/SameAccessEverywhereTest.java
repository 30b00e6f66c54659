package io.raftqueue.server.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.access.AccessFile;
import io.raftqueue.internal.access.AccessKey;
import io.raftqueue.internal.access.AccessList;
import io.raftqueue.internal.access.CurrentAccess;
import io.raftqueue.jmx.NodeBeans;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays each operation through HTTP, the Java client, JMX and SQS, and expects the same effect or the same refusal. */
@Tag("slow")
@Timeout(120)
class SameAccessEverywhereTest {
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final Map<String, String> TOKENS = new LinkedHashMap<>();

    private static RaftNode node;
    private static HttpAdapter http;
    private static NodeBeans beans;
    private static AccessList access;
    private static int queues;

    /**
     * An operation on a queue with the dead letter 1, the delayed message 2 with the name "n", and the ready message 3.
     *
     * @param allowed the clients that may perform it
     * @param rest the method, the rest of the path after the queue, and the body
     * @param jmx the name and the arguments
     * @param sqs the action and its further fields; null if SQS has none
     */
    private record Case(
            List<String> allowed,
            String rest,
            Consumer<RaftQueue<String>> java,
            List<Object> jmx,
            @Nullable String sqs,
            Predicate<QueueStats> effect) {
        @Override
        public String toString() {
            return jmx.toString();
        }
    }

    static Stream<Case> cases() {
        List<String> admins = List.of("shop", "ops");
        return Stream.of(
                new Case(
                        admins,
                        "DELETE /messages",
                        RaftQueue::purge,
                        List.of("purge"),
                        "PurgeQueue ",
                        stats -> stats.depth() == 0),
                new Case(
                        admins,
                        "DELETE /messages?state=dead",
                        queue -> queue.deadLetters().purge(),
                        List.of("purgeDead"),
                        null,
                        stats -> stats.dead() == 0),
                new Case(
                        admins,
                        "DELETE /messages/3",
                        queue -> queue.delete(3),
                        List.of("delete", 3L),
                        null,
                        stats -> stats.depth() == 0),
                new Case(
                        admins,
                        "POST /messages:requeue?id=1",
                        queue -> queue.deadLetters().requeue(1),
                        List.of("requeue", 1L),
                        null,
                        stats -> stats.depth() == 2),
                new Case(
                        admins,
                        "POST /messages/2/release",
                        queue -> queue.release(2),
                        List.of("release", 2L),
                        null,
                        stats -> stats.depth() == 2),
                new Case(
                        List.of("sender", "shop", "ops"),
                        "POST /messages:cancel?name=n",
                        queue -> queue.cancel("n"),
                        List.of("cancel", "n"),
                        null,
                        stats -> stats.delayed() == 0),
                new Case(
                        admins,
                        "PUT  {\"lease\":\"5s\"}",
                        queue -> queue.changeSettings(Map.of("lease", "5s")),
                        List.of("changeSetting", "lease", "5s"),
                        "SetQueueAttributes ,\"Attributes\":{\"VisibilityTimeout\":\"5\"}",
                        stats -> stats.settings().lease().toSeconds() == 5),
                deadLetterQueue("shop-dead", admins),
                deadLetterQueue("payroll", List.of("ops")));
    }

    private static Case deadLetterQueue(String target, List<String> allowed) {
        String policy =
                "{'deadLetterTargetArn':'arn:aws:sqs:us-east-1:000000000000:" + target + "','maxReceiveCount':3}";
        return new Case(
                allowed,
                "PUT  {\"deadLetterQueue\":\"" + target + "\"}",
                queue -> queue.configure(settings -> settings.deadLetterQueue(target)),
                List.of("changeSetting", "deadLetterQueue", " " + target),
                "SetQueueAttributes ,\"Attributes\":{\"RedrivePolicy\":\"" + policy.replace("'", "\\\"") + "\"}",
                stats -> target.equals(stats.settings().deadLetterQueue()));
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException, InterruptedException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        for (String line : List.of("reader browse", "sender send,browse", "shop admin shop*", "ops admin")) {
            List<String> words = List.of(line.split(" "));
            TOKENS.put(words.get(0), AccessFile.addToken(file, words.get(0), words.subList(1, words.size())));
        }
        access = new CurrentAccess(file).list();
        node = RaftNode.temporary();
        node.awaitReady(WAIT);
        beans = NodeBeans.register(node);
        http = HttpAdapter.builder(node).address("127.0.0.1:0").access(file).start();
        Stream.of("shop-dead", "payroll")
                .forEach(name -> node.queue(name, PayloadCodec.string()).configure(settings -> settings));
    }

    @AfterAll
    static void stop() {
        http.close();
        beans.close();
        node.close();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void everyInterfaceAgrees(Case operation) throws Exception {
        for (String through : List.of("HTTP", "Java", "JMX", "SQS")) {
            if (through.equals("SQS") && operation.sqs() == null) {
                continue;
            }
            RaftQueue<String> queue = newQueue();
            for (String client : TOKENS.keySet()) {
                boolean allowed = operation.allowed().contains(client);
                assertThat(perform(operation, through, client, queue.name()))
                        .as("%s is served through %s", client, through)
                        .isEqualTo(allowed);
                long unused = queue.size();
                assertThat(operation.effect().test(node.queueStats(queue.name())))
                        .as("the effect for %s through %s", client, through)
                        .isEqualTo(allowed);
                if (allowed) {
                    break;
                }
            }
        }
    }

    @Test
    void movedDeadLettersNeedTheRoleForBothQueues() throws Exception {
        RaftQueue<String> queue = newQueue();
        queue.configure(settings -> settings.deadLetterQueue("payroll"));
        await().atMost(WAIT).until(() -> queue.deadLetters().size() == 0);
        String path = "/queues/" + queue.name();

        for (String route : List.of("/errors?", "/messages:search?")) {
            assertThat(isServed(request(path + route + "moved=true", TOKENS.get("shop"))))
                    .isFalse();
            assertThat(isServed(request(path + route + "moved=true", TOKENS.get("reader"))))
                    .isTrue();
        }
        for (String route : List.of("/redrives?all=true&", "/dead-letters:delete?all=true&", "/dead/1/requeue?")) {
            var body = HttpRequest.BodyPublishers.ofString(route.startsWith("/dead/") ? "edited" : "");
            assertThat(isServed(request(path + route + "moved=true", TOKENS.get("shop"))
                            .POST(body)))
                    .isFalse();
        }
        assertThat(HTTP.send(request("/overview", TOKENS.get("shop")).build(), HttpResponse.BodyHandlers.ofString())
                        .body())
                .doesNotContain("payroll");
    }

    private static RaftQueue<String> newQueue() {
        RaftQueue<String> queue = node.queue("shop" + queues++, PayloadCodec.string());
        queue.send("dead");
        queue.leaseAsync(WAIT).join().reject("no");
        queue.send("delayed", SendOptions.none().name("n").delay(Duration.ofHours(1)));
        queue.send("ready");
        return queue;
    }

    /** Returns false if access is denied. */
    private static boolean perform(Case operation, String through, String client, String queue) throws Exception {
        String token = TOKENS.get(client);
        switch (through) {
            case "HTTP" -> {
                String[] parts = (operation.rest() + " ").split(" ", 3);
                return isServed(request("/queues/" + queue + parts[1], token)
                        .method(parts[0], HttpRequest.BodyPublishers.ofString(parts[2].strip())));
            }
            case "SQS" -> {
                String[] parts = operation.sqs().split(" ", 2);
                String body =
                        "{\"QueueUrl\":\"http://" + http.address() + "/000000000000/" + queue + "\"" + parts[1] + "}";
                return isServed(signed(token, "AmazonSQS." + parts[0], body)
                        .header("Content-Type", "application/x-amz-json-1.0")
                        .POST(HttpRequest.BodyPublishers.ofString(body)));
            }
            case "Java" -> {
                try (RaftQueueClient remote = RaftQueueClient.builder()
                        .to(http.address())
                        .token(token)
                        .open()) {
                    operation.java().accept(remote.queue(queue, PayloadCodec.string()));
                    return true;
                } catch (NotAllowedException denied) {
                    return false;
                }
            }
            default -> {
                return invoke(operation.jmx(), token, queue);
            }
        }
    }

    private static HttpRequest.Builder request(String path, String token) {
        return HttpRequest.newBuilder(URI.create("http://" + http.address() + path))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Authorization", "Bearer " + token);
    }

    /** Signs a request of the SQS protocol with AWS Signature Version 4. */
    private static HttpRequest.Builder signed(String token, String target, String body)
            throws NoSuchAlgorithmException {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").format(ZonedDateTime.now(ZoneOffset.UTC));
        String scope = time.substring(0, 8) + "/us-east-1/sqs/aws4_request";
        String headers = "host;x-amz-date;x-amz-target";
        String canonical = String.join(
                "\n",
                "POST",
                "/",
                "",
                "host:" + http.address(),
                "x-amz-date:" + time,
                "x-amz-target:" + target,
                "",
                headers,
                sha256(body));
        byte[] key = ("AWS4" + token).getBytes(StandardCharsets.UTF_8);
        for (String part : scope.split("/", -1)) {
            key = AccessKey.hmac(key, part);
        }
        byte[] signature = AccessKey.hmac(key, String.join("\n", "AWS4-HMAC-SHA256", time, scope, sha256(canonical)));
        return request("/", token)
                .setHeader(
                        "Authorization",
                        "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s"
                                .formatted(
                                        AccessKey.of(token),
                                        scope,
                                        headers,
                                        HexFormat.of().formatHex(signature)))
                .header("X-Amz-Date", time)
                .header("X-Amz-Target", target);
    }

    private static String sha256(String text) throws NoSuchAlgorithmException {
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    private static boolean isServed(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isIn(200, 204, 403);
        return response.statusCode() != 403;
    }

    private static boolean invoke(List<Object> call, String token, String queue) throws Exception {
        MBeanServer all = ManagementFactory.getPlatformMBeanServer();
        var name = new ObjectName("io.raftqueue:type=Queue,node=" + node.id() + ",name=" + queue);
        await().atMost(WAIT).until(() -> all.isRegistered(name));
        List<Object> arguments = call.subList(1, call.size());
        String[] types = arguments.stream()
                .map(argument -> argument instanceof Long ? "long" : String.class.getName())
                .toArray(String[]::new);
        try {
            GuardedBeans.of(all, () -> access, access.client(token), "here")
                    .invoke(name, (String) call.get(0), arguments.toArray(), types);
            return true;
        } catch (SecurityException denied) {
            return false;
        }
    }
}
