package io.raftqueue.server.jmx;

import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.AccessKey;
import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.jmx.NodeBeans;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.rmi.MarshalledObject;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import javax.management.remote.rmi.RMIConnection;
import javax.management.remote.rmi.RMIJRMPServerImpl;
import org.jspecify.annotations.Nullable;

/** A node with an access file, and calls to it through HTTP, the Java client, JMX and SQS. */
final class EveryInterface implements AutoCloseable {
    static final Duration WAIT = Duration.ofSeconds(30);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** How a call ended, whatever the interface calls that. */
    enum Outcome {
        SERVED,
        DENIED,
        INVALID,
        FULL
    }

    final RaftNode node;
    final AccessList access;

    /** All that the callers were told about the calls that were not served. */
    final List<String> refusals = new ArrayList<>();

    private final Path accessFile;
    private HttpAdapter http;
    private final NodeBeans beans;
    private final Map<String, String> tokens = new LinkedHashMap<>();
    private final Map<String, RaftQueueClient> clients = new LinkedHashMap<>();

    /** @param grants the roles and queues of each client; a semicolon starts a further line for its token */
    EveryInterface(Path directory, Map<String, String> grants) throws IOException, InterruptedException {
        this(directory, grants, RaftNode::temporary);
    }

    EveryInterface(Path directory, Map<String, String> grants, Supplier<RaftNode> start)
            throws IOException, InterruptedException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        for (var grant : grants.entrySet()) {
            List<String> lines = List.of(grant.getValue().split("; "));
            tokens.put(
                    grant.getKey(),
                    AccessFile.addToken(
                            file, grant.getKey(), List.of(lines.get(0).split(" "))));
            List<String> written = Files.readAllLines(file);
            String first = written.get(written.size() - 1);
            for (String further : lines.subList(1, lines.size())) {
                Files.writeString(file, first.replace(lines.get(0), further) + "\n", StandardOpenOption.APPEND);
            }
        }
        access = new CurrentAccess(file).list();
        node = start.get();
        node.awaitReady(WAIT);
        beans = NodeBeans.register(node);
        accessFile = file;
        http = startHttp();
    }

    private HttpAdapter startHttp() {
        return HttpAdapter.builder(node)
                .address("127.0.0.1:0")
                .access(accessFile)
                .start();
    }

    void restartHttp() {
        clients.values().forEach(RaftQueueClient::close);
        clients.clear();
        http.close();
        http = startHttp();
    }

    /** @param request the method, the path and the optional body, separated by spaces */
    HttpResponse<String> response(String client, String request) throws IOException, InterruptedException {
        String[] parts = (request + " ").split(" ", 3);
        var body = HttpRequest.BodyPublishers.ofString(parts[2].strip());
        return HTTP.send(
                request(parts[1], tokens.get(client)).method(parts[0], body).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    Outcome http(String client, String request) throws IOException, InterruptedException {
        return outcome(response(client, request));
    }

    Outcome sqs(String client, String action, String body) throws Exception {
        return outcome(sqsResponse(client, action, body));
    }

    HttpResponse<String> sqsResponse(String client, String action, String body) throws Exception {
        HttpRequest request = signed(tokens.get(client), "AmazonSQS." + action, body)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private Outcome outcome(HttpResponse<String> response) {
        if (response.statusCode() >= 400) {
            refusals.add(response.body());
        }
        return switch (response.statusCode()) {
            case 200, 201, 202, 204 -> Outcome.SERVED;
            case 400, 404, 409, 413 -> Outcome.INVALID;
            case 403 -> response.body().contains("#OverLimit") ? Outcome.FULL : Outcome.DENIED;
            case 429 -> Outcome.FULL;
            default -> throw new AssertionError(response.statusCode() + " " + response.body());
        };
    }

    Outcome java(String client, Consumer<RaftQueueClient> call) {
        try {
            call.accept(clients.computeIfAbsent(
                    client,
                    name -> RaftQueueClient.builder()
                            .to(http.address())
                            .token(tokens.get(name))
                            .open()));
            return Outcome.SERVED;
        } catch (RuntimeException e) {
            return outcome(e);
        }
    }

    /** @param queue null for the bean of the node */
    ObjectName bean(@Nullable String queue) throws JMException {
        var name = new ObjectName(
                "io.raftqueue:node=" + node.id() + (queue == null ? ",type=Node" : ",type=Queue,name=" + queue));
        await().atMost(WAIT)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> ManagementFactory.getPlatformMBeanServer().isRegistered(name));
        return name;
    }

    Outcome jmx(String client, ObjectName bean, String operation, Object... arguments) throws JMException {
        String[] types = Stream.of(arguments)
                .map(argument -> argument instanceof Long
                        ? "long"
                        : argument instanceof Integer
                                ? "int"
                                : argument instanceof Boolean ? "boolean" : String.class.getName())
                .toArray(String[]::new);
        try {
            connect(client).invoke(bean, operation, new MarshalledObject<>(arguments), types, null);
            return Outcome.SERVED;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (RuntimeException e) {
            return outcome(e);
        }
    }

    RMIConnection connect(String client) throws IOException {
        return connect(client, () -> access);
    }

    /** Returns the JDK's end of a JMX connection, which makes calls of its own before each of the client's. */
    RMIConnection connect(String client, Supplier<AccessList> current) throws IOException {
        var caller = access.client(tokens.get(client));
        var rmi = new RMIJRMPServerImpl(0, null, null, Map.of());
        rmi.setMBeanServer(GuardedBeans.of(ManagementFactory.getPlatformMBeanServer(), current, caller, "here"));
        return new GuardedConnection(rmi, client, Map.of(), () -> current.get().lookUp(caller));
    }

    private Outcome outcome(RuntimeException thrown) {
        Throwable cause = thrown instanceof CompletionException || thrown instanceof RuntimeMBeanException
                ? thrown.getCause()
                : thrown;
        refusals.add(cause + (cause instanceof RaftQueueException refusal ? " " + refusal.errorCause() : ""));
        if (cause instanceof NotAllowedException || cause instanceof SecurityException) {
            return Outcome.DENIED;
        } else if (cause instanceof IllegalArgumentException || cause instanceof MessageTooLargeException) {
            return Outcome.INVALID;
        } else if (cause instanceof QueueFullException) {
            return Outcome.FULL;
        }
        throw thrown;
    }

    private HttpRequest.Builder request(String path, String token) {
        return HttpRequest.newBuilder(URI.create("http://" + http.address() + path))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Authorization", "Bearer " + token);
    }

    /** Signs a request of the SQS protocol with AWS Signature Version 4. */
    private HttpRequest.Builder signed(String token, String target, String body) throws NoSuchAlgorithmException {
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

    @Override
    public void close() {
        clients.values().forEach(RaftQueueClient::close);
        http.close();
        beans.close();
        node.close();
    }
}
