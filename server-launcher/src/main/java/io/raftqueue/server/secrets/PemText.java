package io.raftqueue.server.secrets;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The text around keys and certificates (RFC 7468), as far as this package writes it. */
final class PemText {
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");
    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, new byte[] {'\n'});

    private PemText() {}

    static String of(X509Certificate certificate) throws GeneralSecurityException {
        return block("CERTIFICATE", certificate.getEncoded());
    }

    static String of(PrivateKey key) {
        return block("PRIVATE KEY", key.getEncoded());
    }

    private static String block(String label, byte[] content) {
        return "-----BEGIN " + label + "-----\n" + LINES.encodeToString(content) + "\n-----END " + label + "-----\n";
    }

    /** The certificates in the text, in their order. */
    static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
        var factory = CertificateFactory.getInstance("X.509");
        var certificates = new ArrayList<X509Certificate>();
        for (byte[] content : find("CERTIFICATE", text)) {
            certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(content)));
        }
        return certificates;
    }

    /** The first certificate in the text, if it has one. */
    static Optional<X509Certificate> certificate(String text) throws GeneralSecurityException {
        return certificates(text).stream().findFirst();
    }

    /** The first key in the text, if it has one of the kind that {@link Authority} makes. */
    static Optional<PrivateKey> key(String text) throws GeneralSecurityException {
        List<byte[]> found = find("PRIVATE KEY", text);
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of(KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(found.get(0))));
    }

    private static List<byte[]> find(String label, String text) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> block.group(1).equals(label))
                .map(block -> Base64.getMimeDecoder().decode(block.group(2).getBytes(StandardCharsets.US_ASCII)))
                .toList();
    }
}
