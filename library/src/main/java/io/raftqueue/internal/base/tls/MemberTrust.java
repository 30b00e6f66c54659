package io.raftqueue.internal.base.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Decides which certificates belong to members of the same cluster, and explains why others do not. It checks again
 * after each handshake and each reload, because the JDK does not verify the certificate of a resumed session.
 */
final class MemberTrust extends X509ExtendedTrustManager {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";

    private final @Nullable X509ExtendedTrustManager authorities;
    private final Set<String> clusters;

    /**
     * @param authorities null if the application's context verifies them in the handshake
     * @param localCertificate this node's certificate
     * @param id this node's id; empty if it is not known yet
     * @throws CertificateException with the remedy, if the local certificate does not name this node
     */
    MemberTrust(@Nullable X509ExtendedTrustManager authorities, X509Certificate localCertificate, String id)
            throws CertificateException {
        this.authorities = authorities;
        List<MemberName> names = MemberName.of(localCertificate);
        this.clusters = names.stream()
                .filter(name -> id.isEmpty() || name.matches(id))
                .map(MemberName::cluster)
                .collect(Collectors.toSet());
        if (clusters.isEmpty()) {
            String wanted = id.isEmpty() ? "ID" : id;
            throw new CertificateException("its certificate is for " + (names.isEmpty() ? "no member" : text(names))
                    + ", and this node is " + wanted + ": give each node a certificate of its own, with the URI"
                    + " urn:raftqueue:CLUSTER:" + wanted + " (the same CLUSTER on all), or the DNS name " + wanted
                    + ".DOMAIN");
        }
    }

    /**
     * Verifies the chain, and returns the names that it gives its owner in this cluster.
     *
     * @throws CertificateException with the cause and the remedy
     */
    List<MemberName> verifyMember(X509Certificate[] chain, boolean isClient) throws CertificateException {
        Instant now = Instant.now();
        for (X509Certificate certificate : chain) {
            Instant from = certificate.getNotBefore().toInstant();
            Instant until = certificate.getNotAfter().toInstant();
            if (now.isAfter(until)) {
                throw new CertificateException(
                        "its certificate expired at " + until + ": give it a new one of the same authority");
            } else if (now.isBefore(from)) {
                // The current time is omitted, so that one cause has one text and is logged once.
                throw new CertificateException("its certificate is valid only from " + from
                        + " on, which is in the future here: compare the clocks of both machines");
            }
        }
        verifyAuthority(chain, isClient);
        List<MemberName> names = MemberName.of(chain[0]);
        List<MemberName> inCluster =
                names.stream().filter(name -> clusters.contains(name.cluster())).toList();
        if (inCluster.isEmpty()) {
            throw new CertificateException("its certificate is for " + (names.isEmpty() ? "no member" : text(names))
                    + ", and this node is in cluster " + String.join(" or ", clusters)
                    + ": use certificates that name this cluster");
        }
        return inCluster;
    }

    private void verifyAuthority(X509Certificate[] chain, boolean isClient) throws CertificateException {
        if (authorities == null) {
            return;
        }
        try {
            if (isClient) {
                authorities.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
            } else {
                authorities.checkServerTrusted(chain, "UNKNOWN");
            }
        } catch (CertificateException e) {
            requireKeyUsage(chain[0], isClient);
            String signer = chain[chain.length - 1].getIssuerX500Principal().getName();
            String trusted = Stream.of(authorities.getAcceptedIssuers())
                    .map(certificate -> certificate.getSubjectX500Principal().getName())
                    .distinct()
                    .collect(Collectors.joining(" or "));
            String cause = trusted.contains(signer)
                    ? "its certificate is not accepted, though it names the authority " + signer
                            + ", which this node trusts: that is another one of the same name, or the certificate is not"
                            + " for both servers and clients (" + e.getMessage() + ")"
                    : "its certificate is signed by " + signer + ", and this node trusts "
                            + (trusted.isEmpty() ? "no authority" : "only " + trusted);
            throw new CertificateException(
                    cause
                            + ": use certificates of one authority, or add that authority's certificate to those that this"
                            + " node trusts",
                    e);
        }
    }

    private static void requireKeyUsage(X509Certificate certificate, boolean isClient) throws CertificateException {
        List<String> usages = certificate.getExtendedKeyUsage();
        if (usages != null && !usages.contains(ANY_USAGE) && !usages.contains(isClient ? CLIENT_AUTH : SERVER_AUTH)) {
            throw new CertificateException(
                    "its certificate lacks the extended key usage " + (isClient ? "clientAuth" : "serverAuth")
                            + ": members connect to each other, so issue it with both serverAuth and clientAuth");
        }
    }

    static String text(List<MemberName> names) {
        return names.stream().map(MemberName::toString).collect(Collectors.joining(", "));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        verifyMember(chain, true);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        verifyMember(chain, true);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        verifyMember(chain, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        verifyMember(chain, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        verifyMember(chain, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        verifyMember(chain, false);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities == null ? new X509Certificate[0] : authorities.getAcceptedIssuers();
    }
}
