package io.raftqueue.server.secrets;

import static io.raftqueue.server.secrets.DerWriter.explicitField;
import static io.raftqueue.server.secrets.DerWriter.implicitField;
import static io.raftqueue.server.secrets.DerWriter.oid;
import static io.raftqueue.server.secrets.DerWriter.sequence;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A CA: its certificate, and the key that signs node certificates. Keys are EC P-256, which every TLS library supports
 * and which makes handshakes fast.
 */
public record CertificateAuthority(X509Certificate certificate, PrivateKey key) {
    /** Long, because replacing the CA affects every node and client. Its key is not kept on any node. */
    static final Duration CA_VALIDITY = Duration.ofDays(3_650);

    /**
     * Apple clients reject server certificates that are valid for more than 825 days. A shorter validity would need a
     * renewal every year and gains little, because a compromised certificate can be locked out immediately.
     */
    static final Duration NODE_VALIDITY = Duration.ofDays(730);

    /** Certificates are backdated, because another machine's clock may be behind. */
    private static final Duration CLOCK_SKEW_ALLOWANCE = Duration.ofHours(24);

    private static final String ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
    private static final String COMMON_NAME = "2.5.4.3";
    /** The limit of RFC 5280. */
    private static final int MAX_COMMON_NAME_LENGTH = 64;

    private static final int DIGITAL_SIGNATURE = 0;
    private static final int SIGN_CERTIFICATES = 5;
    private static final int SIGN_REVOCATIONS = 6;

    /** A node's certificate and key. */
    public record Issued(X509Certificate certificate, PrivateKey key) {}

    /** Creates a CA with a new key. */
    static CertificateAuthority create(String name, Instant now) throws GeneralSecurityException {
        KeyPair keys = newKeys();
        byte[] issuer = name(name);
        byte[] signed = sign(
                keys.getPrivate(),
                issuer,
                sequence(DerWriter.time(now.minus(CLOCK_SKEW_ALLOWANCE)), DerWriter.time(now.plus(CA_VALIDITY))),
                issuer,
                keys.getPublic(),
                extension("2.5.29.19", true, sequence(DerWriter.bool(true), DerWriter.integer(BigInteger.ZERO))),
                extension("2.5.29.15", true, DerWriter.namedBits(SIGN_CERTIFICATES, SIGN_REVOCATIONS)),
                extension("2.5.29.14", false, DerWriter.octets(keyId(keys.getPublic()))));
        return new CertificateAuthority(parse(signed), keys.getPrivate());
    }

    /**
     * Issues a certificate for a new key, for both server and client authentication. It expires no later than the CA.
     *
     * @param member the URI that identifies the node to other members
     * @param hosts the DNS names and IP addresses that clients connect to
     */
    Issued issue(String member, String id, List<Host> hosts, Instant now) throws GeneralSecurityException {
        KeyPair keys = newKeys();
        Instant end = now.plus(NODE_VALIDITY);
        Instant caExpiry = certificate.getNotAfter().toInstant();
        var names = new ArrayList<byte[]>();
        names.add(implicitField(6, DerWriter.ascii(member)));
        for (Host host : hosts) {
            names.add(
                    host.isAddress()
                            ? implicitField(7, host.address())
                            : implicitField(2, DerWriter.ascii(host.name())));
        }
        byte[] signed = sign(
                key,
                certificate.getSubjectX500Principal().getEncoded(),
                sequence(
                        DerWriter.time(now.minus(CLOCK_SKEW_ALLOWANCE)),
                        DerWriter.time(end.isBefore(caExpiry) ? end : caExpiry)),
                name(id.substring(0, Math.min(MAX_COMMON_NAME_LENGTH, id.length()))),
                keys.getPublic(),
                extension("2.5.29.19", true, sequence()),
                extension("2.5.29.15", true, DerWriter.namedBits(DIGITAL_SIGNATURE)),
                extension("2.5.29.37", false, sequence(oid("1.3.6.1.5.5.7.3.1"), oid("1.3.6.1.5.5.7.3.2"))),
                extension("2.5.29.14", false, DerWriter.octets(keyId(keys.getPublic()))),
                extension("2.5.29.35", false, sequence(implicitField(0, caKeyId()))),
                extension("2.5.29.17", false, sequence(names.toArray(byte[][]::new))));
        return new Issued(parse(signed), keys.getPrivate());
    }

    /** Whether the private key matches the certificate. */
    boolean keyMatchesCertificate() throws GeneralSecurityException {
        byte[] sample = {1};
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(key);
        signature.update(sample);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update(sample);
        return signature.verify(signed);
    }

    /** Returns the key identifier from the CA's certificate, because other tools compute it differently. */
    private byte[] caKeyId() throws GeneralSecurityException {
        byte[] extension = certificate.getExtensionValue("2.5.29.14");
        // An octet string in an octet string, both shorter than 128 bytes.
        return extension == null
                ? keyId(certificate.getPublicKey())
                : Arrays.copyOfRange(extension, 4, extension.length);
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        var generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static byte[] sign(
            PrivateKey issuerKey, byte[] issuer, byte[] validity, byte[] subject, PublicKey key, byte[]... extensions)
            throws GeneralSecurityException {
        byte[] algorithm = sequence(oid(ECDSA_WITH_SHA256));
        byte[] toSign = sequence(
                explicitField(0, DerWriter.integer(BigInteger.TWO)), // version 3
                DerWriter.integer(new BigInteger(127, new SecureRandom()).setBit(126)),
                algorithm,
                issuer,
                validity,
                subject,
                key.getEncoded(),
                explicitField(3, sequence(extensions)));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(issuerKey);
        signature.update(toSign);
        return sequence(toSign, algorithm, DerWriter.bits(signature.sign()));
    }

    private static byte[] name(String commonName) {
        return sequence(DerWriter.set(sequence(oid(COMMON_NAME), DerWriter.text(commonName))));
    }

    private static byte[] extension(String id, boolean critical, byte[] value) {
        return critical
                ? sequence(oid(id), DerWriter.bool(true), DerWriter.octets(value))
                : sequence(oid(id), DerWriter.octets(value));
    }

    /** 160 bits of the key's SHA-256 (RFC 7093). */
    private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
        return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()), 20);
    }

    private static X509Certificate parse(byte[] certificate) throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate));
    }
}
