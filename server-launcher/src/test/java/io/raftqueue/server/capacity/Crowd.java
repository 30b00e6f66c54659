package io.raftqueue.server.capacity;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.server.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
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

    private final Wire wire;
    private final List<Socket> sockets = new ArrayList<>();

    /** Java 17 closes a TLS socket that is no longer referenced. */
    private final List<InputStream> responses = new ArrayList<>();

    Crowd(Wire wire) {
        this.wire = wire;
    }

    static void createQueues(RaftQueueClient client) {
        client.queue(EMPTY_QUEUE, PayloadCodec.bytes()).changeSettings(Map.of("lease", "1h"));
        client.queue(BROWSED_QUEUE, PayloadCodec.bytes()).sendAll(Collections.nCopies(20, new byte[20_000]));
    }

    void arrive(Shape shape) throws IOException {
        for (ConnectionKind kind : ConnectionKind.values()) {
            for (int n = 0; n < shape.get(kind) && sockets.size() < ConnectionKind.LIMIT; n++) {
                add(kind.request(n, shape));
            }
        }
        checkHealth();
    }

    void add(byte[] request) throws IOException {
        Socket socket = wire.connect();
        sockets.add(socket);
        try {
            responses.add(wire.send(socket, request));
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
