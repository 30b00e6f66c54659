package io.raftqueue.internal.http.routes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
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
    private static final Duration FIRST = Duration.ofMinutes(5);

    private static final DateTimeFormatter NAME = DateTimeFormatter.ofPattern("'raftqueue-'yyyyMMdd'T'HHmmss'Z.backup'")
            .withZone(ZoneOffset.UTC);

    private final RaftNode node;
    private final AtomicBoolean busy = new AtomicBoolean();

    BackupRoute(RaftNode node) {
        this.node = node;
    }

    CompletableFuture<Response> begin(Call call) {
        call.within(FIRST);
        if (busy.getAndSet(true)) {
            throw Problem.OVERLOADED.refuse(
                    "another backup of this node is in progress: retry when it has finished, or use " + "another node");
        }
        var stream = new Stream();
        call.whenHungUp(true, stream::close);
        CompletableFuture<byte[]> first = stream.next();
        call.whenRefused(refusal -> {
            stream.close();
            first.completeExceptionally(refusal);
        });
        var thread = new Thread(() -> write(stream), "raftqueue-backup");
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError e) { // thread creation may succeed on a later attempt
            busy.set(false);
            throw e;
        }
        return first.thenApply(piece -> Response.of(200, "application/octet-stream", piece)
                .with("Cache-Control", "no-store")
                .with("Content-Disposition", "attachment; filename=\"" + NAME.format(Instant.now()) + "\"")
                .followedBy(stream)
                .orElse(stream::close));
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
    private static final class Stream extends OutputStream implements Response.Rest {
        private static final byte[] NOTHING = {};

        @GuardedBy("this")
        private @Nullable CompletableFuture<byte[]> wanted;

        @GuardedBy("this")
        private boolean closed;

        @Override
        public synchronized CompletableFuture<byte[]> next() {
            var next = new CompletableFuture<byte[]>();
            wanted = next;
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
                awaitWish().complete(Arrays.copyOfRange(bytes, from, from + length));
            }
        }

        private synchronized CompletableFuture<byte[]> awaitWish() throws IOException {
            try {
                while (wanted == null && !closed) {
                    wait();
                }
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            CompletableFuture<byte[]> wish = wanted;
            if (closed || wish == null) {
                throw new IOException("the client has disconnected");
            }
            wanted = null;
            return wish;
        }

        void end(@Nullable Throwable failure) {
            try {
                if (failure == null) {
                    awaitWish().complete(NOTHING);
                } else {
                    awaitWish().completeExceptionally(failure);
                }
            } catch (IOException gone) {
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
