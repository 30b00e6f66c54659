package io.raftqueue.simulation;

import io.raftqueue.internal.base.tls.Der;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;

/** A certificate authority for tests that signs anything. */
public final class TestAuthority {
    private static final byte[] ECDSA_SHA256 = sequence(hex("06082a8648ce3d040302"));
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    private final String name;
    private final KeyPair pair = newPair();
    public final X509Certificate certificate;

    /** A certificate with its key, and the authority that signed it. */
    public record Issued(PrivateKey key, X509Certificate certificate, TestAuthority issuer) {
        /** Key, certificate and authority in one file. */
        public String pem() {
            return TestAuthority.pem("PRIVATE KEY", key.getEncoded())
                    + TestAuthority.pem(certificate)
                    + TestAuthority.pem(issuer.certificate);
        }

        /** Writes {@link #pem} atomically. */
        public Path writeTo(Path file) {
            return write(file, pem());
        }
    }

    public TestAuthority(String name) {
        this(name, null);
    }

    private TestAuthority(String name, TestAuthority parent) {
        this.name = name;
        Instant now = Instant.now();
        byte[] isAuthority = sequence(hex("0603551d13"), hex("0101ff"), octets(sequence(hex("0101ff"))));
        certificate = (parent == null ? this : parent)
                .sign(name, pair, now.minus(Duration.ofDays(1)), now.plus(Duration.ofDays(3650)), isAuthority);
    }

    /** Writes the authority's own certificate, for clients to trust, and returns the file. */
    public Path writeCertificate(Path file) {
        return write(file, pem(certificate));
    }

    /** Creates an intermediate CA signed by this one. */
    public TestAuthority intermediate(String name) {
        return new TestAuthority(name, this);
    }

    /** A certificate for a year. Names with a colon are URIs, others are IPv4 addresses and DNS names. */
    public Issued issue(String... names) {
        return issueForAYear(alternativeNames(names));
    }

    public Issued issue(Instant from, Instant until, String... names) {
        return issueWith(from, until, alternativeNames(names));
    }

    /** Like {@link #member}, but with serverAuth as the only extended key usage, as public authorities issue it. */
    public Issued serverOnlyMember(String id) {
        byte[] serverAuth = sequence(hex("0603551d25"), octets(sequence(hex("06082b06010505070301"))));
        return issueForAYear(alternativeNames("urn:raftqueue:shop:" + id), serverAuth);
    }

    /** The certificate of a member of cluster "shop". */
    public Issued member(String id) {
        return issue("urn:raftqueue:shop:" + id, "localhost");
    }

    private static KeyPair newPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private Issued issueForAYear(byte[]... extensions) {
        return issueWith(Instant.now().minusSeconds(60), Instant.now().plus(Duration.ofDays(365)), extensions);
    }

    private Issued issueWith(Instant from, Instant until, byte[]... extensions) {
        KeyPair keys = newPair();
        return new Issued(keys.getPrivate(), sign("node", keys, from, until, extensions), this);
    }

    private X509Certificate sign(String subject, KeyPair of, Instant from, Instant until, byte[]... extensions) {
        byte[] content = sequence(
                Der.value(0xa0, hex("020102")),
                Der.value(Der.INTEGER, new BigInteger(64, new java.util.Random()).toByteArray()),
                ECDSA_SHA256,
                commonName(name),
                sequence(time(from), time(until)),
                commonName(subject),
                of.getPublic().getEncoded(),
                Der.value(0xa3, sequence(extensions)));
        try {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(pair.getPrivate());
            signature.update(content);
            byte[] all = sequence(content, ECDSA_SHA256, Der.value(0x03, new byte[1], signature.sign()));
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(all));
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] alternativeNames(String... names) {
        byte[][] encoded = Arrays.stream(names).map(TestAuthority::alternative).toArray(byte[][]::new);
        return sequence(hex("0603551d11"), octets(sequence(encoded)));
    }

    private static byte[] alternative(String name) {
        if (!name.matches("[0-9.]+")) {
            return Der.value(name.contains(":") ? 0x86 : 0x82, name.getBytes(StandardCharsets.US_ASCII));
        }
        try {
            return Der.value(0x87, InetAddress.getByName(name).getAddress());
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] commonName(String name) {
        return sequence(Der.value(
                0x31, sequence(hex("0603550403"), Der.value(0x0c, name.getBytes(StandardCharsets.UTF_8)))));
    }

    private static byte[] time(Instant at) {
        return Der.value(0x18, TIME.format(at).getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] sequence(byte[]... parts) {
        return Der.value(Der.SEQUENCE, parts);
    }

    private static byte[] octets(byte[] contents) {
        return Der.value(Der.OCTETS, contents);
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    public static String pem(X509Certificate certificate) {
        try {
            return pem("CERTIFICATE", certificate.getEncoded());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    public static String pem(String type, byte[] content) {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return "-----BEGIN " + type + "-----\n" + lines + "\n-----END " + type + "-----\n";
    }

    /** Replaces the file atomically. */
    public static Path write(Path file, String text) {
        try {
            Path part = file.resolveSibling(file.getFileName() + ".part");
            Files.writeString(part, text);
            return Files.move(part, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
