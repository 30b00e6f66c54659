package io.raftqueue;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.tls.ClientTrust;
import io.raftqueue.internal.base.tls.TokenFile;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.spi.SizeLimit;
import io.raftqueue.internal.node.ConnectedClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link RaftQueueClient}. A setter throws {@link IllegalArgumentException} for an invalid value, and
 * {@link IllegalStateException} if it is called twice. Not thread-safe.
 */
public final class RaftQueueClientBuilder {
    private @Nullable ServerAddresses servers;
    private @Nullable Tls tls;
    private @Nullable Supplier<@Nullable String> token;
    private @Nullable Duration timeout;
    private @Nullable Integer maxMessageBytes;
    private @Nullable Tracing tracing;

    RaftQueueClientBuilder() {}

    /**
     * Sets the HTTP addresses of the cluster's nodes, such as {@code https://queue1:3000} or {@code localhost:3000}, or
     * that of a proxy, such as {@code https://example.com/queue}. An argument may be a comma-separated list. One
     * address is enough, but to allow failover list all nodes, or use a DNS name that resolves to all of them.
     *
     * <p>An address without a scheme needs a port, and implies {@code http}. All addresses must have the same scheme,
     * and none may have a user name, a query or a fragment. A proxy must strip the path prefix. Redirects are not
     * followed, because they would send the token to another address.
     */
    public RaftQueueClientBuilder to(String... servers) {
        this.servers = SetterChecks.once("to", this.servers, ServerAddresses.parse(Arrays.asList(servers)));
        return this;
    }

    /**
     * Sets the certificate authorities to trust for {@code https} addresses. Defaults to the JVM's trust store. See
     * {@link Tls#trust}.
     */
    public RaftQueueClientBuilder tls(Tls tls) {
        this.tls = SetterChecks.once("tls", this.tls, tls);
        return this;
    }

    /**
     * Sets the bearer token for authentication, as created by the launcher's {@code queue token}. By default no token
     * is sent.
     */
    public RaftQueueClientBuilder token(String token) {
        return token(new FixedToken(token));
    }

    /**
     * Like {@link #token(String)}, for rotating tokens. The supplier is called for each request, from several threads,
     * and must not block.
     */
    public RaftQueueClientBuilder token(Supplier<@Nullable String> token) {
        this.token = SetterChecks.once("token", this.token, token);
        return this;
    }

    /**
     * Like {@link #token(String)}, with the token in a file, such as a mounted Kubernetes secret. A changed file takes
     * effect within a second. While the file is missing, empty or malformed, the previous token stays in use.
     *
     * @throws IllegalStateException if the file has no token now, or a token is already set
     * @since 0.3.0
     */
    public RaftQueueClientBuilder tokenFile(Path file) {
        return token(TokenFile.watch(Objects.requireNonNull(file, "file")));
    }

    /** Sets the default timeout: how long a call waits for the cluster. Defaults to 10 s. */
    public RaftQueueClientBuilder timeout(Duration timeout) {
        this.timeout = SetterChecks.once("timeout", this.timeout, SetterChecks.duration("timeout", timeout));
        return this;
    }

    /** Sets the maximum payload size in bytes. Defaults to 1 MiB. The nodes also enforce their own limit. */
    public RaftQueueClientBuilder maxMessageBytes(int bytes) {
        this.maxMessageBytes = SetterChecks.once(
                "maxMessageBytes",
                this.maxMessageBytes,
                SetterChecks.between("maxMessageBytes", 1, bytes, SizeLimit.MAX_PAYLOAD_BYTES));
        return this;
    }

    /** See {@link RaftNodeBuilder#tracing}. */
    public RaftQueueClientBuilder tracing(Tracing tracing) {
        this.tracing = SetterChecks.once("tracing", this.tracing, tracing);
        return this;
    }

    /**
     * Creates the client. It connects lazily, so the servers do not have to be running yet.
     *
     * @throws IllegalStateException if {@link #to} was not called, or the certificates of {@link #tls} are unusable
     */
    public RaftQueueClient open() {
        if (servers == null) {
            throw new IllegalStateException("to is not set: set the server addresses with .to(\"http://queue1:3000\", "
                    + "\"http://queue2:3000\")");
        }
        if (tls != null && !servers.https()) {
            throw new IllegalStateException("tls is set, but the servers have http addresses: use https://");
        }
        Supplier<@Nullable String> tokenSupplier = token == null ? FixedToken.NONE : token;
        var client = new ConnectedClient(
                servers.all(),
                servers.https() ? ClientTrust.of(tls) : null,
                tokenSupplier,
                timeout == null ? Duration.ofSeconds(10) : timeout,
                maxMessageBytes == null ? 1 << 20 : maxMessageBytes,
                SizeLimit.MAX_BATCH_BYTES,
                Clock.SYSTEM);
        if (tracing != null) {
            client.tracing(tracing);
        }
        return client;
    }
}
