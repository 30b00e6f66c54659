package io.raftqueue.internal.tls;

import io.raftqueue.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Builds the SSL context that decides which server certificates a client trusts. */
public final class ClientTrust {
    private ClientTrust() {}

    /** Returns the source of the SSL context for each new connection. */
    public static Supplier<SSLContext> of(@Nullable Tls tls) {
        SSLContext context = context(tls);
        return () -> context;
    }

    /**
     * Returns a client's SSL context.
     *
     * @param tls null for the JVM's default trust store
     * @throws IllegalStateException with the cause and the remedy, if the file cannot be used
     */
    public static SSLContext context(@Nullable Tls tls) {
        try {
            if (tls == null) {
                return SSLContext.getDefault();
            }
            Path path = tls.path();
            if (path == null) {
                SSLContext supplied =
                        tls.context() == null ? null : tls.context().get();
                if (supplied == null) {
                    throw new IllegalStateException("Tls.of(…) gave no SSLContext");
                }
                return supplied;
            }
            Path file = Files.isDirectory(path) ? path.resolve(PemFiles.AUTHORITIES) : path;
            List<X509Certificate> all = Pem.parse(file, PemFiles.bytes(file)).certificates();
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
