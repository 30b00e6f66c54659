package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.server.client.messages.Outgoing;
import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.simulation.StubServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A node behind a proxy that injects faults into the raw bytes of requests and responses. */
@Timeout(60)
public abstract class ProxiedNodeFixture extends ServedNodeFixture {
    public final RaftQueue<String> queue = node.queue(name, PayloadCodec.string());

    private record PlannedFault(Predicate<String> request, Fault fault) {}

    private final List<PlannedFault> planned = new CopyOnWriteArrayList<>();
    private volatile Fault usual = ProxiedNodeFixture::forward;

    @AutoClose
    private StubServer proxy;

    /** Takes a complete request, and returns the bytes that the client receives before the connection closes. */
    interface Fault {
        String respond(String request) throws IOException, InterruptedException, ExecutionException;
    }

    @BeforeEach
    void startProxy() {
        proxy = StubServer.closingAfter((connection, request) -> respond(request));
    }

    private byte[] respond(byte[] received) throws IOException, InterruptedException {
        // The node then ends its response by closing the connection, whatever its encoding.
        String request = new String(received, ISO_8859_1).replaceFirst("\r\n", "\r\nConnection: close\r\n");
        try {
            return faultFor(request).respond(request).getBytes(ISO_8859_1);
        } catch (ExecutionException e) {
            throw new IOException(e);
        }
    }

    private synchronized Fault faultFor(String request) {
        for (PlannedFault candidate : planned) {
            if (candidate.request().test(request)) {
                planned.remove(candidate);
                return candidate.fault();
            }
        }
        return usual;
    }

    /** Applies this fault to all requests for which no other is planned. */
    void onEveryRequest(Fault fault) {
        usual = fault;
    }

    /** Makes the proxy hide the Java client's protocol, so that the commands fall back to the plain routes. */
    void usePlainRoutes(boolean plain) {
        if (plain) {
            onEveryRequest(request -> request.startsWith("POST /client") ? proxyResponse(404, "") : forward(request));
        }
    }

    /** Applies these faults to the next matching requests, one each. All other requests are forwarded. */
    void injectFaults(Predicate<String> request, Fault... faults) {
        for (Fault fault : faults) {
            planned.add(new PlannedFault(request, fault));
        }
    }

    /** Matches requests that contain the text. */
    static Predicate<String> containing(String text) {
        return request -> request.contains(text);
    }

    /** Matches the Java client's requests that have a command of one of these types. */
    static Predicate<String> applying(Class<?>... types) {
        return request -> commands(request).stream()
                .anyMatch(command -> Arrays.stream(types).anyMatch(type -> type.isInstance(command.unwrap())));
    }

    static Predicate<String> sending() {
        return applying(Command.Send.class, Command.SendAll.class, SendingCommand.SendEach.class);
    }

    private static List<Command> commands(String request) {
        ClientRequest.Apply apply = apply(request);
        return apply == null ? List.of() : apply.batch().commands();
    }

    /** Returns null unless this is a Java client's request with commands. */
    static ClientRequest.@Nullable Apply apply(String request) {
        if (!request.startsWith("POST /client ")) {
            return null;
        }
        byte[] body = request.substring(request.indexOf("\r\n\r\n") + 4).getBytes(ISO_8859_1);
        return ClientRequest.decode(body).request() instanceof ClientRequest.Apply apply ? apply : null;
    }

    /** Returns a rejection that the client does not retry. */
    static String forbid(String request) {
        return proxyResponse(403, "forbidden");
    }

    /** Returns the one rejection that also ends the retries of a request whose outcome is unknown. */
    static String tooLarge(String request) {
        return proxyResponse(413, "too large");
    }

    static String forward(String request) throws IOException {
        // Undertow does not announce the close in a 204, and the client would race to reuse the connection.
        return exchange(request, false).replaceFirst("^HTTP/1\\.1 204 .*\r\n", "$0Connection: close\r\n");
    }

    /** Forwards the request, then closes the connection without a response. */
    static String dropResponse(String request) throws IOException {
        forward(request);
        return "";
    }

    /** Forwards the request, and responds as if the node were down. */
    static String loseResponse(String request) throws IOException {
        forward(request);
        return proxyResponse(502, "no");
    }

    /** Forwards all but the last bytes of the body, then closes the connection to the node. */
    static String truncateRequest(String request) throws IOException {
        return exchange(request.substring(0, request.length() - 3), true);
    }

    /** Returns a response generated by the proxy itself. */
    static String proxyResponse(int status, String body) {
        return new String(StubServer.lastResponse(status, body.getBytes(ISO_8859_1), 0), ISO_8859_1);
    }

    static int status(String response) {
        return Integer.parseInt(response.substring(9, 12));
    }

    private static String exchange(String request, boolean halfClose) throws IOException {
        HostPort upstream = HostPort.parse(http.address(), HostPort.Use.CONNECT);
        try (var socket = new Socket(upstream.host(), upstream.port())) {
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            if (halfClose) {
                socket.shutdownOutput();
            }
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    protected HostPort address() {
        return new HostPort("127.0.0.1", proxy.socketAddress().getPort());
    }

    QueueClient connect(Duration timeout) throws InterruptedException {
        var cluster = new ClusterClient(List.of(ServerAddress.of(address(), false)), ClientCredentials.NONE);
        return QueueClient.open(cluster, timeout, "admin");
    }

    static Outgoing outgoing(String json) {
        var message = new EncodedMessage(0, json.getBytes(UTF_8), "application/json", Map.of(), Instant.EPOCH, null);
        return new Outgoing(message, SendOptions.none());
    }

    CommandRun run(String... arguments) {
        return CommandRun.against(address().toString(), arguments);
    }

    /** Runs {@code queue work --until-empty} on the queue. The shell script gets the files as its arguments. */
    CommandRun work(List<String> options, String script, Path... files) {
        var line = new ArrayList<>(List.of("work", name, "--until-empty"));
        line.addAll(options);
        line.addAll(List.of("--", "sh", "-c", script));
        List.of(files).forEach(file -> line.add(file.toString()));
        return run(line.toArray(String[]::new));
    }

    /** Starts another node, which the caller closes. */
    static RaftNode standalone(Path directory) {
        return RaftNode.builder().directory(directory).standalone().start();
    }

    /** Returns a line of an export. */
    static String line(String queue, String state, String fields) {
        return "{\"queue\":\"" + queue + "\",\"state\":\"" + state + "\",\"id\":\"1\"," + fields + "}";
    }

    CommandRun runWithStdin(List<String> lines, String... arguments) {
        return runWithStdin(new ByteArrayInputStream((String.join("\n", lines) + "\n").getBytes(UTF_8)), arguments);
    }

    CommandRun runWithStdin(InputStream stdin, String... arguments) {
        return CommandRun.withStdin(stdin, address().toString(), arguments);
    }

    /** Returns {@code count} JSON lines: 1000000, 1000001, … */
    static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(i -> "" + (1_000_000 + i)).toList();
    }

    List<String> stored() {
        return stored(name);
    }
}
