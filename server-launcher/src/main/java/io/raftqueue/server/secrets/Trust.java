package io.raftqueue.server.secrets;

import io.raftqueue.internal.base.tls.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Creates TLS contexts that trust only the CAs in a PEM file. */
public final class Trust {
    private Trust() {}

    /**
     * Returns a context for clients without a certificate.
     *
     * @param file may also contain other certificates and a key, as a node's file does
     * @throws IllegalStateException if the file has no certificate
     */
    public static SSLContext contextFor(Path file) throws IOException, GeneralSecurityException {
        List<X509Certificate> all = Pem.certificatesIn(file);
        List<X509Certificate> authorities = all.stream()
                .filter(certificate -> certificate.getBasicConstraints() >= 0)
                .toList();
        if (all.isEmpty()) {
            throw new IllegalStateException("it has no certificate");
        }
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            store.load(null, null);
        } catch (IOException e) {
            throw new IllegalStateException(e); // cannot happen: no stream is read
        }
        // Without a CA in the file, its certificates are trusted directly.
        for (X509Certificate certificate : authorities.isEmpty() ? all : authorities) {
            store.setCertificateEntry(Integer.toString(store.size()), certificate);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
