package io.raftqueue.internal.http.auth;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Audit;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.undertow.server.HttpServerExchange;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates clients by token and authorizes them according to the access file. Without a file, everyone has full
 * access.
 */
public final class AccessControl {
    public static final int NO_TOKEN = 401;
    private static final int FORBIDDEN = 403;
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private final @Nullable CurrentAccess access;
    private final RateLimiter rates = new RateLimiter();
    private final LogThrottle rejectionLog = new LogThrottle();
    private final MemberAudit members = new MemberAudit();

    /** The authenticated requests in flight, each with the access list that authenticated it. */
    private final Map<AuthContext, AccessList> authenticated = new ConcurrentHashMap<>();

    private final AtomicBoolean refreshing = new AtomicBoolean();

    private final @Nullable NodeTls tls;
    private final boolean ownsTls;

    /** The number of requests without TLS, or without a sufficient token, while neither is enforced yet. */
    private final LongAdder plain = new LongAdder();

    private final LongAdder tokenless = new LongAdder();

    /**
     * Creates the access control of one server.
     *
     * @param access null if everyone has full access
     * @param tls null if the server does not use TLS
     * @param ownsTls whether {@code tls} belongs to the server rather than to its node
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

    /** Whether clients are migrating to TLS and tokens, so that neither is enforced yet. */
    private boolean prefers() {
        return tls != null && tls.allowsPlaintext();
    }

    public void close() {
        if (tls != null && ownsTls) {
            tls.close();
        }
    }

    /**
     * Returns the {@code WWW-Authenticate} challenges. Each needs its own header, because browsers read only the first
     * challenge of a header.
     *
     * @param fromScript whether the request comes from a script, which does not want the browser to prompt the user
     */
    public static List<String> challenges(boolean fromScript) {
        return fromScript
                ? List.of("Bearer")
                : List.of("Basic realm=\"RaftQueue, with the token as password\", charset=\"UTF-8\"", "Bearer");
    }

    /**
     * Identifies the principal of a request.
     *
     * @param signature null if the request carries a bearer token; otherwise the principal is provisional until
     *     {@link #verify}
     */
    public void authenticate(AuthContext call, @Nullable RequestSignature signature) {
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
        Client client = signature != null ? signature.identify(call, list) : token == null ? null : list.client(token);
        String authError = authorization == null
                ? "there is no token"
                : token == null
                        ? "the Authorization header is neither Bearer, nor Basic with a token as password"
                        : "this token is not in the access file of this node";
        boolean unenforced = prefers();
        call.principal(new Principal(
                client,
                unenforced,
                authError,
                unenforced ? countTokenlessOnce() : () -> {},
                (role, queue) -> auditMissingRole(call, role, queue)));
        if (client != null) {
            authenticated.put(call, list); // last, because from here on refresh() may replace the principal
        }
    }

    /** A request may lack several roles, but counts once. */
    private Runnable countTokenlessOnce() {
        var counted = new AtomicBoolean();
        return () -> {
            if (counted.compareAndSet(false, true)) {
                tokenless.increment();
            }
        };
    }

    /** Rejects a signed request if its headers name no client. */
    public void checkIdentified(AuthContext call, RequestSignature signature) {
        if (call.principal().isUnauthenticated()) {
            throw audited(signature.rejection(), call);
        }
    }

    /** Rejects a signed request if the signature does not cover it. Call before {@link #authorize}. */
    public void verify(AuthContext call, RequestSignature signature, byte[] body) {
        if (call.principal().client() != null && !signature.covers(call, body)) {
            authenticated.remove(call);
            call.principal(call.principal().withClient(null, ""));
            if (!prefers()) {
                throw audited(signature.rejection(), call);
            }
        }
    }

    /** Rejects the request with 400 if TLS is required and was not used. */
    public void checkSecure(AuthContext call, boolean signed) {
        if (tls != null && !tls.allowsPlaintext() && !call.isSecure()) {
            String host = call.header("Host");
            throw audited(
                    Problem.USE_HTTPS.reject("nothing was done: begin the address with https://"
                            + (host == null ? "" : ", as in https://" + host)
                            + (call.header("Authorization") == null || signed
                                    ? ""
                                    : "; the token of this request was sent unencrypted, so create " + "a new one")),
                    call);
        }
    }

    /** Rejects the request with 401, 403 or 429 if the client may not make it. */
    public void authorize(AuthContext call, Permission permission) {
        if (access != null && prefers() && !call.principal().satisfies(permission, call.uri())) {
            call.principal().onUnenforced().run();
        }
        try {
            call.principal().check(permission, call.uri());
            Client client = call.principal().client();
            if (client != null
                    && permission.requiresToken()
                    && !call.principal().unrestricted()) {
                rates.check(client);
            }
        } catch (Problem.Rejection rejection) {
            throw audited(rejection, call);
        }
    }

    /** Writes a rejection to the audit log, and returns it. {@link Principal#admits} does so itself for a missing role. */
    public Problem.Rejection audited(Problem.Rejection rejection, AuthContext call) {
        auditRefusal(call, rejection.response().status(), "");
        return rejection;
    }

    private void auditMissingRole(AuthContext call, ClientRole role, String queue) {
        boolean inSummary = List.of(call.summary().split("[ /]", -1)).contains(queue);
        auditRefusal(call, FORBIDDEN, inSummary ? "" : " (needs role " + role.word() + " for queue " + queue + ")");
    }

    /** Each client has its own rate limit, because behind a proxy all have the same address. */
    private void auditRefusal(AuthContext call, int status, String reason) {
        String client = call.principal().name();
        if (rejectionLog.tryAcquire(client + " " + call.peer())) {
            // Omit the query, which may contain an error text and thus part of a message.
            Audit.log(client, call.peer(), "refused with " + status + ": " + call.summary() + reason);
        }
    }

    public void onComplete(AuthContext call) {
        authenticated.remove(call);
    }

    /**
     * Extracts the token from {@code Bearer TOKEN}, or from the Basic password of any user. Returns null if the header
     * is malformed.
     */
    private static @Nullable String token(String header) {
        if (header.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return header.substring(BEARER.length()).strip();
        } else if (!header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return null;
        }
        try {
            byte[] decoded =
                    Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
            String credentials = new String(decoded, StandardCharsets.UTF_8);
            int colon = credentials.indexOf(':');
            return colon < 0 || colon == credentials.length() - 1
                    ? credentials.replace(":", "")
                    : credentials.substring(colon + 1);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Checks for changes to the access file and the membership, and ends requests that are no longer authorized. Call
     * about once a second. While a call is stuck on the disk, further calls return immediately, because they share a
     * few threads with requests.
     */
    public void refresh(RaftNode node) {
        if (access != null && refreshing.compareAndSet(false, true)) {
            try {
                members.logChanges(node.status());
                refresh(access);
            } finally {
                refreshing.set(false);
            }
        }
    }

    private void refresh(CurrentAccess access) {
        if (access.reload()) {
            rates.removeIdle(System.nanoTime());
            Audit.log(
                    "-",
                    "this node",
                    "the access file was read again: digest " + access.list().digest());
        }
        AccessList now = access.list();
        authenticated.forEach((call, previous) -> {
            if (previous != now && authenticated.replace(call, previous, now)) {
                recheck(call, now);
            }
        });
    }

    private void recheck(AuthContext call, AccessList now) {
        Client before = call.principal().client();
        call.principal(call.principal()
                .withClient(
                        before == null ? null : now.lookUp(before),
                        "the token was revoked while the request was waiting"));
        try {
            call.principal().check(call.permission(), call.uri());
        } catch (Problem.Rejection rejection) {
            call.revoke(audited(rejection, call));
        }
    }

    /**
     * Returns, for {@code /metrics}, the number of requests that would have been rejected if TLS and tokens were
     * enforced; empty if they are.
     */
    public Map<String, Long> insecureRequests() {
        return prefers() ? Map.of("plain", plain.sum(), "tokenless", tokenless.sum()) : Map.of();
    }

    public boolean hasAccessFile() {
        return access != null;
    }

    /** Returns the digest of the access file, or null if there is none. */
    @Nullable
    public String digest() {
        return access == null ? null : access.list().digest();
    }

    /** Writes an administrative request to the audit log, unless it was refused, which has a rate-limited line of its own. */
    public void audit(AuthContext call, Response response) {
        int status = response.status();
        if (access != null && call.permission().audited() && status != FORBIDDEN) {
            byte[] body = call.body();
            boolean logsBody =
                    body.length > 0 && status < 300 && !call.permission().hasPayload();
            String suffix = logsBody ? " " + new String(body, StandardCharsets.UTF_8) : "";
            Audit.log(call.principal().name(), call.peer(), request(call) + " " + status + suffix);
        }
    }

    /** Writes an admin action to the audit log, for routes whose permission does not identify it as one. */
    public void auditAction(AuthContext call, String action) {
        if (access != null) {
            Audit.log(call.principal().name(), call.peer(), action);
        }
    }

    /** Shortens a long request, so that the outcome after it fits into the audit line. */
    private static String request(AuthContext call) {
        String query = call.rawQuery();
        return Audit.shortened(call.summary() + (query.isEmpty() ? "" : "?" + query));
    }

    public static String address(HttpServerExchange exchange) {
        var source = exchange.getSourceAddress();
        return source == null || source.getAddress() == null
                ? "?"
                : source.getAddress().getHostAddress();
    }
}
