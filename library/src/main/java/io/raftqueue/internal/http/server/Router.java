package io.raftqueue.internal.http.server;

import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.CsrfFilter;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.auth.RequestSignature;
import io.raftqueue.internal.http.json.ProblemJson;
import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.HttpHandler;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpServerConnection;
import io.undertow.util.Headers;
import io.undertow.util.HttpString;
import io.undertow.util.SameThreadExecutor;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The root handler: wraps each exchange in a {@link Call} and routes it. Never blocks. */
record Router(Routes routes, InFlightRequests inFlight, CsrfFilter csrfFilter, AccessControl accessControl)
        implements HttpHandler {
    @Override
    public void handleRequest(HttpServerExchange exchange) {
        // Without dispatch, Undertow would end the exchange when this method returns. Stays on the I/O thread.
        exchange.dispatch(SameThreadExecutor.INSTANCE, () -> begin(exchange));
    }

    private void begin(HttpServerExchange exchange) {
        Uri uri = new Uri(List.of(), List.of());
        Problem.Rejection malformed = null;
        try {
            // Undertow strips everything after a semicolon, but a proxy in front of it may not, and would see a
            // different path.
            if (exchange.getRequestURI().indexOf(';') >= 0
                    || !exchange.getPathParameters().isEmpty()) {
                throw Problem.MALFORMED.reject("the path has a semicolon");
            }
            uri = Uri.parse(exchange.getRequestPath(), exchange.getQueryString());
        } catch (Problem.Rejection rejection) {
            malformed = rejection;
        }
        // The route is looked up first, so that every rejection uses its error format.
        List<String> path = uri.path().isEmpty() && CsrfFilter.wantsHtml(exchange) ? routes.homePage() : uri.path();
        Route found = malformed == null ? find(exchange, path) : null;
        RequestSignature signature = found == null ? null : found.signature();
        ErrorFormat errorFormat = found == null ? ProblemJson.FORMAT : found.errorFormat();
        Set<Route.Trait> traits = found == null ? routes.traitsWithoutRoute(path) : found.traits();
        var call = new Call(exchange, charge(exchange), uri, inFlight, errorFormat);
        if (!inFlight.enter(call, traits.contains(Route.Trait.ALWAYS_ADMITTED))) {
            inFlight.connections.makeRoom(); // a rejected request holds its head too
            call.respond(Problem.OVERLOADED.response("too many requests are in flight on this node (" + inFlight.count()
                    + "): retry, or use another node"));
            return;
        }
        releaseOnCompletion(exchange, call);
        accessControl.authenticate(call, signature);
        Route route;
        try {
            accessControl.checkSecure(call, signature != null);
            route = malformed == null
                    ? validate(call, exchange, path, found, traits)
                    : rejectingRoute(malformed, errorFormat);
            call.permission(route.permission());
            if (signature != null) {
                accessControl.checkIdentified(call, signature);
            }
            accessControl.authorize(call, route.permission());
        } catch (Problem.Rejection rejection) {
            if (call.principal().isUnauthenticated()) {
                call.respond(rejection.response());
                return;
            }
            route = rejectingRoute(rejection, errorFormat);
            call.permission(route.permission());
        }
        Call.Handler handler = route.handler();
        int limit = call.principal().isUnauthenticated() ? Routes.UNAUTHENTICATED_BODY_BYTES : route.bodyLimit();
        call.run(limit, readyCall -> runHandler(handler, readyCall));
    }

    /**
     * Ends the call when its exchange completes, and drops the reference to it, because no account covers its body and response
     * any longer. If the next request is pipelined, Undertow keeps this exchange and its listeners until the next response.
     */
    private void releaseOnCompletion(HttpServerExchange exchange, Call call) {
        var open = new AtomicReference<>(call);
        exchange.addExchangeCompleteListener((completed, next) -> {
            Call ended = Objects.requireNonNull(open.getAndSet(null));
            ended.onComplete();
            inFlight.leave(ended);
            accessControl.onComplete(ended);
            next.proceed();
        });
    }

    /** Charges the request to its connection until it ends, even if it is rejected, and returns that account. */
    private ClientConnection charge(HttpServerExchange exchange) {
        var http = (HttpServerConnection) exchange.getConnection();
        ClientConnection connection = inFlight.connections.accountOf(http.getChannel());
        connection.beginRequest(exchange);
        exchange.addExchangeCompleteListener((completed, next) -> {
            if (!http.isOpen()) {
                // Otherwise Undertow waits for the next request, and its timer keeps the connection for two minutes.
                completed.setPersistent(false);
            }
            PooledByteBuffer pipelined = http.getExtraBytes();
            connection.endRequest(
                    pipelined == null || !pipelined.isOpen()
                            ? 0
                            : pipelined.getBuffer().remaining());
            next.proceed();
        });
        return connection;
    }

    private @Nullable Route find(HttpServerExchange exchange, List<String> path) {
        String method = exchange.getRequestMethod().toString();
        Route route = routes.find(method, path);
        String query = exchange.getQueryString();
        if (route != null && (!path.isEmpty() || query.isEmpty())) {
            return route;
        }
        Route matched = routes.match(method, path, query, exchange.getRequestHeaders()::getFirst);
        return matched != null ? matched : route;
    }

    /**
     * Runs the handler with the connection marked busy. A connection may be evicted only while it waits for the client.
     */
    private CompletableFuture<Response> runHandler(Call.Handler handler, Call call) {
        call.connection().markBusy();
        try {
            return handler.handle(call).whenComplete((response, failure) -> {
                call.connection().markIdle();
                accessControl.audit(call, failure == null ? response : Problem.of(failure));
            });
        } catch (RuntimeException | Error e) {
            call.connection().markIdle();
            if (e instanceof RuntimeException) {
                accessControl.audit(call, Problem.of(e));
            }
            throw e;
        }
    }

    /**
     * Returns a route that rejects the request but reads the body, up to the limit, so that the connection can be
     * reused.
     */
    private Route rejectingRoute(Problem.Rejection rejection, ErrorFormat errorFormat) {
        return new Route(
                call -> CompletableFuture.completedFuture(rejection.response()),
                Permission.PUBLIC,
                errorFormat,
                routes.bodyLimit(),
                Set.of());
    }

    /**
     * Must be called after the call has been counted: then either this sees the shutdown, or the shutdown waits for the
     * call.
     */
    private Route validate(
            Call call, HttpServerExchange exchange, List<String> path, @Nullable Route route, Set<Route.Trait> traits) {
        if (inFlight.isClosing()) {
            throw Problem.CLOSING.reject("this node is shutting down: use another one");
        }
        if (!traits.contains(Route.Trait.CROSS_SITE)) {
            csrfFilter.check(
                    exchange,
                    traits.contains(Route.Trait.UNSAFE_GET),
                    call.isSecure() || !call.principal().unrestricted());
        }
        checkEncoding(exchange, Headers.CONTENT_ENCODING, "identity");
        checkEncoding(exchange, Headers.TRANSFER_ENCODING, "chunked");
        if (route == null) {
            throw routes.noRoute(path);
        }
        return route;
    }

    /** Rejects encoded bodies, because consumers would receive them without the header that says how to decode them. */
    private static void checkEncoding(HttpServerExchange exchange, HttpString header, String plain) {
        for (String encoding : exchange.getRequestHeaders().eachValue(header)) {
            if (!encoding.trim().equalsIgnoreCase(plain)) {
                throw Problem.ENCODED.reject(
                        "the body has " + header + " " + Uri.abbreviate(encoding)
                                + "; nothing was stored: send it without encoding",
                        "Accept-Encoding",
                        "identity");
            }
        }
    }
}
