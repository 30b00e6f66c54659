package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Servers with TLS, and the clients that trust them. */
final class Https {
    static final TestAuthority AUTHORITY = new TestAuthority("clients");
    private static final Set<String> ADDRESSES = ConcurrentHashMap.newKeySet();

    private Https() {}

    /** The key and certificate of a server on localhost. */
    static Tls tls() {
        try {
            Path file = Files.createTempFile("server", ".pem");
            file.toFile().deleteOnExit();
            return Tls.pem(AUTHORITY.issue("localhost").writeTo(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a builder for an HTTPS server, and registers its address so that {@link RawHttp} uses TLS for it. */
    static HttpAdapterBuilder builder(RaftNode node) {
        return HttpAdapter.builder(node)
                .address(register("localhost:" + FreePorts.one()))
                .tls(tls());
    }

    /** Makes {@link RawHttp} use TLS for the address, and returns it. */
    static String register(String address) {
        ADDRESSES.add(address);
        return address;
    }

    static boolean isAt(String address) {
        return ADDRESSES.contains(address);
    }

    /** Returns a client context that trusts {@link #AUTHORITY}. */
    static SSLContext client() {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            store.setCertificateEntry("authority", AUTHORITY.certificate);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError(e);
        }
    }
}
