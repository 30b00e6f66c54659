package io.raftqueue.internal.tls;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A node's certificates, and whom it trusts.
 *
 * @param chain the node's certificate, followed by the intermediate certificates
 * @param members the context for peer connections, with mutual authentication
 * @param https the context for clients, which need no certificate
 * @param trust decides who is a member; null for a server that serves only clients
 */
record Credentials(
        List<X509Certificate> chain,
        SSLContext members,
        SSLContext https,
        @Nullable MemberTrust trust) {

    X509Certificate leaf() {
        return chain.get(0);
    }

    /** Returns the earliest expiry time in the chain. */
    Instant expiresAt() {
        return chain.stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }
}
