package io.raftqueue.server.secrets;

import io.raftqueue.internal.tls.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Makes clients that trust the CAs of a PEM file, and nobody else. */
public final class Trust {
    private Trust() {}

    /**
     * A context for clients without a certificate.
     *
     * @param file may have other certificates and a key, too, such as the file of a node
     * @throws IllegalStateException if it has no certificate
     */
    public static SSLContext in(Path file) throws IOException, GeneralSecurityException {
        List<X509Certificate> all = Pem.select("CERTIFICATE", file).certificates();
        List<X509Certificate> authorities =
                all.stream().filter(each -> each.getBasicConstraints() >= 0).toList();
        if (all.isEmpty()) {
            throw new IllegalStateException("it has no certificate");
        }
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            store.load(null, null);
        } catch (IOException e) {
            throw new IllegalStateException(e); // nothing is read
        }
        // One that is its own authority is trusted as such.
        for (X509Certificate each : authorities.isEmpty() ? all : authorities) {
            store.setCertificateEntry(Integer.toString(store.size()), each);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
