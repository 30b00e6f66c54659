package io.raftqueue.server.secrets;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The certificate files of one cluster: {@code ca.pem}, {@code ca.key}, and one file per node with its key, its
 * certificate and the CA certificate.
 */
public final class CertificateDirectory {
    /** The id of a certificate that every node may use. */
    public static final String ANY_NODE = "*";

    private static final String CA = "ca.pem";
    private static final String CA_KEY = "ca.key";
    private static final int URI_NAME = 6;
    private static final int DNS_NAME = 2;
    private static final int ADDRESS = 7;

    private final Path directory;
    private final String cluster;
    private final CertificateAuthority authority;
    private final boolean fresh;

    private CertificateDirectory(Path directory, String cluster, CertificateAuthority authority, boolean fresh) {
        this.directory = directory;
        this.cluster = cluster;
        this.authority = authority;
        this.fresh = fresh;
    }

    /**
     * Loads the existing CA, or creates one.
     *
     * @throws IllegalStateException if the existing files cannot be used; the message gives the cause and the remedy
     */
    public static CertificateDirectory open(Path directory, String cluster, Instant now)
            throws IOException, GeneralSecurityException {
        Path certificate = directory.resolve(CA);
        Path key = directory.resolve(CA_KEY);
        if (PortableFiles.exists(certificate) != PortableFiles.exists(key)) {
            throw new IllegalStateException(
                    PortableFiles.exists(key)
                            ? key + " exists, but its certificate " + certificate
                                    + " is missing: restore it; every node file ends with a copy of it"
                            : certificate + " exists, but its key " + key
                                    + " is missing, so nothing can be signed: restore it, or use a new -dir"
                                    + " to create a new CA");
        }
        if (!PortableFiles.exists(key)) {
            Files.createDirectories(directory);
            CertificateAuthority created = CertificateAuthority.create("RaftQueue CA of " + cluster, now);
            // Write the key first: it is never written again.
            PrivateFile.write(key, PemWriter.of(created.key()));
            PrivateFile.writePublic(certificate, PemWriter.of(created.certificate()));
            return new CertificateDirectory(directory, cluster, created, true);
        }
        var existing = new CertificateAuthority(
                firstCertificate(certificate)
                        .orElseThrow(() -> new IllegalStateException(certificate + " has no certificate")),
                Pem.firstKeyIn(key)
                        .filter(ECKey.class::isInstance)
                        .orElseThrow(() -> new IllegalStateException(
                                key + " is not a key in the format that this command writes (BEGIN PRIVATE "
                                        + "KEY): sign with the tool that created it")));
        if (!existing.keyMatchesCertificate()) {
            throw new IllegalStateException(key + " is not the key of " + certificate + ": restore the matching pair");
        }
        if (existing.certificate().getNotAfter().toInstant().isBefore(now)) {
            throw new IllegalStateException(certificate + " expired on " + expiryDate(existing.certificate())
                    + ": use a new -dir to create a new CA");
        }
        return new CertificateDirectory(directory, cluster, existing, false);
    }

    /** Whether {@link #open} created the CA. */
    public boolean isNew() {
        return fresh;
    }

    public Path ca() {
        return directory.resolve(CA);
    }

    public Path caKey() {
        return directory.resolve(CA_KEY);
    }

    public X509Certificate caCertificate() {
        return authority.certificate();
    }

    public Path file(String id) {
        return directory.resolve((id.equals(ANY_NODE) ? "any-node" : id) + ".pem");
    }

    /** Returns the node's current certificate, if any. */
    public Optional<X509Certificate> certificate(String id) throws IOException {
        return PortableFiles.exists(file(id)) ? firstCertificate(file(id)) : Optional.empty();
    }

    /**
     * Writes a node's file, replacing any existing one.
     *
     * @throws IllegalStateException if the existing file belongs to a node of another cluster
     */
    public X509Certificate issue(String id, List<Host> hosts, Instant now)
            throws IOException, GeneralSecurityException {
        Optional<X509Certificate> previous = certificate(id);
        String member = member(id);
        if (PortableFiles.exists(file(id))
                && (previous.isEmpty() || !names(previous.get(), URI_NAME).contains(member))) {
            throw new IllegalStateException(file(id) + " exists and does not belong to " + id + " in cluster " + cluster
                    + ": use another -dir");
        }
        CertificateAuthority.Issued issued = authority.issue(member, id, hosts, now);
        PrivateFile.write(
                file(id),
                PemWriter.of(issued.key())
                        + PemWriter.of(issued.certificate())
                        + PemWriter.of(authority.certificate()));
        return issued.certificate();
    }

    /** Returns the nodes of this cluster that have a file here, each with its first DNS name or IP address. */
    public SortedMap<String, String> nodes() throws IOException, GeneralSecurityException {
        var nodes = new TreeMap<String, String>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".pem")).toList()) {
                String name = String.valueOf(file.getFileName());
                String id = name.substring(0, name.length() - ".pem".length());
                Optional<X509Certificate> certificate = firstCertificate(file);
                if (certificate.isPresent()
                        && names(certificate.get(), URI_NAME).contains(member(id))) {
                    nodes.put(id, host(certificate.get()));
                }
            }
        }
        return nodes;
    }

    private static Optional<X509Certificate> firstCertificate(Path file) throws IOException {
        return Pem.certificatesIn(file).stream().findFirst();
    }

    private String member(String id) {
        return "urn:raftqueue:" + cluster + ":" + id;
    }

    private static String host(X509Certificate certificate) throws GeneralSecurityException {
        List<String> hosts = names(certificate, DNS_NAME, ADDRESS);
        return hosts.isEmpty() ? "localhost" : hosts.get(0);
    }

    private static List<String> names(X509Certificate certificate, Integer... kinds) throws GeneralSecurityException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null
                ? List.of()
                : names.stream()
                        .filter(name -> List.of(kinds).contains(name.get(0)))
                        .map(name -> String.valueOf(name.get(1)))
                        .toList();
    }

    /** Returns the expiry date of a certificate. */
    public static String expiryDate(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant().toString().substring(0, 10);
    }
}
