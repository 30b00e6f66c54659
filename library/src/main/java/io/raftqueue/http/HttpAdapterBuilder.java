package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.internal.http.server.UndertowServer;
import io.raftqueue.internal.http.sqs.SqsApi;
import io.raftqueue.internal.model.spi.InternalNode;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Builds and starts an {@link HttpAdapter}. A setter throws {@link IllegalArgumentException} for a bad value, and
 * {@link IllegalStateException} when it is called twice. Not thread-safe.
 */
public final class HttpAdapterBuilder {
    private static final String UNDERTOW_CLASS = "io.undertow.Undertow";
    private static final int MAX_BODY_BYTES = 64 << 20;

    private final RaftNode node;
    private @Nullable String address;
    private @Nullable Integer bodyLimit;
    private @Nullable Boolean insecure;
    private @Nullable Set<String> names;
    private @Nullable Path access;
    private @Nullable Tls tls;

    /** Whether {@link #tls} was called, possibly with null. */
    private @Nullable Boolean tlsOverridden;

    private UnaryOperator<Limits> tuning = UnaryOperator.identity();

    HttpAdapterBuilder(RaftNode node) {
        this.node = node;
    }

    /**
     * Sets the {@code host:port} to listen on; the default is {@code localhost:3000}. {@code :3000} means all
     * interfaces, and port 0 any free port.
     */
    public HttpAdapterBuilder address(String address) {
        HostPort.parse("address", address, HostPort.Use.BIND_ANY_PORT);
        this.address = setOnce("address", this.address, address);
        return this;
    }

    /**
     * Sets the maximum size of a request body in bytes, up to 64 MiB; the default is 1 MiB. A larger body is rejected
     * with 413.
     */
    public HttpAdapterBuilder bodyLimit(int bytes) {
        if (bytes < 1 || bytes > MAX_BODY_BYTES) {
            throw new IllegalArgumentException("bodyLimit is " + bytes + ": it must be 1 to " + MAX_BODY_BYTES);
        }
        this.bodyLimit = setOnce("bodyLimit", this.bodyLimit, bytes);
        return this;
    }

    /**
     * Allows listening on an address that other machines can reach without TLS and authentication; the default is
     * false.
     *
     * @param insecure true to let anyone who can reach the address send, receive, and change the membership
     */
    public HttpAdapterBuilder insecure(boolean insecure) {
        this.insecure = setOnce("insecure", this.insecure, insecure);
        return this;
    }

    /**
     * Serves HTTPS (TLS 1.2 and 1.3) with this certificate, which browsers and clients must trust. The default is the
     * node's certificate, if it has one. Clients need no certificate. A plain HTTP request is rejected with 400, except
     * with {@link Tls#prefer()}, which serves it and does not require tokens yet. {@link #start()} throws
     * IllegalStateException if the files are invalid.
     *
     * @param tls null to serve plain HTTP even though the node has a certificate, for use behind a proxy that
     *     terminates TLS
     */
    public HttpAdapterBuilder tls(@Nullable Tls tls) {
        this.tlsOverridden = setOnce("tls", this.tlsOverridden, true);
        this.tls = tls;
        return this;
    }

    /**
     * Requires clients to authenticate with a token listed in this access file, and limits them to the roles that it
     * grants. Without an access file, anyone who can reach the address has full access. The launcher's {@code queue
     * token NAME ROLES} creates a token and adds its line:
     *
     * <pre>
     * shop   sha256:9f86d0…  send          orders*  rate=100/s
     * worker sha256:60303a…  receive,send  orders*
     * ops    sha256:fd61a0…  admin
     * </pre>
     *
     * <p>The roles are {@code send}, {@code receive}, {@code browse} and {@code admin}. The file is reloaded within
     * about two seconds of a change. If it is then invalid, empty or missing, the problem is logged and the previous
     * contents stay in effect. {@link #start()} throws IllegalArgumentException if the file is invalid.
     */
    public HttpAdapterBuilder access(Path file) {
        this.access = setOnce("access", this.access, file);
        return this;
    }

    /**
     * Sets additional host names that browsers may use to reach this server, such as {@code queue1.internal}; the
     * default is none. Browsers may always use localhost, IP addresses and the host of {@link #address}. Other names
     * are rejected to prevent DNS rebinding. Clients other than browsers may use any name.
     */
    public HttpAdapterBuilder names(String... hosts) {
        for (String host : hosts) {
            if (!host.matches("[A-Za-z0-9._-]{1,253}")) {
                throw new IllegalArgumentException(
                        "name \"" + host + "\" is not a host name: use one such as queue1.internal, without a port");
            }
        }
        this.names = setOnce("names", this.names, Set.of(hosts));
        return this;
    }

    /** Adjusts the limits. Visible for testing. */
    HttpAdapterBuilder tuned(UnaryOperator<Limits> tuning) {
        this.tuning = tuning;
        return this;
    }

    private static <V> V setOnce(String setting, @Nullable V old, V value) {
        if (old != null) {
            throw new IllegalStateException(setting + " was already set to " + old + "; it is set once, so " + value
                    + " is refused: remove one of the two calls");
        }
        return value;
    }

    private static InetSocketAddress resolve(HostPort address) {
        InetSocketAddress resolved = address.resolve();
        if (resolved.isUnresolved()) {
            throw new IllegalArgumentException(
                    "address " + address + ": its host is unknown: use a name or address of this machine");
        }
        return resolved;
    }

    /**
     * Starts listening.
     *
     * @throws IllegalArgumentException if the host is unknown, or if other machines can reach the address and neither
     *     {@link #insecure} nor both {@link #tls} and {@link #access} are set
     * @throws IllegalStateException if Undertow is missing, or if the server cannot listen on the address, for example
     *     because it is in use
     */
    public HttpAdapter start() {
        HostPort listen =
                HostPort.parse("address", address == null ? "localhost:3000" : address, HostPort.Use.BIND_ANY_PORT);
        InetSocketAddress socketAddress = resolve(listen);
        InternalNode served = InternalNode.of(node);
        NodeTls peerTls = served.tls();
        // The clients of a wrapped node use plain HTTP unless tls() is set: earlier releases inherited nothing there.
        NodeTls nodeTls = served.isWrapped() ? null : peerTls;
        boolean encrypted = tlsOverridden == null ? nodeTls != null : tls != null;
        boolean prefers =
                tlsOverridden == null ? nodeTls != null && nodeTls.allowsPlaintext() : tls != null && tls.prefers();
        if (!socketAddress.getAddress().isLoopbackAddress()
                && !Boolean.TRUE.equals(insecure)
                && !(encrypted && access != null && !prefers)) {
            throw new IllegalArgumentException("address " + listen + " can be reached by other machines, and there is "
                    + (prefers
                            ? "no enforcement of TLS and tokens with prefer()"
                            : encrypted
                                    ? "no authentication"
                                    : access != null ? "no encryption" : "neither encryption nor" + " authentication")
                    + ": set .tls(Tls.pem(Path.of(\"certs/node01.pem\"))) and "
                    + ".access(Path.of(\"access.txt\")), with files created by \"queue certs\" and \"queue "
                    + "token\"; or listen on localhost; or allow unauthenticated access with insecure(true)"
                    + " (the launcher's -insecure)");
        }
        try {
            Class.forName(UNDERTOW_CLASS, false, HttpAdapterBuilder.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("HttpAdapter needs io.undertow:undertow-core on the class path", e);
        }
        CurrentAccess clients = access == null ? null : new CurrentAccess(access);
        NodeTls serverTls = tls == null ? null : NodeTls.ofServer(tls);
        if (clients != null && peerTls != null) {
            peerTls.lockOut(clients::refuses);
        }
        Limits limits = Limits.defaults(bodyLimit == null ? Limits.DEFAULT_BODY_BYTES : bodyLimit);
        return new HttpAdapter(UndertowServer.start(
                node,
                listen,
                socketAddress,
                tuning.apply(limits),
                names == null ? Set.of() : names,
                new AccessControl(clients, tlsOverridden == null ? nodeTls : serverTls, serverTls != null),
                List.of(new RestApi(served), new SqsApi(served))));
    }
}
