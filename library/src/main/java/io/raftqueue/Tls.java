package io.raftqueue;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of a node: its certificate and private key, and the certificate authorities (CAs) that it
 * trusts. Members use mutual TLS 1.3 (mTLS). Immutable; an instance can be shared by several nodes and adapters.
 *
 * <p>Files are read at startup and reloaded within two seconds of a change, so certificates can be rotated without a
 * restart. On reload, an invalid file is logged and the previous certificates stay in use. At startup it makes
 * {@link RaftNodeBuilder#start()} throw an {@link IllegalStateException} whose message gives the remedy.
 */
public final class Tls {
    private final @Nullable Path path;
    private final @Nullable Supplier<SSLContext> context;
    private final boolean prefers;

    private Tls(@Nullable Path path, @Nullable Supplier<SSLContext> context, boolean prefers) {
        this.path = path;
        this.context = context;
        this.prefers = prefers;
    }

    /**
     * Loads certificates from PEM files.
     *
     * @param fileOrDirectory either one file with the private key, its certificate chain and the trusted CA
     *     certificates, in any order; or a directory with {@code tls.crt}, {@code tls.key} and {@code ca.crt}, as
     *     written by cert-manager and Kubernetes. The key must be an unencrypted RSA, EC or Ed25519 key
     */
    public static Tls pem(Path fileOrDirectory) {
        return new Tls(Objects.requireNonNull(fileOrDirectory, "fileOrDirectory"), null, false);
    }

    /**
     * Makes a {@link RaftQueueClient} trust servers whose certificates are signed by the given CAs. The file
     * is reread for each new connection, so the CA can be rotated while the client runs.
     *
     * @param authorities a PEM file, such as the {@code ca.pem} that the launcher's {@code queue certs} writes
     */
    public static Tls trust(Path authorities) {
        return pem(authorities);
    }

    /**
     * Uses an application-provided {@code SSLContext}, with its key, certificates and trusted CAs.
     *
     * @param context called at startup, and then every ten seconds on a library thread to pick up new certificates. If
     *     a later call throws or returns null, the previous context stays in use. A client calls it when it connects,
     *     at most every ten seconds
     */
    public static Tls of(Supplier<SSLContext> context) {
        return new Tls(null, Objects.requireNonNull(context, "context"), false);
    }

    /**
     * Returns a copy in permissive mode, for a rolling migration to or from TLS. The node accepts both TLS and
     * plaintext on the same ports, and tries TLS first when it connects. In this mode anyone can still connect without
     * a certificate.
     */
    public Tls prefer() {
        return new Tls(path, context, true);
    }

    /** Returns whether plaintext connections are also accepted. */
    public boolean prefers() {
        return prefers;
    }

    /** Returns the file or directory passed to {@link #pem}, or null. */
    public @Nullable Path path() {
        return path;
    }

    /** Returns the supplier passed to {@link #of}, or null. */
    public @Nullable Supplier<SSLContext> context() {
        return context;
    }

    @Override
    public String toString() {
        return (path == null ? "Tls.of(…)" : "Tls.pem(" + path + ")") + (prefers ? ".prefer()" : "");
    }
}
