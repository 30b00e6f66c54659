package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.undertow.connector.PooledByteBuffer;
import io.undertow.io.IoCallback;
import io.undertow.io.Sender;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpContinue;
import io.undertow.server.protocol.http.HttpServerConnection;
import io.undertow.util.Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.xnio.ChannelListener;
import org.xnio.channels.StreamSourceChannel;
import org.xnio.conduits.StreamSourceConduit;

/**
 * Reads one request body, chunked or not, without blocking. Memory grows with the bytes received, not with the declared
 * length. Confined to the connection's I/O thread.
 *
 * <p>Undertow's own receiver is not used, because it allocates the declared length before it checks the limit.
 */
final class RequestBody implements ChannelListener<StreamSourceChannel> {
    private static final byte[] NOTHING = {};
    // After this many reads, yield to the other connections of the thread.
    private static final int MAX_CONSECUTIVE_READS = 2;
    private static final long BYTES_PER_SECOND = 512 << 20;
    private static final long BURST_BYTES = 16 << 20;
    private static final int PAUSE_MILLIS = 10;

    /** The JDK keeps a direct buffer of this size for each I/O thread. */
    private static final int MAX_READ_BYTES = 128 << 10;

    /** The declared length is allocated once this fraction of it has arrived, which saves most of the copying. */
    private static final int TRUSTED_FRACTION = 8;

    /** Receives the result of reading. Apart from {@link #onProgress}, exactly one method is called, once. */
    public interface Listener {
        /** Called when this many more bytes have arrived, and the body is still incomplete. */
        void onProgress(int bytes);

        void onBody(byte[] body);

        void onRejected(Response response);

        /** Called if the client has disconnected. */
        void onDisconnect();
    }

    private final HttpServerExchange exchange;
    private final int limit;
    private final ClientConnection account;
    private final BodyMemory memory;
    private final BandwidthLimiter limiter;
    private final Listener outcome;
    private byte[] bytes = NOTHING;
    private int size;
    private int capacity;

    /**
     * The declared length, or else the limit. Caps growth so that the final array fits exactly and needs no further
     * copy.
     */
    private int maxCapacity;

    private boolean hasDeclaredLength;

    /** Null until reading first has to wait. */
    private @Nullable StreamSourceChannel channel;

    private boolean done;
    private boolean complete;

    RequestBody(
            HttpServerExchange exchange,
            int limit,
            ClientConnection account,
            BodyMemory memory,
            BandwidthLimiter limiter,
            Listener outcome) {
        this.exchange = exchange;
        this.limit = limit;
        this.maxCapacity = limit;
        this.account = account;
        this.memory = memory;
        this.limiter = limiter;
        this.outcome = outcome;
    }

    /**
     * Creates the bandwidth limiter that all large bodies of one server share, so that they cannot saturate both I/O
     * threads.
     */
    static BandwidthLimiter newLimiter() {
        return new BandwidthLimiter(BYTES_PER_SECOND, BURST_BYTES);
    }

    void start() {
        account.beginBody(this);
        String declaredLength = exchange.getRequestHeaders().getFirst(Headers.CONTENT_LENGTH);
        if (declaredLength != null && (declaredLength.length() > 18 || Long.parseLong(declaredLength) > limit)) {
            tooLarge();
            return;
        }
        hasDeclaredLength = declaredLength != null;
        maxCapacity = declaredLength == null ? limit : Integer.parseInt(declaredLength);
        if (HttpContinue.requiresContinueResponse(exchange)) {
            HttpContinue.sendContinueResponse(exchange, new IoCallback() {
                @Override
                public void onComplete(HttpServerExchange exchange, Sender sender) {
                    exchange.getIoThread().execute(RequestBody.this::read);
                }

                @Override
                public void onException(HttpServerExchange exchange, Sender sender, IOException exception) {
                    end(outcome::onDisconnect);
                }
            });
        } else {
            read();
        }
    }

    /** Whether the body is charged to the {@link BodyMemory}. */
    boolean isLarge() {
        return capacity > BodyMemory.SMALL;
    }

    /** Frees a body that is still arriving. The request may linger for a long time after its response. */
    void discardIfIncomplete() {
        if (!complete) {
            done = true;
            bytes = NOTHING;
            release();
        }
    }

    void stop() {
        done = true;
        discardIfIncomplete();
        if (channel != null) {
            channel.suspendReads();
        }
    }

    private void read() {
        if (done) {
            return;
        }
        handleEvent(Objects.requireNonNull(exchange.getRequestChannel(), "the request channel is already in use"));
    }

    @Override
    public void handleEvent(StreamSourceChannel source) {
        if (done) {
            return;
        }
        try (PooledByteBuffer pooled =
                exchange.getConnection().getByteBufferPool().allocate()) {
            ByteBuffer buffer = pooled.getBuffer();
            int before = size;
            for (int reads = 0; reads < MAX_CONSECUTIVE_READS; reads++) {
                // The pooled buffer is small, so a large body would need many system calls.
                int free = Math.min(bytes.length - size, MAX_READ_BYTES);
                boolean inPlace = free > buffer.capacity();
                int read = source.read(inPlace ? ByteBuffer.wrap(bytes, size, free) : buffer.clear());
                if (read < 0) {
                    byte[] body = size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
                    bytes = NOTHING;
                    complete = true;
                    keepReadsResumed();
                    end(() -> outcome.onBody(body));
                    return;
                }
                if (read == 0) {
                    break;
                }
                if (inPlace) {
                    size += read;
                } else if (!append(buffer.flip())) {
                    return;
                }
            }
            outcome.onProgress(size - before);
            channel = source;
            source.getReadSetter().set(this);
            if (size > BodyMemory.SMALL && !limiter.allows(size - before)) {
                source.suspendReads();
                exchange.getIoThread().executeAfter(() -> handleEvent(source), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                source.resumeReads();
            }
        } catch (IOException e) {
            if (exchange.getConnection().isOpen()) {
                // Not 400, which would tell a retrying client that the content is invalid and that no attempt was
                // applied.
                end(() -> outcome.onRejected(
                        Problem.CLIENT_DISCONNECTED.response("the body ended early: " + e.getMessage())));
            } else {
                end(outcome::onDisconnect);
            }
        }
    }

    /**
     * Undertow suspends reads for each request with a body and resumes them after the response, which costs two system
     * calls. Resuming before the selector sees the change avoids both. Few clients pipeline, and only then are reads
     * suspended.
     */
    private void keepReadsResumed() {
        var connection = (HttpServerConnection) exchange.getConnection();
        if (channel == null && connection.getExtraBytes() == null && !HttpsPort.isSecure(exchange)) {
            StreamSourceConduit conduit = connection.getOriginalSourceConduit();
            connection.getChannel().getSourceChannel().setReadListener(incoming -> conduit.suspendReads());
            conduit.resumeReads();
        }
    }

    private boolean append(ByteBuffer buffer) {
        int incoming = buffer.remaining();
        if (incoming > limit - size) {
            tooLarge();
            return false;
        }
        if (size + incoming > bytes.length) {
            int newCapacity = hasDeclaredLength && size + incoming >= maxCapacity / TRUSTED_FRACTION
                    ? maxCapacity
                    : Math.min(maxCapacity, Math.max(size + incoming, 2 * bytes.length));
            Response refusal = reserve(newCapacity, hasDeclaredLength ? maxCapacity : size + incoming);
            if (refusal != null) {
                end(() -> outcome.onRejected(refusal));
                return false;
            }
            capacity = newCapacity;
            bytes = Arrays.copyOf(bytes, capacity);
        }
        buffer.get(bytes, size, incoming);
        size += incoming;
        return true;
    }

    /** Reserves memory for a body of at least this length to grow. Returns the response if there is none. */
    private @Nullable Response reserve(int newCapacity, int minLength) {
        LargeBatches batches = HeapBudget.ofThisProcess().largeBatches();
        if (batches.isTooLarge(minLength)) {
            return Problem.TOO_LARGE.response(batches.tooLarge());
        } else if (!batches.admits(newCapacity)) {
            return Problem.OVERLOADED.response(batches.refusal());
        }
        int smallGrowth = smallBytes(newCapacity) - smallBytes(capacity);
        if (smallGrowth > 0 && !account.hasRoomFor(smallGrowth)) {
            return Problem.OVERLOADED.response(
                    "the requests in flight have used up their share of this node's heap: retry, or use another node");
        } else if (!memory.reserve(capacity, newCapacity)) {
            return Problem.OVERLOADED.response(
                    "too many large bodies are in flight on this node: retry, or use another node");
        }
        account.addToRequest(smallGrowth);
        return null;
    }

    /** A small body is charged to its connection, and a large one to the {@link BodyMemory}. */
    private static int smallBytes(int capacity) {
        return capacity <= BodyMemory.SMALL ? capacity : 0;
    }

    /** Releases the memory reserved for the body. */
    void release() {
        memory.reserve(capacity, 0);
        account.addToRequest(-smallBytes(capacity));
        capacity = 0;
    }

    private void tooLarge() {
        end(() -> outcome.onRejected(
                Problem.TOO_LARGE.response("the body is over the limit of " + limit + " bytes; nothing was stored")));
    }

    private void end(Runnable callback) {
        if (!done) {
            stop();
            callback.run();
        }
    }
}
