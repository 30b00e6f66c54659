package io.raftqueue.internal.base.tls;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * A member's identity in a certificate: the URI {@code urn:raftqueue:CLUSTER:ID} or, if the certificate has no such
 * URI, a DNS name. In {@code node01.shop.internal}, the first label is the id and the rest identifies the cluster. In
 * both forms, the id {@code *} matches any id.
 */
record MemberName(String cluster, String id) {
    private static final String URN = "urn:raftqueue:";
    private static final String DOMAIN = "*.";
    private static final int DNS = 2;
    private static final int URI = 6;

    static List<MemberName> of(X509Certificate certificate) {
        var uris = new ArrayList<MemberName>();
        var hosts = new ArrayList<MemberName>();
        for (List<?> name : subjectAltNames(certificate)) {
            String text = String.valueOf(name.get(1));
            if (name.get(0).equals(URI) && text.startsWith(URN)) {
                int colon = text.indexOf(':', URN.length());
                if (colon > 0) {
                    uris.add(new MemberName(
                            decoded(text.substring(URN.length(), colon)), decoded(text.substring(colon + 1))));
                }
            } else if (name.get(0).equals(DNS) && text.indexOf('.') > 0) {
                int dot = text.indexOf('.');
                hosts.add(new MemberName(
                        DOMAIN + text.substring(dot + 1).toLowerCase(Locale.ROOT),
                        text.substring(0, dot).toLowerCase(Locale.ROOT)));
            }
        }
        return uris.isEmpty() ? hosts : uris;
    }

    private static Collection<List<?>> subjectAltNames(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null ? List.of() : names;
        } catch (CertificateParsingException e) {
            return List.of(); // it has no name that this node could verify
        }
    }

    private static String decoded(String part) {
        try {
            return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return part;
        }
    }

    boolean matches(String member) {
        return id.equals("*") || id.equals(cluster.startsWith(DOMAIN) ? member.toLowerCase(Locale.ROOT) : member);
    }

    @Override
    public String toString() {
        return cluster.startsWith(DOMAIN) ? id + cluster.substring(1) : URN + cluster + ":" + id;
    }
}
