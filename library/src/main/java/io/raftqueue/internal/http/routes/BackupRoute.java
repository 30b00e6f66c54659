package io.raftqueue.internal.http.routes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Serves {@code GET /backup}. The node writes the backup on a dedicated thread, as fast as the client reads it. */
final class BackupRoute {
    /** The timeout for the first chunk, before which the node writes a snapshot. */
    private static final Duration FIRST_CHUNK_TIMEOUT = Duration.ofMinutes(5);

    private static final DateTimeFormatter FILE_NAME = DateTimeFormatter.ofPattern(
                    "'raftqueue-'yyyyMMdd'T'HHmmss'Z.backup'")
            .withZone(ZoneOffset.UTC);

    private final InternalNode node;
    private final AtomicBoolean busy = new AtomicBoolean();

    BackupRoute(InternalNode node) {
        this.node = node;
    }

    CompletableFuture<Response> begin(Call call) {
        call.setTimeout(FIRST_CHUNK_TIMEOUT);
        if (busy.getAndSet(true)) {
            throw Problem.OVERLOADED.reject(
                    "another backup of this node is in progress: retry when it has finished, or use " + "another node");
        }
        var stream = new Stream();
        call.onDisconnect(true, stream::close);
        CompletableFuture<byte[]> first = stream.next();
        call.onRevoke(rejection -> {
            stream.close();
            first.completeExceptionally(rejection);
        });
        var thread = DaemonThreads.create("raftqueue-backup", () -> write(stream));
        try {
            thread.start();
        } catch (OutOfMemoryError e) { // thread creation may succeed on a later attempt
            busy.set(false);
            throw e;
        }
        return first.thenApply(chunk -> Response.of(200, "application/octet-stream", chunk)
                .with("Cache-Control", "no-store")
                .with("Content-Disposition", "attachment; filename=\"" + FILE_NAME.format(Instant.now()) + "\"")
                .followedBy(stream)
                .onUndelivered(stream::close));
    }

    private void write(Stream stream) {
        Throwable failure = null;
        try {
            node.backup(stream);
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            failure = e;
        } finally {
            busy.set(false);
        }
        stream.end(failure);
    }

    /**
     * Hands chunks from the backup thread to the I/O thread, which requests each one after it has sent the previous
     * one.
     */
    private static final class Stream extends OutputStream implements Response.ChunkSource {
        private static final byte[] NOTHING = {};

        @GuardedBy("this")
        private @Nullable CompletableFuture<byte[]> demand;

        @GuardedBy("this")
        private boolean closed;

        @Override
        public synchronized CompletableFuture<byte[]> next() {
            var next = new CompletableFuture<byte[]>();
            demand = next;
            notifyAll();
            return next;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b});
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            if (length > 0) {
                awaitDemand().complete(Arrays.copyOfRange(bytes, from, from + length));
            }
        }

        private synchronized CompletableFuture<byte[]> awaitDemand() throws IOException {
            try {
                while (demand == null && !closed) {
                    wait();
                }
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            CompletableFuture<byte[]> requested = demand;
            if (closed || requested == null) {
                throw new IOException("the client has disconnected");
            }
            demand = null;
            return requested;
        }

        void end(@Nullable Throwable failure) {
            try {
                if (failure == null) {
                    awaitDemand().complete(NOTHING);
                } else {
                    awaitDemand().completeExceptionally(failure);
                }
            } catch (IOException disconnected) {
                // The client has disconnected, so there is no one to notify.
            }
        }

        /** Called when the client has disconnected. */
        @Override
        public synchronized void close() {
            closed = true;
            notifyAll();
        }
    }
}
