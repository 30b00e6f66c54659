package io.raftqueue.internal.http.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.HeaderValues;
import org.jspecify.annotations.Nullable;

/**
 * What one connection holds of the {@link ConnectionMemory}, and since when the server has been waiting for its client. The
 * capacity test compares the sizes below with the real heap. Thread-safe.
 */
final class ClientConnection {
    private static final int PLAIN_BYTES = 2_300;
    private static final int TLS_BYTES = 7_700;

    /** A handshake also holds two direct buffers, and the JVM limits direct memory to the size of the heap. */
    private static final int HANDSHAKE_BYTES = 16_000;

    private static final int REQUEST_BYTES = 1_800;

    /** The objects of one header or parameter, without its text. */
    private static final int FIELD_BYTES = 130;

    /** A header has at least a name, a colon and a line end. */
    private static final int MIN_FIELD_LENGTH = 4;

    /** The target of a request is held whole, in its raw parts, and in its decoded parts. */
    private static final int TARGET_COPIES = 3;

    /** The parser's buffer grows by doubling, and keeps its size for as long as the connection is open. */
    private static final int PARSER_FACTOR = 2;

    private final ConnectionMemory memory;

    @GuardedBy("this")
    private long fixedBytes = PLAIN_BYTES;

    /** The length of the longest line that the parser has read. */
    @GuardedBy("this")
    private long longestLine;

    /** The bytes of the current request, or of the handshake or incomplete head before it. */
    @GuardedBy("this")
    private long requestBytes;

    @GuardedBy("this")
    private long charged;

    @GuardedBy("this")
    private boolean inRequest;

    /** The bytes of the next request's head that have arrived. */
    @GuardedBy("this")
    private long headLength;

    /** Whether the client is waiting for this node. */
    @GuardedBy("this")
    private boolean busy;

    @GuardedBy("this")
    private long idleSince = System.nanoTime();

    @GuardedBy("this")
    private boolean evicted;

    @GuardedBy("this")
    private boolean released;

    /** The body of the current request. Only the connection's I/O thread calls its methods. */
    private volatile @Nullable RequestBody body;

    ClientConnection(ConnectionMemory memory) {
        this.memory = memory;
        charge();
    }

    synchronized long bytes() {
        return charged;
    }

    synchronized void onHandshake() {
        fixedBytes += TLS_BYTES;
        requestBytes = HANDSHAKE_BYTES;
        charge();
    }

    synchronized void onRead(int bytes) {
        headLength += inRequest ? 0 : bytes;
    }

    /** Charges the most that an incomplete head can hold, whatever its lines are. Returns false if there is no such head. */
    synchronized boolean chargeIncompleteHead() {
        if (headLength == 0) {
            return false;
        }
        long fields = Math.min(UndertowServer.MAX_HEADERS, headLength / MIN_FIELD_LENGTH);
        requestBytes = REQUEST_BYTES + FIELD_BYTES * fields + (PARSER_FACTOR + TARGET_COPIES) * headLength;
        charge();
        return true;
    }

    /** Charges a request whose head is complete. */
    synchronized void beginRequest(HttpServerExchange exchange) {
        long target = (long) exchange.getRequestURI().length()
                + exchange.getQueryString().length();
        longestLine = Math.max(longestLine, target);
        requestBytes = REQUEST_BYTES
                + TARGET_COPIES * target
                + (long) TARGET_COPIES
                        * FIELD_BYTES
                        * exchange.getQueryParameters().size();
        for (HeaderValues header : exchange.getRequestHeaders()) {
            for (int i = 0; i < header.size(); i++) {
                int line = header.getHeaderName().length() + header.get(i).length();
                longestLine = Math.max(longestLine, line);
                requestBytes += FIELD_BYTES + line;
            }
        }
        inRequest = true;
        headLength = 0;
        charge();
    }

    void beginBody(RequestBody arriving) {
        body = arriving;
    }

    /** Whether the server has room for a request to grow by this many bytes. An evicted connection gets none. */
    synchronized boolean hasRoomFor(long bytes) {
        return !evicted && !released && memory.usedByOthers() + bytes <= memory.limitOfOthers();
    }

    /** Charges bytes until the current request ends. A negative number releases them earlier. */
    synchronized void addToRequest(long bytes) {
        if (inRequest) {
            requestBytes += bytes;
            charge();
        }
    }

    /** @param pipelinedBytes what has already been read of the next request */
    synchronized void endRequest(int pipelinedBytes) {
        inRequest = false;
        body = null;
        requestBytes = 0;
        headLength = pipelinedBytes;
        charge();
    }

    synchronized void markBusy() {
        busy = true;
    }

    /** From now on the server waits for the client: to send a request or the rest of one, or to read the response. */
    synchronized void markIdle() {
        busy = false;
        idleSince = System.nanoTime();
    }

    /** Returns how long the server has been waiting for the client, or -1 if the client is waiting for the server. */
    synchronized long idleNanos(long now) {
        return busy || evicted || released ? -1 : Math.max(0, now - idleSince);
    }

    /**
     * Returns false if the client is waiting for the server. The bytes stay charged until the connection is closed, because
     * its I/O thread may read hundreds of other requests first.
     */
    synchronized boolean evictIfIdle() {
        if (!busy && !evicted) {
            evicted = true;
            memory.assignToEvicted(charged);
        }
        return !busy;
    }

    /** Frees an incomplete body, since a closed connection stays reachable for a while. Must be called on the I/O thread. */
    void onEvictedAndClosed() {
        RequestBody arriving = body;
        if (arriving != null) {
            arriving.discardIfIncomplete();
        }
        release();
    }

    /** Releases all bytes. Later charges are ignored. */
    synchronized void release() {
        released = true;
        charge();
    }

    private synchronized void charge() {
        long bytes = released ? 0 : fixedBytes + PARSER_FACTOR * longestLine + requestBytes;
        memory.add(bytes - charged);
        if (evicted) {
            memory.assignToEvicted(bytes - charged);
        }
        charged = bytes;
    }
}
