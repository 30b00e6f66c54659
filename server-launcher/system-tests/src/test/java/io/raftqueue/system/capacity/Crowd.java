package io.raftqueue.system.capacity;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;

/** Connections that wait, stall or idle, until they all vanish at once. */
final class Crowd implements AutoCloseable {
    static final String EMPTY_QUEUE = "crowd-empty";
    static final String BROWSED_QUEUE = "crowd-browsed";

    /** Fewer than the server's backlog of connections, beyond which the kernel makes a client wait for a second. */
    private static final int BURST = 500;

    private static final int BROWSED_MESSAGES = 20;
    private static final int BROWSED_BYTES = 20_000;
    private static final byte[] OK = Wire.bytes("HTTP/1.1 200");

    private final Wire wire;
    private final List<Socket> sockets = new ArrayList<>();

    /** Java 17 closes a TLS socket that is no longer referenced. */
    private final List<InputStream> responses = new ArrayList<>();

    Crowd(Wire wire) {
        this.wire = wire;
    }

    static void createQueues(RaftQueueClient client) {
        client.queue(EMPTY_QUEUE, PayloadCodec.bytes()).changeSettings(Map.of("lease", "1h"));
        client.queue(BROWSED_QUEUE, PayloadCodec.bytes())
                .sendAll(Collections.nCopies(BROWSED_MESSAGES, new byte[BROWSED_BYTES]));
    }

    void arrive(Shape shape) throws IOException {
        for (ConnectionKind kind : ConnectionKind.values()) {
            for (int n = 0; n < shape.get(kind) && sockets.size() < ConnectionKind.LIMIT; n++) {
                add(kind, kind.request(n, shape));
            }
        }
        checkHealth();
    }

    private void add(ConnectionKind kind, byte[] request) throws IOException {
        Socket socket = wire.connect();
        sockets.add(socket);
        try {
            InputStream response = wire.send(socket, request);
            responses.add(response);
            if (kind == ConnectionKind.IDLE_AFTER_READING && Arrays.equals(response.readNBytes(OK.length), OK)) {
                response.readNBytes(BROWSED_MESSAGES * BROWSED_BYTES / 3 * 4); // in Base64; the sockets buffer the rest
            }
        } catch (SocketException | SSLException evicted) {
            socket.close(); // the server may close any of these connections, but must pass the next health check
        }
        if (sockets.size() % BURST == 0) {
            checkHealth();
        }
    }

    /** A burst of connections may evict that of a health check before its request is read. */
    private void checkHealth() {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(NodeProcess.TIMEOUT)
                .ignoreExceptionsMatching(e -> e instanceof IOException && !(e instanceof ConnectException))
                .until(() -> wire.call("GET /livez"), response -> response.startsWith("HTTP/1.1 200"));
    }

    boolean isPresent() {
        return !responses.isEmpty();
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
        responses.clear();
    }
}
