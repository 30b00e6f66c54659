package io.raftqueue.server.secrets;

import io.raftqueue.internal.tls.Pem;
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
 * The files of one cluster: {@code ca.pem}, {@code ca.key}, and for each node a file with its key, its certificate and
 * that of the CA.
 */
public final class CertificateFolder {
    private static final String CA = "ca.pem";
    private static final String CA_KEY = "ca.key";
    private static final int URI_NAME = 6;
    private static final int DNS_NAME = 2;
    private static final int ADDRESS = 7;

    private final Path folder;
    private final String cluster;
    private final Authority authority;
    private final boolean fresh;

    private CertificateFolder(Path folder, String cluster, Authority authority, boolean fresh) {
        this.folder = folder;
        this.cluster = cluster;
        this.authority = authority;
        this.fresh = fresh;
    }

    /**
     * Takes the CA that is there, or makes one.
     *
     * @throws IllegalStateException if the files there cannot be used, with the reason and the cure
     */
    public static CertificateFolder open(Path folder, String cluster, Instant now)
            throws IOException, GeneralSecurityException {
        Path certificate = folder.resolve(CA);
        Path key = folder.resolve(CA_KEY);
        if (Files.exists(certificate) != Files.exists(key)) {
            throw new IllegalStateException(
                    Files.exists(key)
                            ? key + " is there, but its certificate " + certificate
                                    + " is not: bring it back; every node" + " file ends with a copy of it"
                            : certificate + " is there, but its key " + key
                                    + " is not, so nothing can be signed: bring it"
                                    + " back, or give -dir a new directory for a new CA");
        }
        if (!Files.exists(key)) {
            Files.createDirectories(folder);
            Authority created = Authority.create("RaftQueue CA of " + cluster, now);
            // The key first: it is never written again.
            PrivateFile.write(key, PemWriter.of(created.key()));
            PrivateFile.writePublic(certificate, PemWriter.of(created.certificate()));
            return new CertificateFolder(folder, cluster, created, true);
        }
        var known = new Authority(
                firstCertificate(certificate)
                        .orElseThrow(() -> new IllegalStateException(certificate + " has no certificate")),
                Pem.select("PRIVATE KEY", key).keys().stream()
                        .findFirst()
                        .filter(ECKey.class::isInstance)
                        .orElseThrow(() -> new IllegalStateException(
                                key + " is no key as this command writes it (BEGIN PRIVATE KEY): sign with the tools"
                                        + " that made it")));
        if (!known.isWhole()) {
            throw new IllegalStateException(
                    key + " is not the key of " + certificate + ": bring back the two that belong together");
        }
        if (known.certificate().getNotAfter().toInstant().isBefore(now)) {
            throw new IllegalStateException(
                    certificate + " ended on " + day(known.certificate()) + ": give -dir a new directory for a new CA");
        }
        return new CertificateFolder(folder, cluster, known, false);
    }

    /** Whether the CA was made just now. */
    public boolean isNew() {
        return fresh;
    }

    public Path ca() {
        return folder.resolve(CA);
    }

    public Path caKey() {
        return folder.resolve(CA_KEY);
    }

    public X509Certificate caCertificate() {
        return authority.certificate();
    }

    public Path file(String id) {
        return folder.resolve(id + ".pem");
    }

    /** The certificate that the node has so far. */
    public Optional<X509Certificate> certificate(String id) throws IOException {
        return Files.exists(file(id)) ? firstCertificate(file(id)) : Optional.empty();
    }

    /**
     * Writes the file of a node, in place of the one that it has.
     *
     * @throws IllegalStateException if that one belongs to a node of another cluster
     */
    public X509Certificate issue(String id, List<Host> hosts, Instant now)
            throws IOException, GeneralSecurityException {
        Optional<X509Certificate> before = certificate(id);
        String member = member(id);
        if (Files.exists(file(id))
                && (before.isEmpty() || !names(before.get(), URI_NAME).contains(member))) {
            throw new IllegalStateException(file(id) + " is there and is not of " + id + " in cluster " + cluster
                    + ": give -dir another directory");
        }
        Authority.Issued issued = authority.issue(member, id, hosts, now);
        PrivateFile.write(
                file(id),
                PemWriter.of(issued.key())
                        + PemWriter.of(issued.certificate())
                        + PemWriter.of(authority.certificate()));
        return issued.certificate();
    }

    /** The nodes of this cluster that have a file here, each with its first DNS name or IP address. */
    public SortedMap<String, String> nodes() throws IOException, GeneralSecurityException {
        var nodes = new TreeMap<String, String>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".pem")).toList()) {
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
        return Pem.select("CERTIFICATE", file).certificates().stream().findFirst();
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

    /** The last day of a certificate. */
    public static String day(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant().toString().substring(0, 10);
    }
}
