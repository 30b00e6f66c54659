package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Key and certificate files as written by tools and by hand, and the errors for those that a member cannot use. */
class PemFilesTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    @TempDir
    Path directory;

    private final TestAuthority.Issued issued = SHOP.member("node01");

    private Credentials read(Path path) {
        PemFiles files = new PemFiles(path);
        return files.read(files.contents(), "node01");
    }

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("node01.pem"), text);
    }

    private static String key(TestAuthority.Issued certificate) {
        return TestAuthority.pem("PRIVATE KEY", certificate.key().getEncoded());
    }

    @Test
    void oneFileMayHaveItsPartsInAnyOrderWithOtherTextAndLineEnds() throws IOException {
        String key = key(issued);
        String mixed = "\ufeffBag Attributes\n  friendlyName: shop\n" + TestAuthority.pem(SHOP.certificate)
                + "subject=CN = node\n\n" + TestAuthority.pem(issued.certificate())
                + "Key Attributes: <No Attributes>\n"
                + key;
        Credentials read = read(file(mixed.replace("\n", "\r\n")));
        assertThat(read.chain()).containsExactly(issued.certificate());
        assertThat(read.trust().getAcceptedIssuers()).containsExactly(SHOP.certificate);

        Files.write(directory.resolve("node01.pem"), mixed.getBytes(StandardCharsets.UTF_16));
        assertThat(read(directory.resolve("node01.pem")).leaf()).isEqualTo(issued.certificate());
    }

    @Test
    void aDirectoryIsReadAsKubernetesWritesIt() throws IOException {
        Files.writeString(directory.resolve("tls.crt"), TestAuthority.pem(issued.certificate()));
        assertThatThrownBy(() -> read(directory)).hasMessageContainingAll("has no tls.key", "ca.crt");
        Files.writeString(directory.resolve("tls.key"), key(issued));
        assertThatThrownBy(() -> read(directory)).hasMessageContaining("add ca.crt");
        Files.writeString(directory.resolve("ca.crt"), TestAuthority.pem(SHOP.certificate));
        assertThat(read(directory).trust().getAcceptedIssuers()).containsExactly(SHOP.certificate);
    }

    /** A typical corporate PKI: the root signs intermediate authorities, which sign the nodes. */
    @Test
    void intermediateIsPresentedToPeersThatTrustOnlyRoot() throws Exception {
        TestAuthority queues = SHOP.intermediate("queues");
        TestAuthority.Issued member = queues.member("node01");
        String chain = TestAuthority.pem(member.certificate()) + TestAuthority.pem(queues.certificate);
        String root = TestAuthority.pem(SHOP.certificate);
        Files.writeString(directory.resolve("tls.crt"), chain);
        Files.writeString(directory.resolve("tls.key"), key(member));
        Files.writeString(directory.resolve("ca.crt"), root);
        for (Path path : List.of(directory, file(root + chain + key(member)))) {
            Credentials read = read(path);
            assertThat(read.chain()).containsExactly(member.certificate(), queues.certificate);
            TestAuthority others = SHOP.intermediate("others");
            X509Certificate[] other = {others.member("node02").certificate(), others.certificate};
            assertThat(read.trust().verifyMember(other, true)).hasSize(1);
            assertThat(TrialHandshake.ofMembers(read.members())).hasSize(2);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "openssl genrsa -traditional -out key 2048, BEGIN RSA PRIVATE KEY",
        "openssl genrsa -out key 2048, BEGIN PRIVATE KEY",
        "openssl ecparam -name prime256v1 -genkey -out key, BEGIN EC PARAMETERS",
        "openssl ecparam -name secp384r1 -genkey -noout -out key, BEGIN EC PRIVATE KEY",
        "openssl genpkey -algorithm ed25519 -out key, BEGIN PRIVATE KEY"
    })
    void keysOfOpensslAreRead(String command, String format) throws Exception {
        openssl(command);
        openssl("openssl req -x509 -new -key key -subj /CN=node -days 30 -out certificate");
        String key = Files.readString(directory.resolve("key"));
        assertThat(key).contains(format);
        Path file = file(key + Files.readString(directory.resolve("certificate")));
        try (NodeTls tls = NodeTls.ofServer(Tls.pem(file))) {
            assertThat(tls.daysLeft()).isBetween(29L, 30L);
            assertThat(TrialHandshake.ofServer(tls.https())).hasSize(1);
        }
    }

    @Test
    void encryptedKeyIsRejectedInBothFormats() throws Exception {
        openssl("openssl genrsa -traditional -aes128 -passout pass:secret -out key 2048");
        openssl("openssl genpkey -algorithm ed25519 -aes128 -pass pass:secret -out key2");
        for (String name : new String[] {"key", "key2"}) {
            assertThatThrownBy(() -> read(directory.resolve(name)))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("is encrypted", "openssl pkey");
        }
    }

    private void openssl(String command) throws Exception {
        Prerequisites.require(Files.exists(Path.of("/usr/bin/openssl")), "openssl");
        Process process = new ProcessBuilder(command.split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("said").toFile())
                .start();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue())
                .as(Files.readString(directory.resolve("said")))
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KEY | has no certificate",
                "CERTIFICATE | has no key",
                "KEY OWN KEY | keys, not one",
                "KEY CERTIFICATE | do not belong together",
                "nothing | is not a PEM file",
                "REQUEST | have it signed",
                "CRL | remove it from the file",
                "HALF | is truncated",
                "DAMAGED | its lines are damaged"
            })
    void invalidFileIsRejectedWithItsCause(String testCase) throws IOException {
        String[] parts = testCase.split(" \\| ");
        String text = "";
        for (String part : parts[0].split(" ")) {
            text += switch (part) {
                case "KEY" -> key(SHOP.member("other"));
                case "OWN" -> issued.pem();
                case "CERTIFICATE" -> TestAuthority.pem(issued.certificate());
                case "REQUEST" -> TestAuthority.pem("CERTIFICATE REQUEST", new byte[9]);
                case "CRL" -> TestAuthority.pem("X509 CRL", new byte[9]);
                case "HALF" -> issued.pem().substring(0, issued.pem().length() - 200);
                case "DAMAGED" ->
                    issued.pem().replace("END PRIVATE", "=A\n-----END PRIVATE").replace("-----=", "=");
                default -> part;
            };
        }
        Path file = file(text);
        assertThatThrownBy(() -> read(file))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll(file.toString(), parts[1]);
    }

    /** As when an operator forgets the CA, or a tool writes none. */
    @Test
    void filesWithoutAuthorityAreRejected() throws IOException {
        String key = key(issued);
        String certificate = TestAuthority.pem(issued.certificate());
        Path file = Files.writeString(directory.resolve("node01.pem"), key + certificate);
        Path secretDirectory = Files.createDirectory(directory.resolve("secret"));
        Files.writeString(secretDirectory.resolve("tls.key"), key);
        Files.writeString(secretDirectory.resolve("tls.crt"), certificate);
        for (Path path : List.of(file, secretDirectory)) {
            assertThatThrownBy(() -> NodeTls.ofMember(Tls.pem(path), "node01").close())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(path + " has no authority to trust: add ");
        }
    }

    @Test
    void certificateWithoutClientAuthIsRejectedForThatReason() {
        Path file = SHOP.serverOnlyMember("node01").writeTo(directory.resolve("node01.pem"));

        assertThatThrownBy(() -> NodeTls.ofMember(Tls.pem(file), "node01").close())
                .hasMessageContaining("lacks the extended key usage clientAuth")
                .hasMessageNotContaining("one authority");
    }

    /** The error must not contain the time of the check, or it would never be logged. */
    @Test
    @Tag("slow")
    void notYetValidReplacementIsRejectedAndLoggedOnce() {
        Path file = SHOP.member("node01").writeTo(directory.resolve("node01.pem"));
        try (var log = new LoggedLines(NodeTls.class);
                NodeTls unused = NodeTls.ofMember(Tls.pem(file), "node01")) {
            Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
            SHOP.issue(tomorrow, tomorrow.plusSeconds(60), "urn:raftqueue:shop:node01")
                    .writeTo(file);
            await().atMost(Duration.ofSeconds(30)).until(() -> !log.peek().isEmpty());
            await().pollDelay(Duration.ofSeconds(4)).until(() -> true);
            assertThat(log.peek())
                    .singleElement()
                    .asString()
                    .startsWith("ERROR the new certificates are rejected, and the old ones stay")
                    .contains("compare the clocks");
        }
    }

    /** cert-manager renews a certificate when a third of its lifetime is left. */
    @Tag("deterministic")
    @ParameterizedTest
    @CsvSource({
        "P1D, PT23H, false",
        "P1D, PT5H, true",
        "P90D, P29D, false",
        "P90D, P22D, true",
        "P730D, P32D, false",
        "P730D, P29D, true"
    })
    void warnsInTheLastQuarterOfTheLifetimeAndForAtMostThirtyDays(Duration lifetime, Duration left, boolean expiring) {
        Instant end = Instant.now().plus(left);
        Path file = SHOP.issue(end.minus(lifetime), end, "localhost").writeTo(directory.resolve("node.pem"));

        try (NodeTls tls = NodeTls.ofServer(Tls.pem(file))) {
            assertThat(tls.isExpiring()).isEqualTo(expiring);
        }
    }
}
