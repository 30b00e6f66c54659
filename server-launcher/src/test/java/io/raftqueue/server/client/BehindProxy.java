package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.text.HostPort;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A node, and a proxy before it that works on the bytes of requests and answers. */
@Timeout(60)
public abstract class BehindProxy {
    private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    static RaftNode node;
    private static HttpAdapter http;

    protected final String name = "q" + UUID.randomUUID();
    public final RaftQueue<String> queue = node.queue(name, PayloadCodec.string());

    private record Planned(Predicate<String> request, Trouble trouble) {}

    private final List<Planned> planned = new CopyOnWriteArrayList<>();
    private ServerSocket proxy;

    /** Gets a whole request, and returns what its client gets before the connection ends. */
    interface Trouble {
        String answer(String request) throws Exception;
    }

    @BeforeAll
    static void start() throws InterruptedException {
        node = RaftNode.temporary();
        node.awaitReady(Duration.ofSeconds(30));
        http = HttpAdapter.builder(node).address("127.0.0.1:0").start();
    }

    @AfterAll
    static void stop() {
        http.close();
        node.close();
    }

    @BeforeEach
    void startProxy() throws IOException {
        proxy = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
        var thread = new Thread(this::serve, "proxy");
        thread.setDaemon(true);
        thread.start();
    }

    @AfterEach
    void stopProxy() throws IOException {
        proxy.close();
    }

    private void serve() {
        while (!proxy.isClosed()) {
            try (Socket client = proxy.accept()) {
                String request = request(new BufferedInputStream(client.getInputStream()));
                Trouble trouble = BehindProxy::pass;
                for (Planned each : planned) {
                    if (each.request().test(request)) {
                        planned.remove(each);
                        trouble = each.trouble();
                        break;
                    }
                }
                client.getOutputStream().write(trouble.answer(request).getBytes(ISO_8859_1));
            } catch (Exception e) {
                // its client sees that the connection ends
            }
        }
    }

    private static String request(InputStream in) throws IOException {
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        Matcher length = LENGTH.matcher(head);
        byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
        return head.insert(head.indexOf("\r\n"), "\r\nConnection: close") + new String(body, ISO_8859_1);
    }

    /** The next requests of this kind meet these, one each. All others pass. */
    void proxy(Predicate<String> request, Trouble... troubles) {
        for (Trouble trouble : troubles) {
            planned.add(new Planned(request, trouble));
        }
    }

    /** Whether a request has this text. */
    static Predicate<String> with(String text) {
        return request -> request.contains(text);
    }

    static String pass(String request) throws IOException {
        return exchange(request, false);
    }

    /** The request is applied, and its connection ends without an answer. */
    static String loses(String request) throws IOException {
        pass(request);
        return "";
    }

    /** The node gets all but the last bytes of the body, and then the end of the connection. */
    static String cuts(String request) throws IOException {
        return exchange(request.substring(0, request.length() - 3), true);
    }

    /** A page of the proxy itself. */
    static String page(int status, String body) {
        return "HTTP/1.1 " + status + " X\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    static int status(String answer) {
        return Integer.parseInt(answer.substring(9, 12));
    }

    private static String exchange(String request, boolean ends) throws IOException {
        HostPort behind = HostPort.parse(http.address(), HostPort.Use.TO_REACH);
        try (var socket = new Socket(behind.host(), behind.port())) {
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            if (ends) {
                socket.shutdownOutput();
            }
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    protected HostPort address() {
        return new HostPort("127.0.0.1", proxy.getLocalPort());
    }

    Typed typed(String... arguments) {
        return Typed.queue(Map.of(ServerOptions.SERVER, address().toString(), "HOME", "/nonexistent"), arguments);
    }

    Typed piped(List<String> lines, String... arguments) {
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream((String.join("\n", lines) + "\n").getBytes(UTF_8)));
        try {
            return typed(arguments);
        } finally {
            System.setIn(before);
        }
    }

    /** So many lines of JSON: 1000000, 1000001, … */
    static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(i -> "" + (1_000_000 + i)).toList();
    }

    List<String> stored() {
        return queue.browse(Integer.MAX_VALUE).stream().map(Message::payload).toList();
    }
}
