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
 * Reads one body without blocking, chunked or not. Its memory grows with the bytes that arrived, not with the announced
 * length. Belongs to the connection's I/O thread.
 *
 * <p>Undertow's own receiver is not used, because it allocates the announced length before it checks the limit.
 */
final class RequestBody implements ChannelListener<StreamSourceChannel> {
    private static final byte[] NOTHING = {};
    // Then other connections of the same thread have their turn.
    private static final int READS_IN_A_ROW = 2;
    private static final long BYTES_PER_SECOND = 128 << 20;
    private static final long BURST_BYTES = 16 << 20;
    private static final int PAUSE_MILLIS = 50;

    /** The end of reading. Exactly one method is called, once. */
    public interface Outcome {
        void arrived(byte[] body);

        void refused(Response answer);

        /** The client is gone. */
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

    /** Its length, if the client announced it. Then the array fits in the end, and is not copied once more. */
    private int most;

    /** Null while the body came without a wait. */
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

    /** The pace of all large bodies of one server together, so that they do not occupy both I/O threads. */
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
        handleEvent(Objects.requireNonNull(exchange.getRequestChannel(), "nobody else reads the body"));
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
                // Not 400: that would tell whoever repeats a request that its content is wrong, and no try was applied.
                end(() -> outcome.refused(Problem.HUNG_UP.answer("the body ended early: " + e.getMessage())));
            } else {
                end(outcome::broken);
            }
        }
    }

    /**
     * Undertow suspends reads for each request with a body, and resumes them after the answer: two system calls. Resumed before
     * the selector has heard of it, there are none. Few clients send more before their answer: only then are reads suspended.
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
                        "too many large bodies are under way on this node: try again, or at another node")));
                return false;
            }
            room = larger;
            bytes = Arrays.copyOf(bytes, room);
        }
        buffer.get(bytes, size, more);
        size += more;
        return true;
    }

    /** The body is no longer in memory. */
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
