package io.raftqueue.system.harness;

import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.faults.NetworkLab;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocketFactory;

/**
 * The certificates and token of a run that uses TLS. Clients in all of the run's processes locate them through a system
 * property.
 */
public final class Secrets {
    private static final String PROPERTY = "chaos.secrets";
    /** Cached credentials, by directory. */
    private static final Map<String, ClientCredentials> CACHE = new ConcurrentHashMap<>();

    private final Path directory;
    private final TestAuthority authority = new TestAuthority("chaos");

    private Secrets(Path directory) {
        this.directory = directory;
    }

    /** Creates the secrets and enables them for the clients of this process. */
    public static Secrets create(Path directory) throws IOException {
        Files.createDirectories(directory);
        var secrets = new Secrets(directory);
        Files.writeString(directory.resolve("ca.pem"), TestAuthority.pem(secrets.authority.certificate));
        Files.writeString(
                directory.resolve("token"), AccessFile.addToken(secrets.access(), "clients", List.of("admin")));
        System.setProperty(PROPERTY, directory.toString());
        return secrets;
    }

    private Path access() {
        return directory.resolve("access.txt");
    }

    /**
     * Issues a member's certificate and returns its flags. The certificate is valid for years, because clocks jump, and
     * for every address in the network, because members move.
     */
    public String flags(String id, NetworkLab lab) {
        Path file = directory.resolve(id + ".pem");
        Instant now = Instant.now();
        authority
                .issue(
                        now.minus(Duration.ofDays(3_000)),
                        now.plus(Duration.ofDays(3_000)),
                        Stream.concat(
                                        Stream.of("urn:raftqueue:chaos:" + id),
                                        IntStream.range(0, lab.nodes())
                                                .mapToObj(node ->
                                                        lab.httpAddress(node).replaceFirst(":.*", ""))
                                                .distinct())
                                .toArray(String[]::new))
                .writeTo(file);
        return " -tls=" + file + " -access=" + access();
    }

    /** Returns the JVM flags that enable the secrets in another client process. */
    public List<String> jvmFlags() {
        return List.of("-D" + PROPERTY + "=" + directory);
    }

    /** Disables TLS for the clients of this process. */
    public void disable() {
        System.clearProperty(PROPERTY);
    }

    /** Returns the credentials for this process's clients, or empty in a run without TLS. */
    static Optional<ClientCredentials> clientCredentials() {
        return Optional.ofNullable(System.getProperty(PROPERTY))
                .map(directory -> CACHE.computeIfAbsent(directory, path -> ClientCredentials.read(Path.of(path))));
    }

    /** The credentials of a client. */
    record ClientCredentials(SSLSocketFactory sockets, String token) {
        private static ClientCredentials read(Path directory) {
            try {
                return new ClientCredentials(
                        Trust.contextFor(directory.resolve("ca.pem")).getSocketFactory(),
                        Files.readString(directory.resolve("token")));
            } catch (IOException | GeneralSecurityException e) {
                throw new IllegalStateException("the secrets in " + directory + " cannot be used", e);
            }
        }

        /** Layers TLS over a connected socket. The host name is not verified, because members move between slots. */
        Socket wrap(Socket plain, String address) throws IOException {
            return sockets.createSocket(plain, address, plain.getPort(), true);
        }

        String header() {
            return "Authorization: Bearer " + token + "\r\n";
        }
    }
}
