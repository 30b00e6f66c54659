package io.raftqueue.internal.base.tls;

import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.TextFile;
import io.raftqueue.internal.base.text.TextInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * One PEM file with everything, or a directory in the layout of cert-manager and Kubernetes. All errors are
 * IllegalStateExceptions with the cause and the remedy.
 */
final class PemFiles {
    private static final String CERTIFICATE = "tls.crt";
    private static final String KEY = "tls.key";
    static final String AUTHORITIES = "ca.crt";

    private final Path path;

    PemFiles(Path path) {
        this.path = path;
    }

    /** Returns the contents of all files, which are compared to detect changes. */
    Map<Path, byte[]> contents() {
        var contents = new LinkedHashMap<Path, byte[]>();
        if (!Files.isDirectory(path)) {
            contents.put(path, bytes(path));
            return contents;
        }
        for (String name : List.of(CERTIFICATE, KEY)) {
            if (!Files.exists(path.resolve(name))) {
                throw new IllegalStateException("directory " + path + " has no " + name + ": it needs " + CERTIFICATE
                        + ", " + KEY + " and " + AUTHORITIES + "; or name one PEM file that has everything, such as "
                        + path.resolve("node01.pem"));
            }
            contents.put(path.resolve(name), bytes(path.resolve(name)));
        }
        if (Files.exists(path.resolve(AUTHORITIES))) {
            contents.put(path.resolve(AUTHORITIES), bytes(path.resolve(AUTHORITIES)));
        }
        return contents;
    }

    static byte[] bytes(Path file) {
        try {
            return TextFile.bytes(file);
        } catch (TextInput.UnreadableException e) {
            throw new IllegalStateException(file + " has over 1 MiB: this is not a file of keys and certificates", e);
        } catch (NoSuchFileException e) {
            throw new IllegalStateException("there is no file " + file.toAbsolutePath() + ": check the path", e);
        } catch (IOException e) {
            throw new IllegalStateException(file + " cannot be read by this process: " + e, e);
        }
    }

    static String text(Path file, byte[] bytes) {
        try {
            return TextFile.text(bytes);
        } catch (IOException e) {
            throw new IllegalStateException(file + ", " + e.getMessage() + ": save it as UTF-8", e);
        }
    }

    static boolean same(@Nullable Map<Path, byte[]> one, Map<Path, byte[]> other) {
        return one != null
                && one.keySet().equals(other.keySet())
                && one.entrySet().stream().allMatch(e -> Arrays.equals(e.getValue(), other.get(e.getKey())));
    }

    /**
     * @param member the member's id; null for a server that serves only clients
     */
    Credentials read(Map<Path, byte[]> contents, @Nullable String member) {
        List<Pem> files = contents.entrySet().stream()
                .map(file -> Pem.parse(file.getKey(), file.getValue()))
                .toList();
        List<PrivateKey> keys =
                files.stream().flatMap(file -> file.keys().stream()).toList();
        if (keys.size() != 1) {
            throw new IllegalStateException(path + " has " + (keys.isEmpty() ? "no" : keys.size() + " keys, not one")
                    + (keys.isEmpty()
                            ? " key: add the PRIVATE KEY that belongs to its certificate"
                            : ": leave only this node's"));
        }
        List<X509Certificate> all =
                files.stream().flatMap(file -> file.certificates().stream()).toList();
        try {
            List<X509Certificate> chain = chain(keys.get(0), all);
            // In a directory, ca.crt has the trusted certificates. In a single file, all CA certificates are trusted.
            Stream<X509Certificate> trusted = files.size() == 1
                    ? all.stream().filter(one -> one.getBasicConstraints() >= 0 || isSignedBy(one, one))
                    : files.stream()
                            .filter(file -> file.file().endsWith(AUTHORITIES))
                            .flatMap(file -> file.certificates().stream());
            KeyManager[] keyManagers = {new SingleKeyManager(keys.get(0), chain)};
            if (member == null) {
                return new Credentials(chain, context(keyManagers), context(keyManagers), null);
            }
            List<X509Certificate> authorities = trusted.toList();
            if (authorities.isEmpty()) {
                throw new IllegalStateException(path + " has no authority to trust: add "
                        + (Files.isDirectory(path) ? AUTHORITIES + " with " : "")
                        + "the certificate of the CA that signs those of all members");
            }
            MemberTrust trust = new MemberTrust(authorities(authorities), chain.get(0), member);
            return new Credentials(chain, context(keyManagers, trust), context(keyManagers), trust);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(path + " cannot be used: " + Causes.message(e), e);
        }
    }

    /** Returns the key's certificate followed by its intermediates, without the root. */
    private List<X509Certificate> chain(PrivateKey key, List<X509Certificate> all) throws GeneralSecurityException {
        var chain = new ArrayList<X509Certificate>();
        X509Certificate next = null;
        for (X509Certificate one : all) {
            next = next == null && matchesKey(key, one) ? one : next;
        }
        if (next == null) {
            throw new IllegalStateException(path + " has "
                    + (all.isEmpty() ? "no certificate" : "a key and certificates that do not belong together")
                    + ": put the key's own certificate there");
        }
        while (next != null && !chain.contains(next) && (chain.isEmpty() || !isSignedBy(next, next))) {
            chain.add(next);
            X509Certificate last = next;
            next = all.stream().filter(one -> isSignedBy(last, one)).findFirst().orElse(null);
        }
        return List.copyOf(chain);
    }

    private static boolean matchesKey(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> "EdDSA";
                });
        byte[] sample = {1};
        signature.initSign(key);
        signature.update(sample);
        byte[] signed = signature.sign();
        try {
            signature.initVerify(certificate.getPublicKey());
            signature.update(sample);
            return signature.verify(signed);
        } catch (GeneralSecurityException differentAlgorithm) {
            return false;
        }
    }

    static boolean isSignedBy(X509Certificate certificate, X509Certificate authority) {
        if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException differentKey) {
            return false;
        }
    }

    static X509ExtendedTrustManager authorities(List<X509Certificate> trusted)
            throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate one : trusted) {
            store.setCertificateEntry("trusted-" + store.size(), one);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    private static SSLContext context(KeyManager[] keyManagers, TrustManager... trust) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers, trust, null);
        return context;
    }
}
