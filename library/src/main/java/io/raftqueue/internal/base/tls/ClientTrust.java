package io.raftqueue.internal.base.tls;

import io.raftqueue.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Builds the SSL context that decides which server certificates a client trusts. */
public final class ClientTrust {
    private ClientTrust() {}

    /**
     * Returns the source of the SSL context for each new connection. It rereads a CA file on each call, which costs
     * little beside a handshake, and keeps the previous context if the file is unusable.
     *
     * @param tls null for the JVM's default trust store
     * @throws IllegalStateException with the cause and the remedy, if the file cannot be used now
     */
    public static Supplier<SSLContext> of(@Nullable Tls tls) {
        if (tls == null) {
            SSLContext standard = defaultContext();
            return () -> standard;
        }
        Path path = tls.path();
        if (path == null) {
            return new Reloading<>(
                    "SSLContext",
                    supplied(tls),
                    () -> supplied(tls),
                    Duration.ofSeconds(NodeTls.CONTEXT_CHECK_SECONDS));
        }
        Path file = Files.isDirectory(path) ? path.resolve(PemFiles.AUTHORITIES) : path;
        var files = new ReloadableFiles<SSLContext>(
                () -> Map.of(file, PemFiles.bytes(file)),
                contents -> trusting(tls, file, contents.values().iterator().next()));
        SSLContext initial = files.load();
        if (!Files.isRegularFile(file)) {
            return () -> initial; // reading a pipe again would block
        }
        return new Reloading<>("CA file", initial, files::reloadIfChanged, Duration.ZERO);
    }

    private static SSLContext defaultContext() {
        try {
            return SSLContext.getDefault();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JVM's trust store cannot be used: " + e.getMessage(), e);
        }
    }

    private static SSLContext supplied(Tls tls) {
        SSLContext context = tls.context() == null ? null : tls.context().get();
        if (context == null) {
            throw new IllegalStateException("Tls.of(…) gave no SSLContext");
        }
        return context;
    }

    private static SSLContext trusting(Tls tls, Path file, byte[] contents) {
        try {
            List<X509Certificate> all = Pem.parse(file, contents).certificates();
            List<X509Certificate> trusted = all.stream()
                    .filter(certificate ->
                            certificate.getBasicConstraints() >= 0 || PemFiles.isSignedBy(certificate, certificate))
                    .toList();
            if (trusted.isEmpty()) {
                throw new IllegalStateException(file
                        + " has no certificate of an authority: give the ca.pem that \"queue certs\" wrote, or that of"
                        + " the CA that signed those of the servers");
            }
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {PemFiles.authorities(trusted)}, null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("the certificates of " + tls + " cannot be used: " + e.getMessage(), e);
        }
    }
}
