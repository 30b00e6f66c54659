package io.raftqueue.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A loopback proxy for plain HTTP/1.1 that simulates a bad network in front of one server. The link can be delayed,
 * narrowed, frozen and cut, and each request can suffer a {@link Fault}. All settings can be changed at any time. Request
 * bodies need a Content-Length. {@link #tcp} carries any other protocol, without faults. Thread-safe.
 */
public final class FaultProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d+)");
    private static final int BLANK_LINE = 0x0d0a0d0a;
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int WINDOW_BYTES = 64 << 20;
    private static final int REPEAT_TIMEOUT_MILLIS = 60_000;

    /** What happens to one request. */
    public enum Fault {
        NONE,
        /** Forwards half of the request, and closes the connection. */
        CUT_REQUEST,
        /** Forwards the request, and closes the connection in place of the response. */
        LOSE_RESPONSE,
        /** Forwards the beginning of the response, and closes the connection. */
        CUT_RESPONSE,
        /** Forwards the request, discards the response, and forwards the request again, like a retrying proxy. */
        REPEAT,
        /** Forwards the request, and a copy 100 ms after its response, when later requests may have overtaken it. */
        REPLAY
    }

    /**
     * A request whose body has not been read yet.
     *
     * @param head the request line and the headers
     */
    public record Request(String head, int bodyBytes) {}

    /** Work on a connection. An exception means that one side has closed it. */
    public interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final LoopbackServer listening = new LoopbackServer();
    private final Map<Fault, AtomicInteger> counts = new ConcurrentHashMap<>();
    private final Direction upload = new Direction();
    private final Direction download = new Direction();
    private volatile String serverAddress;
    private volatile Function<Request, Fault> faults = request -> Fault.NONE;
    private volatile long oneWayNanos;
    private volatile long bytesPerSecond;
    private boolean frozen;

    /** @param server the server's loopback address, ending in {@code :port} */
    public FaultProxy(String server) {
        this(server, true);
    }

    private FaultProxy(String server, boolean http) {
        serverAddress = server;
        listening.start((number, client) -> {
            try (Socket target = connect()) {
                if (http) {
                    new Connection(client, target).forwardRequests();
                } else {
                    forwardBytes(client, target);
                }
            }
        });
    }

    /** Returns a proxy that does not look at the bytes, for Raft ports, TLS and other protocols. */
    public static FaultProxy tcp(String server) {
        return new FaultProxy(server, false);
    }

    /** Returns {@code host:port}. */
    public String address() {
        return listening.address();
    }

    public int port() {
        return listening.socketAddress().getPort();
    }

    /** Sets the server for new connections. */
    public void forwardTo(String server) {
        serverAddress = server;
    }

    /** Adds this round-trip time to each exchange. */
    public FaultProxy delay(Duration roundTrip) {
        oneWayNanos = roundTrip.toNanos() / 2;
        return this;
    }

    /** Limits each direction to this rate, which all connections share; 0 removes the limit. */
    public FaultProxy bandwidth(long limitBytesPerSecond) {
        bytesPerSecond = limitBytesPerSecond;
        return this;
    }

    /** Sets the rule that selects each request's fault. It is called from several threads. */
    public FaultProxy faults(Function<Request, Fault> rule) {
        faults = rule;
        return this;
    }

    /** Applies the fault to every nth request, in place of any other rule. */
    public FaultProxy every(int nth, Fault fault) {
        var requests = new AtomicInteger();
        return faults(request -> requests.incrementAndGet() % nth == 0 ? fault : Fault.NONE);
    }

    /** Accepts connections but forwards nothing until {@link #thaw}, like a stopped process. */
    public synchronized void freeze() {
        frozen = true;
    }

    public synchronized void thaw() {
        frozen = false;
        notifyAll();
    }

    private synchronized void awaitThaw() throws InterruptedException {
        while (frozen) {
            wait();
        }
    }

    /** Closes all open connections. New ones are still accepted. */
    public void cut() {
        listening.cut();
    }

    /** Returns how many requests were selected for this fault. */
    public int count(Fault fault) {
        return counter(fault).get();
    }

    private AtomicInteger counter(Fault fault) {
        return counts.computeIfAbsent(fault, unused -> new AtomicInteger());
    }

    public static void startDaemon(Task task) {
        var thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException | InterruptedException ended) {
                        // expected: one side closed its connection
                    }
                },
                "proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private Socket connect() throws IOException {
        return LoopbackServer.connect(serverAddress);
    }

    private void forwardBytes(Socket client, Socket server) throws IOException, InterruptedException {
        if (bytesPerSecond > 0) {
            client.setReceiveBufferSize(BUFFER_BYTES); // otherwise the kernel buffers seconds of traffic
        }
        startDaemon(() -> {
            try (client) {
                download.carry(server, client);
            }
        });
        upload.carry(client, server);
    }

    /** Reads the head of a request or response. */
    public static Request readHead(InputStream in) throws IOException {
        var head = new ByteArrayOutputStream();
        for (int last = 0; last != BLANK_LINE; ) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.write(next);
            last = (last << 8) | next;
        }
        String text = head.toString(ISO_8859_1);
        Matcher length = LENGTH.matcher(text);
        return new Request(text, length.find() ? Integer.parseInt(length.group(1)) : 0);
    }

    /** @param bytes empty at the end of the stream */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Packet(long dueNanos, byte[] bytes) {}

    /** More precise than {@link Thread#sleep}, which rounds to milliseconds. */
    public static void parkUntil(long dueNanos) {
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    /** One direction of the link. */
    private final class Direction {
        private long busyUntil = System.nanoTime();

        /** Forwards a stream to its end. Packets are delayed concurrently, so the delay does not limit the rate. */
        void carry(Socket from, Socket to) throws IOException, InterruptedException {
            BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>();
            // Like a TCP window, this makes the sender wait for a narrow or frozen link.
            var window = new Semaphore(bytesPerSecond > 0 ? 2 * BUFFER_BYTES : WINDOW_BYTES);
            startDaemon(() -> {
                try {
                    InputStream in = from.getInputStream();
                    byte[] buffer = new byte[BUFFER_BYTES];
                    for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
                        window.acquire(read);
                        inFlight.add(new Packet(System.nanoTime() + oneWayNanos, Arrays.copyOf(buffer, read)));
                    }
                } finally {
                    inFlight.add(new Packet(System.nanoTime(), new byte[0]));
                }
            });
            try {
                for (Packet next = inFlight.take(); next.bytes().length > 0; next = inFlight.take()) {
                    parkUntil(next.dueNanos());
                    write(to.getOutputStream(), next.bytes(), next.bytes().length);
                    window.release(next.bytes().length);
                }
                awaitThaw();
            } finally {
                window.release(BUFFER_BYTES); // lets the reader go on to notice that its socket is closed
            }
        }

        void write(OutputStream out, byte[] bytes, int length) throws IOException, InterruptedException {
            for (int from = 0; from < length; ) {
                long rate = bytesPerSecond;
                int slice = (int) Math.min(length - from, rate == 0 ? length : Math.max(1, rate / 100));
                if (rate > 0) {
                    parkUntil(reserve(TimeUnit.SECONDS.toNanos(slice) / rate));
                }
                awaitThaw();
                out.write(bytes, from, slice);
                from += slice;
            }
        }

        /** Returns the time at which the link has carried what is ahead of this slice. */
        private synchronized long reserve(long nanos) {
            long now = System.nanoTime();
            long wait = Math.max(0, busyUntil - now);
            busyUntil = now + wait + nanos;
            return now + wait;
        }
    }

    /** A request that awaits the first bytes of its response. */
    private record Pending(Fault fault, ByteArrayOutputStream copy) {}

    private final class Connection {
        private final Socket client;
        private final Socket server;
        private final AtomicReference<Pending> pending = new AtomicReference<>();

        Connection(Socket client, Socket server) {
            this.client = client;
            this.server = server;
        }

        void forwardRequests() throws IOException, InterruptedException {
            startDaemon(() -> {
                try (client;
                        server) {
                    forwardResponses();
                }
            });
            var in = new BufferedInputStream(client.getInputStream());
            while (true) {
                Request request = readHead(in);
                Fault fault = faults.apply(request);
                counter(fault).incrementAndGet();
                TimeUnit.NANOSECONDS.sleep(oneWayNanos);
                var copy = new ByteArrayOutputStream();
                pending.set(new Pending(fault, copy));
                int length = request.head().length() + request.bodyBytes();
                switch (fault) {
                    case CUT_REQUEST -> {
                        copy(request, in, server.getOutputStream(), length / 2);
                        return;
                    }
                    case REPEAT, REPLAY -> {
                        copy(request, in, copy, length);
                        if (fault == Fault.REPEAT) {
                            sendAndDiscardResponse(copy);
                        }
                        copy.writeTo(server.getOutputStream());
                    }
                    default -> copy(request, in, server.getOutputStream(), length);
                }
            }
        }

        /** Carries the first bytes of the request over the link. */
        private void copy(Request request, InputStream body, OutputStream to, int length)
                throws IOException, InterruptedException {
            byte[] head = request.head().getBytes(ISO_8859_1);
            upload.write(to, head, Math.min(length, head.length));
            byte[] buffer = new byte[Math.min(BUFFER_BYTES, request.bodyBytes())];
            for (int left = length - head.length; left > 0; ) {
                int read = body.read(buffer, 0, Math.min(left, buffer.length));
                if (read < 0) {
                    throw new EOFException();
                }
                upload.write(to, buffer, read);
                left -= read;
            }
        }

        private void sendAndDiscardResponse(ByteArrayOutputStream request) throws IOException {
            try (Socket other = connect()) {
                other.setSoTimeout(REPEAT_TIMEOUT_MILLIS);
                request.writeTo(other.getOutputStream());
                readHead(new BufferedInputStream(other.getInputStream()));
            }
        }

        private void forwardResponses() throws IOException, InterruptedException {
            InputStream in = server.getInputStream();
            OutputStream out = client.getOutputStream();
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                Pending request = pending.getAndSet(null);
                if (request != null) {
                    TimeUnit.NANOSECONDS.sleep(oneWayNanos);
                    switch (request.fault()) {
                        case LOSE_RESPONSE -> {
                            return;
                        }
                        case CUT_RESPONSE -> {
                            download.write(out, buffer, read - 1);
                            return;
                        }
                        case REPLAY ->
                            startDaemon(() -> {
                                Thread.sleep(100);
                                sendAndDiscardResponse(request.copy());
                            });
                        default -> {}
                    }
                }
                download.write(out, buffer, read);
            }
            awaitThaw();
        }
    }

    @Override
    public void close() {
        listening.close();
        thaw();
    }
}
