package io.raftqueue.internal.base.tls;

import io.raftqueue.internal.base.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys and certificates of one PEM file, in their order.
 *
 * @param file for error messages
 */
public record Pem(Path file, List<PrivateKey> keys, List<X509Certificate> certificates) {
    private static final Pattern BLOCK = Pattern.compile(
            "-----BEGIN ([A-Z0-9 ]+)-----(.*?)(?:-----END \\1-----|(?=-----BEGIN )|\\z)", Pattern.DOTALL);
    private static final Pattern END = Pattern.compile("-----END [A-Z0-9 ]+-----\\z");

    private static final byte[] VERSION_0 = {Der.INTEGER, 1, 0};
    /** The algorithm identifiers of RSA and EC in a PKCS#8 key; RSA has an empty parameter. */
    private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");

    private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

    /**
     * @throws IllegalStateException with the cause and the remedy, if the file holds something else
     */
    static Pem parse(Path file, byte[] bytes) {
        String text = PemFiles.text(file, bytes);
        var keys = new ArrayList<PrivateKey>();
        var certificates = new ArrayList<X509Certificate>();
        Matcher block = BLOCK.matcher(text);
        while (block.find()) {
            String type = block.group(1);
            if (!END.matcher(block.group()).find()) {
                throw new IllegalStateException(
                        file + " is truncated: it has a BEGIN " + type + " without its END; copy the file again");
            }
            read(file, type, block.group(2), keys, certificates);
        }
        if (keys.isEmpty() && certificates.isEmpty() && !text.isBlank()) {
            throw new IllegalStateException(
                    file + " is not a PEM file, which has lines like -----BEGIN CERTIFICATE-----: if it is "
                            + "PKCS#12 (.p12, .pfx), convert it: openssl pkcs12 -nodes -in " + file + " -out node.pem");
        }
        return new Pem(file, keys, certificates);
    }

    /**
     * Reads the certificates of a file and ignores the rest, which may be an encrypted key.
     *
     * @throws IllegalStateException if a certificate is damaged
     */
    public static List<X509Certificate> certificatesIn(Path file) throws IOException {
        return select(file, "CERTIFICATE", Integer.MAX_VALUE).certificates();
    }

    /**
     * Reads the first PKCS#8 key of a file and ignores the rest.
     *
     * @throws IllegalStateException if that key is damaged
     */
    public static Optional<PrivateKey> firstKeyIn(Path file) throws IOException {
        return select(file, "PRIVATE KEY", 1).keys().stream().findFirst();
    }

    /**
     * Reads the first blocks with a label. Lenient, as RFC 7468 recommends and the released commands are: it ignores
     * characters outside Base64, and skips blocks that are incomplete or have headers.
     */
    private static Pem select(Path file, String label, int maxBlocks) throws IOException {
        var keys = new ArrayList<PrivateKey>();
        var certificates = new ArrayList<X509Certificate>();
        Matcher block = BLOCK.matcher(TextFile.read(file));
        while (keys.size() + certificates.size() < maxBlocks && block.find()) {
            String body = block.group(2);
            if (block.group(1).equals(label) && END.matcher(block.group()).find() && !body.contains("-")) {
                read(file, label, body.replaceAll("[^A-Za-z0-9+/=]", ""), keys, certificates);
            }
        }
        return new Pem(file, keys, certificates);
    }

    private static void read(
            Path file, String type, String body, List<PrivateKey> keys, List<X509Certificate> certificates) {
        try {
            read(type, body, keys, certificates);
        } catch (IllegalArgumentException | GeneralSecurityException e) {
            throw new IllegalStateException(file + ", " + type + ": " + e.getMessage(), e);
        }
    }

    private static void read(String type, String body, List<PrivateKey> keys, List<X509Certificate> certificates)
            throws GeneralSecurityException {
        switch (type) {
            case "CERTIFICATE", "X509 CERTIFICATE" -> certificates.add(certificate(decoded(body)));
            case "PRIVATE KEY" -> keys.add(key(decoded(body)));
            case "RSA PRIVATE KEY" -> keys.add(key(pkcs8(RSA, decoded(body))));
            case "EC PRIVATE KEY" -> {
                byte[] old = decoded(body);
                keys.add(key(pkcs8(ecWithCurve(old), old)));
            }
            case "ENCRYPTED PRIVATE KEY" -> throw encrypted();
            case "EC PARAMETERS", "DH PARAMETERS" -> {
                // openssl writes them before a key, which also contains them
            }
            case "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST" ->
                throw new IllegalArgumentException(
                        "this is only the request for a certificate: have it signed, and put the certificate here");
            default -> throw new IllegalArgumentException("this is not used here: remove it from the file");
        }
    }

    private static IllegalArgumentException encrypted() {
        return new IllegalArgumentException(
                "the key is encrypted, and passwords are not supported: write it without one, openssl pkey -in "
                        + "old.key -out new.key, and let only this node's user read it");
    }

    private static byte[] decoded(String body) {
        if (body.contains("Proc-Type:") && body.contains("ENCRYPTED")) {
            throw encrypted();
        }
        try {
            return Base64.getDecoder().decode(body.replaceAll("\\s", ""));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("its lines are damaged; copy the file again", e);
        }
    }

    private static X509Certificate certificate(byte[] der) throws CertificateException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException e) {
            throw new CertificateException("its lines are damaged; copy the file again", e);
        }
    }

    private static byte[] pkcs8(byte[] algorithm, byte[] key) {
        return Der.value(Der.SEQUENCE, VERSION_0, Der.value(Der.SEQUENCE, algorithm), Der.value(Der.OCTETS, key));
    }

    /** Returns the algorithm identifier of a SEC 1 key, which names its curve after the private value. */
    private static byte[] ecWithCurve(byte[] key) {
        Der fields = new Der(new Der(key).next(Der.SEQUENCE));
        fields.next(Der.INTEGER);
        fields.next(Der.OCTETS);
        if (!fields.hasNext(0xa0)) {
            throw new IllegalArgumentException(
                    "the key does not name its curve: convert it, openssl pkcs8 -topk8 -nocrypt -in "
                            + "old.key -out new.key");
        }
        byte[] curve = fields.next(0xa0);
        byte[] both = new byte[EC.length + curve.length];
        System.arraycopy(EC, 0, both, 0, EC.length);
        System.arraycopy(curve, 0, both, EC.length, curve.length);
        return both;
    }

    private static PrivateKey key(byte[] pkcs8) throws GeneralSecurityException {
        for (String algorithm : List.of("EC", "RSA", "EdDSA")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException e) {
                // try the next algorithm
            }
        }
        throw new InvalidKeySpecException(
                "the key is damaged, or neither RSA nor EC (P-256, P-384, P-521) nor Ed25519");
    }
}
