package io.raftqueue.system.capacity;

import io.raftqueue.internal.model.protocol.ClientRequest;
import java.util.Arrays;
import java.util.stream.IntStream;

/** What a connection sends before it goes idle. The value in a shape is the number of such connections. */
enum ConnectionKind implements Dimension {
    IDLE,
    POLLING,
    SQS_POLLING,
    /** The long poll of a Java client with workers on several queues. */
    CLIENT_POLLING,
    STALLED_HEAD,
    /** Most of the bodies are just small enough to escape the limit for large ones. */
    STALLED_UPLOAD,
    /** Asks for more than the sockets can buffer, in small responses or in a large one. */
    NOT_READING,
    /** Reads a large response, and then stays open. */
    IDLE_AFTER_READING;

    static final int LIMIT = 16_384;

    /** Returns all that the n-th connection of this kind sends. */
    byte[] request(int n, Shape shape) {
        String empty = "/queues/" + Crowd.EMPTY_QUEUE;
        return switch (this) {
            case IDLE -> Wire.request("GET /livez");
            case IDLE_AFTER_READING -> Wire.request("GET /queues/" + Crowd.BROWSED_QUEUE + "/messages?limit=100");
            case POLLING -> Wire.request("POST " + empty + "/lease?wait=10m&consumer=" + shape.workerName(n));
            case SQS_POLLING ->
                Wire.request(
                        "POST /",
                        "X-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Type: application/x-amz-json-1.0\r\n",
                        Wire.bytes("{\"QueueUrl\":\"http://localhost/000000000000/" + Crowd.EMPTY_QUEUE
                                + "\",\"WaitTimeSeconds\":20}"));
            case CLIENT_POLLING -> {
                var watches = IntStream.range(0, n % 100 == 0 ? ClientRequest.MAX_QUEUES : 1 + n % 3)
                        .mapToObj(i -> new ClientRequest.Watch(
                                i == 0 ? Crowd.EMPTY_QUEUE : shape.name("absent" + n + "-", i), true))
                        .toList();
                yield Wire.request(
                        "POST /client",
                        "",
                        new ClientRequest.Await(watches, 60_000).encode(ClientRequest.VERSION, null));
            }
            case STALLED_HEAD -> Wire.bytes("GET /livez HTTP/1.1\r\nUnfinished: " + "x".repeat(1 << (n % 17)));
            case STALLED_UPLOAD -> {
                byte[] whole =
                        Wire.request("POST " + empty + "/messages", "", new byte[n % 20 == 0 ? 240_000 : 60_000]);
                yield Arrays.copyOf(whole, whole.length / 4);
            }
            case NOT_READING -> {
                String browse = "GET /queues/" + Crowd.BROWSED_QUEUE + "/messages?limit=";
                yield n % 2 == 0
                        ? Wire.request(browse + 100)
                        : Wire.bytes((browse + "1 HTTP/1.1\r\nHost: localhost\r\n\r\n").repeat(20));
            }
        };
    }

    /** A large response costs the server as much work as many connections. */
    int affordable() {
        return this == NOT_READING || this == IDLE_AFTER_READING ? 400 : LIMIT;
    }
}
