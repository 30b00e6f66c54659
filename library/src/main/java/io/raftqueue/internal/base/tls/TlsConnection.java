package io.raftqueue.internal.base.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS connection between two members. Unlike an SSLSocket, it writes many records in one system call, loses nothing
 * when a read times out, bounds the whole handshake, and never blocks on close. One thread may read while others write.
 * After the handshake, the socket's channel may be made non-blocking: a read that would block then times out
 * immediately.
 *
 * <p>The JDK does not verify the certificate of a resumed session, so a node checks it again after each handshake, and checks
 * all open connections when certificates change or expire. A connecting node waits for the first response, because in TLS 1.3
 * it learns of a rejection only then.
 */
public final class TlsConnection implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsConnection.class);
    private static final int WRITE_BUFFER_BYTES = 256 << 10;
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    /**
     * Limits concurrent handshake computations, because unauthenticated peers can start handshakes at any rate and
     * would starve members of CPU. Never held while waiting for the network.
     */
    private static final Semaphore HANDSHAKE_PERMITS =
            new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

    private final Socket socket;
    private final SSLEngine engine;
    private final InputStream in;
    private final OutputStream out;
    private final ReentrantLock writing = new ReentrantLock();

    /** Encrypted bytes that have not been written yet. */
    @GuardedBy("writing")
    private final ByteBuffer sent;
    /** Received bytes that are not decrypted yet. Kept in read mode, like {@link #decrypted}. */
    private final ByteBuffer received;

    private final ByteBuffer decrypted;
    private final int record;
    private List<MemberName> members = List.of();

    /**
     * @param in the socket's input, which may have been peeked at
     */
    TlsConnection(SSLEngine engine, Socket socket, InputStream in) throws IOException {
        this.engine = engine;
        this.socket = socket;
        this.in = in;
        this.out = socket.getOutputStream();
        this.record = engine.getSession().getPacketBufferSize();
        // Only the connecting side sends much. Accepted connections are many, and may be unauthenticated.
        this.sent = ByteBuffer.allocate(engine.getUseClientMode() ? WRITE_BUFFER_BYTES + record : 2 * record)
                .flip();
        this.received = ByteBuffer.allocate((engine.getUseClientMode() ? 2 : 4) * record)
                .flip();
        this.decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize())
                .flip();
    }

    /** Performs the handshake, within {@code millis} in total. */
    void handshake(int millis) throws IOException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        try {
            engine.beginHandshake();
            while (true) {
                switch (engine.getHandshakeStatus()) {
                    case NEED_TASK -> runDelegatedTasks();
                    case NEED_WRAP -> write(EMPTY);
                    case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
                        if (unwrap(decrypted.clear()).getStatus() == Status.BUFFER_UNDERFLOW) {
                            long left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
                            if (left <= 0) {
                                throw new SocketTimeoutException();
                            }
                            socket.setSoTimeout((int) left);
                            fill();
                        }
                        decrypted.flip();
                    }
                    default -> {
                        return;
                    }
                }
            }
        } catch (SSLException e) {
            sendAlert();
            throw e;
        } catch (SocketTimeoutException e) {
            throw new SocketTimeoutException("no TLS handshake within " + millis + " ms");
        }
    }

    private void runDelegatedTasks() {
        Runnable task = engine.getDelegatedTask();
        while (task != null) {
            HANDSHAKE_PERMITS.acquireUninterruptibly();
            try {
                task.run();
            } finally {
                HANDSHAKE_PERMITS.release();
            }
            task = engine.getDelegatedTask();
        }
    }

    /** Sends the alert that the engine has ready after an error. */
    private void sendAlert() {
        try {
            while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                write(EMPTY);
            }
        } catch (IOException gone) {
            // the peer has gone, and gets no alert
        }
    }

    private SSLEngineResult unwrap(ByteBuffer to) throws IOException {
        SSLEngineResult result = engine.unwrap(received, to);
        if (result.getStatus() == Status.CLOSED) {
            throw new EOFException("the peer closed the connection");
        }
        return result;
    }

    private void fill() throws IOException {
        received.compact();
        try {
            SocketChannel channel = nonBlocking();
            int count = channel == null
                    ? in.read(received.array(), received.position(), received.remaining())
                    : channel.read(received.slice());
            if (count < 0) {
                throw new EOFException("the peer closed the connection");
            } else if (count == 0 && channel != null) {
                throw new SocketTimeoutException("no data available");
            }
            received.position(received.position() + count);
        } finally {
            received.flip();
        }
    }

    private @Nullable SocketChannel nonBlocking() {
        SocketChannel channel = socket.getChannel();
        return channel == null || channel.isBlocking() ? null : channel;
    }

    X509Certificate[] chain() throws SSLPeerUnverifiedException {
        return Stream.of(engine.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toArray(X509Certificate[]::new);
    }

    /** Whether the peer is the TLS client. */
    boolean isPeerClient() {
        return !engine.getUseClientMode();
    }

    void setPeerNames(List<MemberName> names) {
        members = names;
    }

    /** Whether a certificate of the peer has expired since it was verified. */
    boolean isExpired() throws SSLPeerUnverifiedException {
        Instant now = Instant.now();
        return Stream.of(chain()).anyMatch(one -> one.getNotAfter().toInstant().isBefore(now));
    }

    /** Whether the peer's certificate belongs to this member. */
    public boolean identifies(String id) {
        return members.stream().anyMatch(name -> name.matches(id));
    }

    boolean identifies(Predicate<String> ids) {
        return members.stream().anyMatch(name -> ids.test(name.id()));
    }

    /** Returns the names in the peer's certificate, for display. */
    public String peerNames() {
        return MemberTrust.text(members);
    }

    /** Returns the negotiated ALPN protocol; empty if there is none. */
    public String protocol() {
        String negotiated = engine.getApplicationProtocol();
        return negotiated == null ? "" : negotiated;
    }

    public boolean isOpen() {
        return !socket.isClosed();
    }

    /**
     * Writes the bytes. Blocks while the peer is not reading; {@link #close} unblocks it.
     *
     * @return false if the channel is non-blocking and the write was partial: call it again, even if no bytes remain
     */
    public boolean write(ByteBuffer bytes) throws IOException {
        writing.lock();
        try {
            do {
                if (!flush()) {
                    return false;
                }
                wrap(bytes);
            } while (bytes.hasRemaining());
            return flush();
        } finally {
            writing.unlock();
        }
    }

    @GuardedBy("writing")
    private void wrap(ByteBuffer bytes) throws IOException {
        sent.clear();
        try {
            do {
                if (engine.wrap(bytes, sent).getStatus() == Status.CLOSED && bytes.hasRemaining()) {
                    throw new EOFException("the connection is closed");
                }
            } while (bytes.hasRemaining() && sent.remaining() >= record);
        } finally {
            sent.flip();
        }
    }

    @GuardedBy("writing")
    private boolean flush() throws IOException {
        if (sent.hasRemaining()) {
            SocketChannel channel = nonBlocking();
            if (channel == null) {
                int length = sent.limit();
                out.write(sent.position(length).array(), 0, length);
            } else {
                channel.write(sent);
            }
        }
        return !sent.hasRemaining();
    }

    /** Returns the decrypted input. A SocketTimeoutException loses nothing. */
    public InputStream input() {
        return new Input();
    }

    /** Returns the output stream. Each write is sent immediately. */
    public OutputStream output() {
        return new Output();
    }

    /** Closes the socket without waiting for writing threads or for the peer. */
    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("closing {}: {}", socket, e.toString());
        }
    }

    private final class Input extends InputStream {
        private final byte[] one = new byte[1];

        @Override
        public int read() throws IOException {
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] to, int from, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            int count = 0;
            while (count == 0) {
                if (decrypted.hasRemaining()) {
                    count = Math.min(length, decrypted.remaining());
                    decrypted.get(to, from, count);
                } else {
                    try {
                        count = decrypt(ByteBuffer.wrap(to, from, length));
                    } catch (EOFException end) {
                        return -1;
                    }
                }
            }
            return count;
        }

        /** Decrypts the buffered records, directly into the caller's array while whole records fit. */
        private int decrypt(ByteBuffer to) throws IOException {
            int from = to.position();
            boolean fits = to.remaining() >= decrypted.capacity();
            SSLEngineResult result = unwrap(fits ? to : decrypted.clear());
            if (!fits) {
                decrypted.flip();
            }
            while (fits && result.bytesProduced() > 0 && to.remaining() >= decrypted.capacity()) {
                result = engine.unwrap(received, to); // at the end of the stream, the next read detects that again
            }
            if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                runDelegatedTasks();
            }
            if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                write(EMPTY); // a key update needs a response
            }
            if (result.getStatus() == Status.BUFFER_UNDERFLOW && to.position() == from) {
                fill();
            }
            return to.position() - from;
        }
    }

    private final class Output extends OutputStream {
        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            TlsConnection.this.write(ByteBuffer.wrap(bytes, from, length));
        }
    }
}
