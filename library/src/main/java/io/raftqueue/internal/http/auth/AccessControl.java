package io.raftqueue.internal.http.auth;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.access.AccessList;
import io.raftqueue.internal.access.Audit;
import io.raftqueue.internal.access.Client;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.access.CurrentAccess;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.tls.NodeTls;
import io.undertow.server.HttpServerExchange;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Knows clients by their tokens, and lets them do what the access file says. Without a file everybody may do everything. */
public final class AccessControl {
    public static final int NO_TOKEN = 401;
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private final @Nullable CurrentAccess access;
    private final RateLimiter rates = new RateLimiter();
    private final LogThrottle refusals = new LogThrottle();
    private final MemberAudit members = new MemberAudit();

    /** The requests of known clients, each with the list that knew it. */
    private final Map<AuthContext, AccessList> inside = new ConcurrentHashMap<>();

    private final AtomicBoolean looking = new AtomicBoolean();

    private final @Nullable NodeTls tls;
    private final boolean ownsTls;

    /** How many requests came without TLS, or without a sufficient token, while neither is needed yet. */
    private final LongAdder plain = new LongAdder();

    private final LongAdder tokenless = new LongAdder();

    /**
     * The guard of one server.
     *
     * @param access null if everybody may do everything
     * @param tls null if the server speaks without TLS
     * @param ownsTls whether it belongs to the server, and not to its node
     */
    public AccessControl(@Nullable CurrentAccess access, @Nullable NodeTls tls, boolean ownsTls) {
        this.access = access;
        this.tls = tls;
        this.ownsTls = ownsTls;
    }

    @Nullable
    public NodeTls tls() {
        return tls;
    }

    /** Whether clients are on their way to TLS and tokens, and need neither yet. */
    private boolean prefers() {
        return tls != null && tls.prefers();
    }

    public void close() {
        if (tls != null && ownsTls) {
            tls.close();
        }
    }

    /**
     * Ways to show a token. Each goes into a header of its own, because browsers read only the first in one.
     *
     * @param fromScript whether a script in a browser asks, which would not like the browser to ask the user, too
     */
    public static List<String> challenges(boolean fromScript) {
        return fromScript
                ? List.of("Bearer")
                : List.of("Basic realm=\"RaftQueue, with the token as password\", charset=\"UTF-8\"", "Bearer");
    }

    /** Finds out who makes a request. */
    public void meet(AuthContext call) {
        if (tls != null && !call.isSecure()) {
            if (!prefers()) {
                call.principal(new Principal(null, false, ""));
                return;
            }
            plain.increment();
        }
        if (access == null) {
            return;
        }
        AccessList list = access.list();
        String authorization = call.header("Authorization");
        String token = authorization == null ? null : token(authorization.strip());
        Client client = token == null ? null : list.client(token);
        call.principal(new Principal(
                client,
                prefers(),
                authorization == null
                        ? "there is no token"
                        : token == null
                                ? "the header Authorization is neither Bearer, nor Basic with a token as password"
                                : "this token is not in the access file of this node"));
        if (client != null) {
            inside.put(call, list); // last, because look() may change the visitor from now on
        }
    }

    /** Throws a refusal with 400 if a request came without TLS, and it is needed. */
    public void checkSecure(AuthContext call, HttpServerExchange exchange) {
        if (tls != null && !tls.prefers() && !call.isSecure()) {
            String host = call.header("Host");
            throw audited(
                    Problem.USE_HTTPS.refuse(
                            "nothing was done: begin the address with https://"
                                    + (host == null ? "" : ", as in https://" + host)
                                    + (call.header("Authorization") == null
                                            ? ""
                                            : "; others may have read the token of this request on its way, so make a new one")),
                    call,
                    exchange);
        }
    }

    /** Throws a refusal with 401, 403 or 429 if the client may not make this request. */
    public void admit(AuthContext call, Permission permission, HttpServerExchange exchange) {
        if (access != null && prefers() && !call.principal().meets(permission, call.uri())) {
            tokenless.increment();
        }
        try {
            call.principal().check(permission, call.uri());
            Client client = call.principal().client();
            if (client != null
                    && permission.requiresToken()
                    && !call.principal().free()) {
                rates.check(client);
            }
        } catch (Problem.Refusal refusal) {
            throw audited(refusal, call, exchange);
        }
    }

    private Problem.Refusal audited(Problem.Refusal refusal, AuthContext call, HttpServerExchange exchange) {
        if (refusals.isOver(address(exchange))) {
            Audit.log(
                    call.principal().name(),
                    address(exchange),
                    // Without the query, which may have the text of an error, and so a part of a message.
                    "refused with " + refusal.answer().status() + ": " + exchange.getRequestMethod() + " "
                            + exchange.getRequestPath());
        }
        return refusal;
    }

    public void left(AuthContext call) {
        inside.remove(call);
    }

    /** The token of a header, as {@code Bearer TOKEN}, or as the password of any user; null if it is malformed. */
    private static @Nullable String token(String given) {
        if (given.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return given.substring(BEARER.length()).strip();
        } else if (!given.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return null;
        }
        try {
            byte[] decoded =
                    Base64.getDecoder().decode(given.substring(BASIC.length()).strip());
            String both = new String(decoded, StandardCharsets.UTF_8);
            int colon = both.indexOf(':');
            return colon < 0 || colon == both.length() - 1 ? both.replace(":", "") : both.substring(colon + 1);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Looks whether the file or the members changed, and ends requests that would not be let in now. AuthContext it about once a
     * second. While a disk hangs, further calls return at once, because they share a few threads with the requests.
     */
    public void look(RaftNode node) {
        if (access != null && looking.compareAndSet(false, true)) {
            try {
                members.look(node.status());
                look(access);
            } finally {
                looking.set(false);
            }
        }
    }

    private void look(CurrentAccess access) {
        if (access.look()) {
            rates.forgetIdle(System.nanoTime());
            Audit.log(
                    "-",
                    "this node",
                    "the access file was read again: digest " + access.list().digest());
        }
        AccessList now = access.list();
        inside.forEach((call, was) -> {
            if (was != now && inside.replace(call, was, now)) {
                recheck(call, now);
            }
        });
    }

    private static void recheck(AuthContext call, AccessList now) {
        Client before = call.principal().client();
        call.principal(new Principal(
                before == null ? null : now.same(before),
                call.principal().free(),
                "the token was taken away while the request waited"));
        try {
            call.principal().check(call.permission(), call.uri());
        } catch (Problem.Refusal refusal) {
            call.refused(refusal);
        }
    }

    /** For {@code /metrics}: requests so far that will be refused when TLS and tokens are needed; empty if they are. */
    public Map<String, Long> unprepared() {
        return prefers() ? Map.of("plain", plain.sum(), "tokenless", tokenless.sum()) : Map.of();
    }

    /** The digest of the access file; null without one. */
    @Nullable
    public String digest() {
        return access == null ? null : access.list().digest();
    }

    /** Writes down what operators did. */
    public void audit(AuthContext call, HttpServerExchange exchange, Response answer) {
        int status = answer.status();
        if (access != null && call.permission().role() == ClientRole.ADMIN) {
            byte[] body = call.body();
            String with = body.length == 0 || status >= 300 ? "" : " " + new String(body, StandardCharsets.UTF_8);
            Audit.log(call.principal().name(), address(exchange), request(exchange) + " " + status + with);
        }
    }

    /** Writes down what an operator did by a request that may do anything. */
    public void did(AuthContext call, String what) {
        if (access != null) {
            Audit.log(call.principal().name(), call.peer(), what);
        }
    }

    private static String request(HttpServerExchange exchange) {
        String query = exchange.getQueryString();
        return exchange.getRequestMethod() + " " + exchange.getRequestPath() + (query.isEmpty() ? "" : "?" + query);
    }

    public static String address(HttpServerExchange exchange) {
        var source = exchange.getSourceAddress();
        return source == null || source.getAddress() == null
                ? "?"
                : source.getAddress().getHostAddress();
    }
}
