package io.raftqueue.internal.base.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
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
    private static final Duration MAX_WARNING_PERIOD = Duration.ofDays(30);

    X509Certificate leaf() {
        return chain.get(0);
    }

    /**
     * Returns when a certificate of the chain enters the last quarter of its lifetime, or its last 30 days if that is
     * later. Automatic renewal usually happens when a third is left.
     */
    Instant renewBy() {
        return chain.stream()
                .map(Credentials::renewBy)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static Instant renewBy(X509Certificate certificate) {
        Instant end = certificate.getNotAfter().toInstant();
        Duration quarter =
                Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(4);
        return end.minus(quarter.compareTo(MAX_WARNING_PERIOD) < 0 ? quarter : MAX_WARNING_PERIOD);
    }

    /** Returns the earliest expiry time in the chain. */
    Instant expiresAt() {
        return chain.stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }
}
