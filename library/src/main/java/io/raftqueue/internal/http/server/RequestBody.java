package io.raftqueue.internal.http.server;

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
    private static final int READS_IN_A_ROW = 2;
    private static final long BYTES_PER_SECOND = 128 << 20;
    private static final long BURST_BYTES = 16 << 20;
    private static final int PAUSE_MILLIS = 50;

    /** Receives the result of reading. Exactly one method is called, once. */
    public interface Outcome {
        void arrived(byte[] body);

        void refused(Response answer);

        /** Called if the client has disconnected. */
        void broken();
    }

    private final HttpServerExchange exchange;
    private final int limit;
    private final BodyMemory memory;
    private final BandwidthLimiter pace;
    private final Outcome outcome;
    private byte[] bytes = NOTHING;
    private int size;
    private int room;

    /**
     * The declared length, or else the limit. Caps growth so that the final array fits exactly and needs no further
     * copy.
     */
    private int most;

    /** Null until reading first has to wait. */
    private @Nullable StreamSourceChannel listenedTo;

    private boolean done;

    RequestBody(HttpServerExchange exchange, int limit, BodyMemory memory, BandwidthLimiter pace, Outcome outcome) {
        this.exchange = exchange;
        this.limit = limit;
        this.most = limit;
        this.memory = memory;
        this.pace = pace;
        this.outcome = outcome;
    }

    /**
     * Creates the bandwidth limiter that all large bodies of one server share, so that they cannot saturate both I/O
     * threads.
     */
    static BandwidthLimiter pace() {
        return new BandwidthLimiter(BYTES_PER_SECOND, BURST_BYTES);
    }

    void start() {
        String announced = exchange.getRequestHeaders().getFirst(Headers.CONTENT_LENGTH);
        if (announced != null && (announced.length() > 18 || Long.parseLong(announced) > limit)) {
            tooLarge();
            return;
        }
        most = announced == null ? limit : Integer.parseInt(announced);
        if (HttpContinue.requiresContinueResponse(exchange)) {
            HttpContinue.sendContinueResponse(exchange, new IoCallback() {
                @Override
                public void onComplete(HttpServerExchange exchange, Sender sender) {
                    exchange.getIoThread().execute(RequestBody.this::read);
                }

                @Override
                public void onException(HttpServerExchange exchange, Sender sender, IOException exception) {
                    end(outcome::broken);
                }
            });
        } else {
            read();
        }
    }

    void stop() {
        done = true;
        if (listenedTo != null) {
            listenedTo.suspendReads();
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
            for (int reads = 0; reads < READS_IN_A_ROW; reads++) {
                buffer.clear();
                int read = source.read(buffer);
                if (read < 0) {
                    byte[] whole = size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
                    bytes = NOTHING;
                    keepReadsResumed();
                    end(() -> outcome.arrived(whole));
                    return;
                }
                if (read == 0) {
                    break;
                }
                if (!append(buffer.flip())) {
                    return;
                }
            }
            listenedTo = source;
            source.getReadSetter().set(this);
            if (size > BodyMemory.SMALL && !pace.allows(size - before)) {
                source.suspendReads();
                exchange.getIoThread().executeAfter(() -> handleEvent(source), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                source.resumeReads();
            }
        } catch (IOException e) {
            if (exchange.getConnection().isOpen()) {
                // Not 400, which would tell a retrying client that the content is invalid and that no attempt was
                // applied.
                end(() -> outcome.refused(Problem.HUNG_UP.answer("the body ended early: " + e.getMessage())));
            } else {
                end(outcome::broken);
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
        if (listenedTo == null && connection.getExtraBytes() == null && !HttpsPort.isSecure(exchange)) {
            StreamSourceConduit conduit = connection.getOriginalSourceConduit();
            connection.getChannel().getSourceChannel().setReadListener(more -> conduit.suspendReads());
            conduit.resumeReads();
        }
    }

    private boolean append(ByteBuffer buffer) {
        int more = buffer.remaining();
        if (more > limit - size) {
            tooLarge();
            return false;
        }
        if (size + more > bytes.length) {
            int larger = Math.min(most, Math.max(size + more, 2 * bytes.length));
            if (!memory.reserve(room, larger)) {
                end(() -> outcome.refused(Problem.OVERLOADED.answer(
                        "too many large bodies are in flight on this node: retry, or use another node")));
                return false;
            }
            room = larger;
            bytes = Arrays.copyOf(bytes, room);
        }
        buffer.get(bytes, size, more);
        size += more;
        return true;
    }

    /** Releases the memory reserved for the body. */
    void release() {
        memory.reserve(room, 0);
        room = 0;
    }

    private void tooLarge() {
        end(() -> outcome.refused(
                Problem.TOO_LARGE.answer("the body is over the limit of " + limit + " bytes; nothing was stored")));
    }

    private void end(Runnable how) {
        if (!done) {
            stop();
            how.run();
        }
    }
}
