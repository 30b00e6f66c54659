package io.raftqueue;

import io.raftqueue.internal.node.ConnectedClient;
import io.raftqueue.internal.remote.ServerAddresses;
import io.raftqueue.internal.tls.ClientTrust;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link RaftQueueClient}. A setter throws {@link IllegalArgumentException} for a bad value, and
 * {@link IllegalStateException} when it is called twice. Not thread-safe.
 */
public final class RaftQueueClientBuilder {
    private static final int LARGEST_BATCH = 16 << 20;

    private @Nullable ServerAddresses servers;
    private @Nullable Tls tls;
    private @Nullable Supplier<@Nullable String> token;
    private @Nullable Duration timeout;
    private @Nullable Integer maxMessageBytes;
    private @Nullable Tracing tracing;

    RaftQueueClientBuilder() {}

    /**
     * The HTTP addresses of nodes of one cluster, such as {@code https://queue1:3000} or {@code localhost:3000}. One text may have
     * several, with commas between them. One is enough, but while that node is away nothing is served; so name all.
     */
    public RaftQueueClientBuilder to(String... servers) {
        this.servers = SetterChecks.once("to", this.servers, ServerAddresses.parse(Arrays.asList(servers)));
        return this;
    }

    /**
     * Whose certificates the servers may have; for {@code https} addresses. Unless set, those that Java trusts. See
     * {@link Tls#trust}.
     */
    public RaftQueueClientBuilder tls(Tls tls) {
        this.tls = SetterChecks.once("tls", this.tls, tls);
        return this;
    }

    /** The token of this client, which the launcher's {@code queue token} makes. None unless set. */
    public RaftQueueClientBuilder token(String token) {
        return token(() -> token);
    }

    /** As {@link #token(String)}, for tokens that change: called for each request, on several threads, and must not block. */
    public RaftQueueClientBuilder token(Supplier<@Nullable String> token) {
        this.token = SetterChecks.once("token", this.token, token);
        return this;
    }

    /** How long a call waits for the cluster, unless it has its own deadline; 10 s unless set. */
    public RaftQueueClientBuilder timeout(Duration timeout) {
        this.timeout = SetterChecks.once("timeout", this.timeout, SetterChecks.duration("timeout", timeout));
        return this;
    }

    /** The largest payload of one message; 1 MiB unless set. The nodes have a limit of their own. */
    public RaftQueueClientBuilder maxMessageBytes(int bytes) {
        this.maxMessageBytes = SetterChecks.once(
                "maxMessageBytes",
                this.maxMessageBytes,
                SetterChecks.between("maxMessageBytes", 1, bytes, LARGEST_BATCH));
        return this;
    }

    /** See {@link RaftNodeBuilder#tracing}. */
    public RaftQueueClientBuilder tracing(Tracing tracing) {
        this.tracing = SetterChecks.once("tracing", this.tracing, tracing);
        return this;
    }

    /**
     * Returns the client. It connects when it is used first, so no server need be there yet.
     *
     * @throws IllegalStateException when {@link #to} was not called, or the certificates of {@link #tls} cannot be used
     */
    public RaftQueueClient open() {
        if (servers == null) {
            throw new IllegalStateException(
                    "to is not set: say where the cluster is, .to(\"http://queue1:3000\", \"http://queue2:3000\")");
        }
        if (tls != null && !servers.https()) {
            throw new IllegalStateException(
                    "tls is set, and the servers have http addresses: begin them with https://");
        }
        Supplier<@Nullable String> shown = token == null ? () -> null : token;
        var client = new ConnectedClient(
                servers.all(),
                servers.https() ? ClientTrust.context(tls) : null,
                shown,
                timeout == null ? Duration.ofSeconds(10) : timeout,
                maxMessageBytes == null ? 1 << 20 : maxMessageBytes,
                LARGEST_BATCH);
        if (tracing != null) {
            client.tracing(tracing);
        }
        return client;
    }
}
