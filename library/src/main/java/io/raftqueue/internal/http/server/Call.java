package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.WarningHeader;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.AuthContext;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.auth.Principal;
import io.raftqueue.internal.http.json.Json;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpServerConnection;
import io.undertow.util.HeaderValues;
import io.undertow.util.Headers;
import io.undertow.util.HttpString;
import io.undertow.util.Methods;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xnio.IoUtils;

/**
 * One HTTP request, from its headers to the end of its response. Only the I/O thread uses the connection, so there are
 * no locks. {@link InFlightRequests} checks the deadlines periodically.
 */
public final class Call implements AuthContext {
    private static final Logger LOG = LoggerFactory.getLogger(ServerLog.NAME);

    // The library enforces its own deadlines. If it is this late, the adapter responds instead.
    private static final Duration GRACE = Duration.ofSeconds(5);
    private static final long WATCH_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int DELAY_MILLIS = 200;
    private static final long NONE = Long.MAX_VALUE;

    /** A client always gets this long to read a large response, even while others need the memory. */
    private static final long SLOW_READER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A large upload may be silent for this long, even while others need its memory. It covers a few retransmissions. */
    private static final long STALLED_UPLOAD_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The heap of a waiter in the node, with its futures and its timer. */
    private static final int WAIT_BYTES = 2_600;

    private static final byte[] NOTHING = {};
    private static final HttpString CONTENT_TYPE_OPTIONS = new HttpString("X-Content-Type-Options");
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._:\\[\\]-]{1,300}");

    /** Handles a request whose body has arrived. */
    public interface Handler {
        CompletableFuture<Response> handle(Call call);
    }

    private final HttpServerExchange exchange;
    private final ClientConnection connection;
    private final Uri uri;
    private final InFlightRequests inFlight;
    private final ErrorFormat errorFormat;
    private final long startNanos = System.nanoTime();
    private final ResponseMemory responseMemory;
    private volatile long deadline = NONE;

    /** The bytes transferred since {@link #deadline} was last extended. */
    private int progressBytes;

    private volatile boolean watchConsidered;

    /** After this time, the response may be dropped to free memory for others. */
    private volatile long droppableFrom = NONE;

    /** After this time, a large body that is still arriving counts as stalled. */
    private volatile long stalledFrom = NONE;

    // The remaining fields are confined to the I/O thread.
    private byte[] body = NOTHING;
    private @Nullable RequestBody reader;
    private @Nullable CompletableFuture<Response> pending;
    private @Nullable DisconnectWatcher watcher;
    private @Nullable Runnable disconnectAction;
    private @Nullable Runnable abandonAction;
    private @Nullable Runnable shutdownAction;
    private boolean watchImmediately;
    private boolean responded;
    private boolean completed;
    private volatile String warnings = "";
    /** Whether the rest of the response is still being produced while it is sent. */
    private boolean streaming;
    /** Runs if the response cannot be written completely; non-null only while the response is being sent. */
    private @Nullable Runnable undelivered;

    /** The caller. Set before the handler runs, and again when the access file changes. */
    private volatile Principal principal = Principal.UNRESTRICTED;

    private volatile Permission permission = Permission.PUBLIC;

    private String action = "";

    private @Nullable Consumer<Problem.Rejection> revokeAction;

    /** Set while this request counts as a long poll. */
    private WaitShares.@Nullable Wait longPoll;

    Call(
            HttpServerExchange exchange,
            ClientConnection connection,
            Uri uri,
            InFlightRequests inFlight,
            ErrorFormat errorFormat) {
        this.errorFormat = errorFormat;
        this.exchange = exchange;
        this.connection = connection;
        this.uri = uri;
        this.inFlight = inFlight;
        this.responseMemory = new ResponseMemory(inFlight);
    }

    ClientConnection connection() {
        return connection;
    }

    @Override
    public Uri uri() {
        return uri;
    }

    @Override
    public String summary() {
        return exchange.getRequestMethod() + " " + rawPath() + (action.isEmpty() ? "" : " " + action);
    }

    /** Names the action for the audit log, if method and path do not. Must not contain a payload or a secret. */
    public void action(String description) {
        action = description;
    }

    @Override
    public String rawPath() {
        return exchange.getRequestPath();
    }

    @Override
    public String rawQuery() {
        return exchange.getQueryString();
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public void principal(Principal newPrincipal) {
        principal = newPrincipal;
    }

    @Override
    public Permission permission() {
        return permission;
    }

    /** Sets what the request requires. A handler calls this if only the body tells. */
    public void permission(Permission required) {
        permission = required;
    }

    @Override
    public byte[] body() {
        return body;
    }

    /** Returns the body and drops the reference to it. For large bodies that are not needed after parsing. */
    public byte[] takeBody() {
        byte[] taken = body;
        body = NOTHING;
        return taken;
    }

    /** Runs a handler that keeps the body until it responds, if the heap has room for another large batch. */
    public CompletableFuture<Response> handleAsBatch(Supplier<CompletableFuture<Response>> handler) {
        LargeBatches batches = HeapBudget.ofThisProcess().largeBatches();
        LargeBatches.Batch batch = batches.begin();
        if (!batch.growTo(body.length)) {
            throw Problem.OVERLOADED.reject(batches.refusal());
        }
        return batch.holdDuring(handler);
    }

    @Override
    public @Nullable String header(String name) {
        String first = exchange.getRequestHeaders().getFirst(name);
        return first == null ? null : decoded(first);
    }

    @Override
    public List<String> headers(String name) {
        HeaderValues values = exchange.getRequestHeaders().get(name);
        return values == null ? List.of() : values.stream().map(Call::decoded).toList();
    }

    /** Undertow reads each byte of a header as one character. Clients send UTF-8, as curl does, or Latin-1. */
    private static String decoded(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.ISO_8859_1);
        return Json.isUtf8(bytes) ? new String(bytes, StandardCharsets.UTF_8) : value;
    }

    /** Returns the {@code Host} header, or null if it is missing or is not a host with an optional port. */
    public @Nullable String host() {
        String name = header("Host");
        return name != null && HOST.matcher(name).matches() ? name : null;
    }

    /** Returns the {@code host:port} at which the client reached this server. */
    public String reachedAt() {
        String name = host();
        if (isSecure() && name != null) {
            return name; // the certificate covers this name, but not necessarily the address
        }
        var local = exchange.getDestinationAddress();
        String host = local.getAddress().getHostAddress();
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + local.getPort();
    }

    @Override
    public String peer() {
        return AccessControl.address(exchange);
    }

    @Override
    public boolean isSecure() {
        return HttpsPort.isSecure(exchange);
    }

    /** Sets the response timeout. If it is exceeded by the grace period, this class responds with an error. */
    public void setTimeout(Duration duration) {
        deadline = System.nanoTime() + duration.plus(GRACE).toNanos();
    }

    /**
     * Sets the action to run on the I/O thread if the client disconnects before the response.
     *
     * @param immediately whether to watch the connection from the start, because the response may take long; otherwise
     *     watching starts after a short delay, if there is still no response
     */
    public void onDisconnect(boolean immediately, Runnable action) {
        watchImmediately = immediately;
        disconnectAction = action;
    }

    /** Sets the action to run on the I/O thread after the client has been told that the outcome is unknown. */
    public void onAbandon(Runnable action) {
        abandonAction = action;
    }

    /**
     * Sets the action to run on the I/O thread when the server shuts down. It should end the request's wait; the
     * response is still sent.
     */
    public void onShutdown(Runnable action) {
        shutdownAction = action;
    }

    /**
     * Sets the action to run on the I/O thread when the client's permission is revoked, or when its long poll must give up its
     * heap. It should end the request's wait and respond with the rejection.
     */
    public void onRevoke(Consumer<Problem.Rejection> action) {
        revokeAction = action;
    }

    /** Returns the port that the connection comes from, or 0 if it is unknown. */
    public int peerPort() {
        var source = exchange.getSourceAddress();
        return source == null ? 0 : source.getPort();
    }

    /** Marks this request as a long poll. Throws if the queue has too many, so that other requests still get through. */
    public void markLongPoll(String queue) {
        markLongPoll(List.of(queue), 0);
    }

    /**
     * Marks this request as one long poll over all these queues.
     *
     * @param extraBytes the heap that it holds beyond a wait for one message
     */
    public void markLongPoll(List<String> queues, long extraBytes) {
        boolean single = !queues.isEmpty() && queues.stream().allMatch(queues.get(0)::equals);
        long bytes = WAIT_BYTES + extraBytes;
        var wait = new WaitShares.Wait(
                single ? queues.get(0) : WaitShares.SEVERAL_QUEUES, connection.bytes() + bytes, this::shed);
        inFlight.waits.enter(wait);
        connection.addToRequest(bytes);
        // A handler may get here on another thread, after the request has timed out.
        execute(() -> {
            if (completed) {
                inFlight.waits.leave(wait);
            } else {
                longPoll = wait;
            }
        });
    }

    /** Ends the long poll, and then closes the connection, which holds much of its heap. */
    private void shed(Problem.Rejection rejection) {
        onIoThread(() -> {
            if (!responded && revokeAction != null) {
                exchange.setPersistent(false);
                revokeAction.accept(rejection);
            }
        });
    }

    /** Returns the memory account of the response. Handlers charge messages to it as soon as they have them. */
    public ResponseMemory responseMemory() {
        return responseMemory;
    }

    /** Reads the body, if any, then calls the handler. Must be called on the I/O thread. */
    void run(int bodyLimit, Handler handler) {
        if (exchange.isRequestComplete()) {
            invokeHandler(handler);
            return;
        }
        deadline = System.nanoTime() + inFlight.limits.bodyTimeout().toNanos();
        var reading = new RequestBody(
                exchange, bodyLimit, connection, inFlight.memory, inFlight.largeBodies, new RequestBody.Listener() {
                    @Override
                    public void onProgress(int bytes) {
                        extendDeadline(bytes, inFlight.limits.bodyTimeout());
                        if (bytes > 0 && reader != null && reader.isLarge()) {
                            stalledFrom = System.nanoTime() + STALLED_UPLOAD_NANOS;
                        }
                    }

                    @Override
                    public void onBody(byte[] bytes) {
                        stalledFrom = NONE;
                        body = bytes;
                        invokeHandler(handler);
                    }

                    @Override
                    public void onRejected(Response response) {
                        respond(response);
                    }

                    @Override
                    public void onDisconnect() {
                        drop();
                    }
                });
        exchange.addExchangeCompleteListener((ended, next) -> {
            reading.discardIfIncomplete();
            reading.release();
            next.proceed();
        });
        reader = reading;
        reading.start();
    }

    /** Adds a warning, unless it is null, to whatever response this call gets. The steps of a handler call it one at a time. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    public void warn(@Nullable String warning) {
        if (warning != null && !warnings.contains(warning)) {
            warnings = WarningHeader.append(warnings, warning);
        }
    }

    private void invokeHandler(Handler handler) {
        CompletableFuture<Response> future;
        try {
            deadline = NONE;
            future = handler.handle(this);
        } catch (Problem.Rejection rejection) {
            respond(rejection.response());
            return;
        } catch (RuntimeException | Error e) {
            respond(unexpected(e));
            return;
        }
        pending = future;
        if (reader != null && body.length == 0) {
            reader.release(); // the handler has taken and parsed it
        }
        if (inFlight.isClosing()) {
            stopWaiting(); // the body arrived after shutdown started
        }
        if (disconnectAction != null) {
            watcher = new DisconnectWatcher((HttpServerConnection) exchange.getConnection(), this::handleDisconnect);
            if (watchImmediately && !future.isDone()) {
                watcher.start();
            }
        }
        var unused = future.whenComplete((response, failure) -> {
            Response result = failure == null ? response : unexpected(failure);
            if (exchange.isInIoThread()) {
                respond(result);
                return;
            }
            try {
                exchange.getIoThread().execute(() -> respond(result));
            } catch (RejectedExecutionException e) {
                LOG.debug("dropping a response because the server is closed", e);
                result.undelivered().run();
            }
        });
    }

    private static Response unexpected(Throwable failure) {
        Response response = Problem.of(failure);
        logIfInternal(failure, response);
        return response;
    }

    private static void logIfInternal(Throwable failure, Response response) {
        boolean cancelled =
                failure instanceof CancellationException || failure.getCause() instanceof CancellationException;
        if (response.status() == 500 && !cancelled) {
            LOG.warn("a request failed unexpectedly", failure);
        }
    }

    private void handleDisconnect() {
        if (disconnectAction != null && !responded) {
            long until = System.nanoTime() + GRACE.toNanos(); // the client may still read the outcome
            if (deadline == NONE || deadline - until > 0) {
                deadline = until;
            }
            disconnectAction.run();
        }
    }

    private Response formatted(Response result) {
        Problem.Details error = result.error();
        return error == null ? result : errorFormat.format(error.visibleTo(principal.visibleNames()), result);
    }

    /** Replaces the response with a rejection if there is no memory to buffer it and the request is safe to retry. */
    private Response withinMemory(Response result) {
        try {
            responseMemory.complete(result.length());
            return result;
        } catch (Problem.Rejection rejection) {
            if (!result.requiresDelivery() && !exchange.getRequestMethod().equals(Methods.GET)) {
                return result;
            }
            result.undelivered().run();
            return formatted(rejection.response());
        }
    }

    /** Sends the response, unless one was already sent. Must be called on the I/O thread. */
    void respond(Response result) {
        if (responded) {
            result.undelivered().run();
            return;
        }
        responded = true;
        stalledFrom = NONE;
        Response response =
                withinMemory(formatted(warnings.isEmpty() ? result : result.with(WarningHeader.NAME, warnings)));
        undelivered = response.undelivered();
        streaming = response.rest() != null;
        droppableFrom = responseMemory.isLarge() && !streaming ? System.nanoTime() + SLOW_READER_TIMEOUT_NANOS : NONE;
        inFlight.recordResponse(response.status());
        deadline = System.nanoTime() + inFlight.limits.responseTimeout().toNanos();
        if (watcher != null) {
            watcher.stop();
        }
        if (reader != null) {
            reader.stop();
        }
        if (!exchange.getConnection().isOpen()) {
            drop();
            return;
        }
        boolean lingering = !exchange.isRequestComplete();
        if (lingering || inFlight.isClosing()) {
            exchange.setPersistent(false);
        }
        exchange.setStatusCode(response.status());
        response.headers()
                .forEach((name, value) -> exchange.getResponseHeaders().put(new HttpString(name), value));
        exchange.getResponseHeaders().put(CONTENT_TYPE_OPTIONS, "nosniff");
        if (response.status() == AccessControl.NO_TOKEN) {
            AccessControl.challenges(header("X-Requested-With") != null)
                    .forEach(challenge -> exchange.getResponseHeaders().add(Headers.WWW_AUTHENTICATE, challenge));
        }
        if (response.contentType() != null) {
            exchange.getResponseHeaders().put(Headers.CONTENT_TYPE, response.contentType());
        }
        if (response.length() == 0 && !lingering) {
            undelivered = null;
            exchange.endExchange();
            return;
        }
        Response.ChunkSource rest = response.rest();
        if (rest != null) {
            stream(response.body(), rest, lingering);
            return;
        }
        exchange.setResponseContentLength(response.length());
        boolean closed = response.requiresDelivery() && watcher != null && watcher.hasClosed();
        if (closed) {
            exchange.setPersistent(false);
        }
        boolean maybeDisconnected =
                closed || (response.requiresDelivery() && watcher != null && watcher.isBufferFull());
        new ResponseWriter(response.body(), maybeDisconnected, this::onWritten, () -> onSent(lingering), this::drop)
                .start(exchange);
        if (undelivered != null && !responseMemory.covers(response.length())) { // the socket did not take it at once
            connection.addToRequest(ResponseMemory.COPIES * response.length());
            inFlight.connections.makeRoom();
        }
    }

    /** Streams a response of unknown length. The response timeout applies to each chunk. */
    private void stream(List<byte[]> chunk, Response.ChunkSource rest, boolean lingering) {
        deadline = System.nanoTime() + inFlight.limits.responseTimeout().toNanos();
        Runnable next = () -> {
            deadline = NONE;
            var unused = rest.next()
                    .whenComplete((bytes, failure) -> onIoThread(() -> {
                        if (failure != null) {
                            LOG.warn("a response was truncated: {}", failure.toString());
                            logIfInternal(failure, Problem.of(failure));
                            drop();
                        } else if (bytes.length == 0) {
                            onSent(lingering);
                        } else if (undelivered != null) { // otherwise the request was dropped in the meantime
                            stream(List.of(bytes), rest, lingering);
                        }
                    }));
        };
        new ResponseWriter(chunk, false, this::onWritten, next, this::drop).start(exchange);
    }

    private void onSent(boolean lingering) {
        undelivered = null;
        streaming = false;
        if (lingering) {
            new LingeringClose(exchange, inFlight.lingering).start();
        } else {
            exchange.endExchange();
        }
    }

    /** Aborts a request whose client has disconnected or is not reading the response. */
    private void drop() {
        responded = true;
        Runnable callback = undelivered;
        undelivered = null;
        if (callback != null) {
            callback.run();
        }
        exchange.setPersistent(false);
        IoUtils.safeClose(exchange.getConnection());
        exchange.endExchange();
    }

    /** Checks the deadline and the connection. Called periodically, on any thread. */
    void check(long now) {
        if (isExpired(now)) {
            onIoThread(this::onTimeout);
        } else if (!exchange.getConnection().isOpen()) {
            onIoThread(this::onEvicted);
        } else if (!watchConsidered && now - startNanos > WATCH_AFTER_NANOS) {
            // Most responses are sent by now and never need a watcher.
            watchConsidered = true;
            onIoThread(() -> {
                if (watcher != null && !responded) {
                    watcher.start();
                }
            });
        }
    }

    /** Called when {@link ConnectionLimiter} has evicted the connection, which raises no event. */
    private void onEvicted() {
        if (responded || pending == null) {
            drop();
        }
    }

    /** Expires this response if its client is slow, because other responses need the memory. */
    void dropIfSlow(long now) {
        if (droppableFrom != NONE && now - droppableFrom > 0) {
            deadline = now;
        }
    }

    /** Rejects this request if its large body has stopped arriving, because other bodies need the memory. */
    void endUploadIfStalled(long now) {
        if (isStalled(now)) {
            onIoThread(() -> {
                if (isStalled(now)) { // more may have arrived in the meantime
                    respond(Problem.TOO_SLOW.response(
                            "the body stopped arriving while other requests needed its memory; nothing was stored"));
                }
            });
        }
    }

    private boolean isStalled(long now) {
        long from = stalledFrom;
        return from != NONE && now - from > 0;
    }

    @Override
    public void revoke(Problem.Rejection rejection) {
        onIoThread(() -> {
            if (!responded && pending == null) {
                respond(rejection.response()); // its body has not arrived yet
            } else if (!responded && revokeAction != null) {
                revokeAction.accept(rejection);
            } else if (streaming) {
                drop();
            }
        });
    }

    /** Ends a long poll because the server is shutting down. The response is then sent as usual. */
    void beginShutdown() {
        onIoThread(this::stopWaiting);
    }

    private void stopWaiting() {
        if (shutdownAction != null && !responded) {
            shutdownAction.run();
        } else if (streaming) {
            drop(); // the stream could take hours, and another node can serve it too
        }
    }

    /** Called at the end of graceful shutdown: responds that the outcome is unknown. */
    void abandonIfPending() {
        onIoThread(() -> {
            if (!responded && pending != null) {
                abandon("this node is shutting down, and the request has not finished");
            }
        });
    }

    /** Called after shutdown: drops a response that the client has not read. */
    void dropIfUnread() {
        onIoThread(() -> {
            if (undelivered != null) {
                drop();
            }
        });
    }

    void onComplete() {
        deadline = NONE;
        droppableFrom = NONE;
        CompletableFuture<Response> result = pending;
        if (result == null || result.isDone()) {
            responseMemory.release();
        } else {
            // The deadline has passed, but the handler is still building the response.
            var unused = result.whenComplete((response, failure) -> responseMemory.release());
        }
        completed = true;
        if (longPoll != null) {
            inFlight.waits.leave(longPoll);
            longPoll = null;
        }
    }

    /** Responds first, then cancels: a cancelled handler would also respond, with less information. */
    private void abandon(String reason) {
        Runnable cancel = abandonAction;
        respond(Problem.OUTCOME_UNKNOWN.response(reason));
        if (cancel != null) {
            cancel.run();
        }
    }

    private void onWritten(int bytes) {
        extendDeadline(bytes, inFlight.limits.responseTimeout());
    }

    /** Restarts the timeout of a transfer that is making progress, unless it has already expired. */
    private void extendDeadline(int bytes, Duration timeout) {
        progressBytes += bytes;
        if (progressBytes >= Limits.PROGRESS_BYTES) {
            progressBytes = 0;
            connection.markIdle(); // restarts its idle time, so that it is not evicted as stalled
            long now = System.nanoTime();
            if (deadline != NONE && !isExpired(now)) {
                deadline = now + timeout.toNanos();
            }
        }
    }

    private boolean isExpired(long now) {
        long until = deadline;
        return until != NONE && now - until > 0;
    }

    private void onTimeout() {
        if (!isExpired(System.nanoTime())) {
            return; // the deadline was extended in the meantime
        }
        if (responded) {
            // The client is not reading the response, or keeps sending its body.
            drop();
        } else if (pending == null) {
            respond(Problem.TOO_SLOW.response("the body did not arrive within "
                    + inFlight.limits.bodyTimeout().toSeconds() + " s"));
        } else {
            abandon("the request timed out");
        }
    }

    /**
     * Runs the action on the I/O thread after a short delay, even after the response, unless the server closes first.
     */
    public void runLater(Runnable action) {
        exchange.getIoThread().executeAfter(action, DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Runs the task on the I/O thread, or on the calling thread if the server is closed. The response is sent from the
     * I/O thread anyway, so building it there costs no further thread switch.
     */
    public void execute(Runnable task) {
        if (exchange.isInIoThread()) {
            task.run();
            return;
        }
        try {
            exchange.getIoThread().execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    private void onIoThread(Runnable action) {
        try {
            exchange.getIoThread().execute(action);
        } catch (RejectedExecutionException e) {
            LOG.debug("the server is closed", e);
        }
    }
}
