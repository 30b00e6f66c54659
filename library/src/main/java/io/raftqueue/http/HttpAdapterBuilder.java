package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.internal.access.CurrentAccess;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.internal.http.server.UndertowServer;
import io.raftqueue.internal.spi.NodeInternals;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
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
    private static final String NEEDED = "io.undertow.Undertow";
    private static final int LARGEST_BODY = 64 << 20;

    private final RaftNode node;
    private @Nullable String address;
    private @Nullable Integer bodyLimit;
    private @Nullable Boolean insecure;
    private @Nullable Set<String> names;
    private @Nullable Path access;
    private @Nullable Tls tls;

    /** Whether {@link #tls} was called, perhaps with null. */
    private @Nullable Boolean ownTls;

    private UnaryOperator<Limits> tuning = UnaryOperator.identity();

    HttpAdapterBuilder(RaftNode node) {
        this.node = node;
    }

    /**
     * {@code host:port} to listen on; {@code localhost:3000} unless set. {@code :3000} means all interfaces, and port 0
     * any free port.
     */
    public HttpAdapterBuilder address(String address) {
        HostPort.parse("address", address, HostPort.Use.TO_LISTEN_ANYWHERE);
        this.address = once("address", this.address, address);
        return this;
    }

    /** The largest body of a request in bytes, up to 64 MiB; 1 MiB unless set. A larger body gets the answer 413. */
    public HttpAdapterBuilder bodyLimit(int bytes) {
        if (bytes < 1 || bytes > LARGEST_BODY) {
            throw new IllegalArgumentException("bodyLimit is " + bytes + ": it is 1 to " + LARGEST_BODY);
        }
        this.bodyLimit = once("bodyLimit", this.bodyLimit, bytes);
        return this;
    }

    /**
     * Allows an address that other machines can reach; false unless set.
     *
     * @param insecure true if everybody who reaches the address may send, receive, and change the membership
     */
    public HttpAdapterBuilder insecure(boolean insecure) {
        this.insecure = once("insecure", this.insecure, insecure);
        return this;
    }

    /**
     * Speaks HTTPS with this certificate (TLS 1.2 and 1.3), which browsers and clients must trust; unless set, with that
     * of the node, if it has one. Clients need no certificate. A plain request gets the answer 400, except with
     * {@link Tls#prefer()}: then it is served, and nobody needs a token yet. {@link #start()} throws
     * IllegalStateException for bad files.
     *
     * @param tls null for plain HTTP, though the node has a certificate: for a proxy that ends TLS
     */
    public HttpAdapterBuilder tls(@Nullable Tls tls) {
        this.ownTls = once("tls", this.ownTls, true);
        this.tls = tls;
        return this;
    }

    /**
     * Lets in only clients whose tokens are in this file, and lets them do only what it says; without it, everybody who
     * reaches the address may do everything. The launcher's {@code queue token NAME ROLES} makes a token and adds its
     * line:
     *
     * <pre>
     * shop   sha256:9f86d0…  send          orders*  rate=100/s
     * worker sha256:60303a…  receive,send  orders*
     * ops    sha256:fd61a0…  admin
     * </pre>
     *
     * <p>Roles are {@code send}, {@code receive}, {@code browse} and {@code admin}. A changed file is read within about
     * two seconds. If it is bad, empty or missing then, that is logged, and what it said before stays. {@link #start()}
     * throws IllegalArgumentException for a bad file.
     */
    public HttpAdapterBuilder access(Path file) {
        this.access = once("access", this.access, file);
        return this;
    }

    /**
     * Host names by which browsers may reach this server, such as {@code queue1.internal}; none unless set. Browsers
     * may always use localhost, IP addresses and the host of {@link #address}. Other names are refused, because their
     * owner could point them at this server and use it from his pages. Other clients may use any name.
     */
    public HttpAdapterBuilder names(String... hosts) {
        for (String host : hosts) {
            if (!host.matches("[A-Za-z0-9._-]{1,253}")) {
                throw new IllegalArgumentException(
                        "name \"" + host + "\" is no host name, such as queue1.internal, without a port");
            }
        }
        this.names = once("names", this.names, Set.of(hosts));
        return this;
    }

    /** For tests: changes the limits. */
    HttpAdapterBuilder tuned(UnaryOperator<Limits> tuning) {
        this.tuning = tuning;
        return this;
    }

    private static <V> V once(String setting, @Nullable V old, V value) {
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
                    "address " + address + ": its host is unknown: give a name or address of this machine");
        }
        return resolved;
    }

    /**
     * Starts listening.
     *
     * @throws IllegalArgumentException when other machines can reach the address, and neither {@link #insecure} was set
     *     nor both {@link #tls} and {@link #access}; or when its host is unknown
     * @throws IllegalStateException when Undertow is missing, or when the server cannot listen on the address, for
     *     example because it is in use
     */
    public HttpAdapter start() {
        HostPort listen = HostPort.parse(
                "address", address == null ? "localhost:3000" : address, HostPort.Use.TO_LISTEN_ANYWHERE);
        InetSocketAddress socketAddress = resolve(listen);
        NodeTls members = NodeInternals.of(node).tls();
        boolean encrypted = ownTls == null ? members != null : tls != null;
        boolean prefers = ownTls == null ? members != null && members.prefers() : tls != null && tls.prefers();
        if (!socketAddress.getAddress().isLoopbackAddress()
                && !Boolean.TRUE.equals(insecure)
                && !(encrypted && access != null && !prefers)) {
            throw new IllegalArgumentException("address " + listen + " can be reached by other machines, and there is "
                    + (prefers
                            ? "no need of TLS and tokens yet with prefer()"
                            : encrypted
                                    ? "no authentication"
                                    : access != null ? "no encryption" : "neither encryption nor" + " authentication")
                    + ": give .tls(Tls.pem(Path.of(\"certs/node01.pem\"))) and .access(Path.of(\"access.txt\")), with"
                    + " files that \"queue certs\" and \"queue token\" make; or listen on localhost; or let everybody in"
                    + " by insecure(true) (the launcher's -insecure)");
        }
        try {
            Class.forName(NEEDED, false, HttpAdapterBuilder.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("HttpAdapter needs io.undertow:undertow-core on the class path", e);
        }
        CurrentAccess clients = access == null ? null : new CurrentAccess(access);
        NodeTls own = tls == null ? null : NodeTls.ofServer(tls);
        if (clients != null && members != null) {
            members.lockOut(clients::refuses);
        }
        Limits limits = Limits.usual(bodyLimit == null ? Limits.DEFAULT_BODY_BYTES : bodyLimit);
        return new HttpAdapter(UndertowServer.start(
                node,
                listen,
                socketAddress,
                tuning.apply(limits),
                names == null ? Set.of() : names,
                new AccessControl(clients, ownTls == null ? members : own, own != null),
                List.of(new RestApi(node))));
    }
}
