package io.raftqueue.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.pages.Page;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the output of {@code queue certs}, and that other programs accept the files it writes. */
class CertsCommandTest {
    @TempDir
    Path directory;

    private CommandRun certs(String... arguments) {
        return CommandRun.queue(
                Map.of(),
                Stream.concat(Stream.of("certs", "-dir=" + directory.resolve("certs")), Arrays.stream(arguments))
                        .toArray(String[]::new));
    }

    private Path file(String name) {
        return directory.resolve("certs").resolve(name);
    }

    private X509Certificate certificate(String name) throws Exception {
        String text = Files.readString(file(name));
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(
                        text.substring(text.indexOf("-----BEGIN CERTIFICATE")).getBytes(UTF_8)));
    }

    @Test
    void hostNameMayHaveAnUnderscore() {
        CommandRun result = certs("-cluster=shop", "node_1=queue_1.internal", "node_2=queue-2.internal")
                .exitedWith(0);
        assertThat(result.err()).isEmpty();
    }

    @Test
    void theIdStarIssuesOneCertificateForAnyNode() throws Exception {
        CommandRun result = certs("-cluster=shop", "*=queue.internal");

        assertThat(result.out()).contains("Start nodes of any name with -tls=" + file("any-node.pem"));
        assertThat(certificate("any-node.pem").getSubjectAlternativeNames())
                .anyMatch(name -> name.get(1).equals("urn:raftqueue:shop:*"));
        assertThat(certs("-cluster=shop", "*=queue.internal").out()).contains("any-node.pem  renewed");
    }

    @Test
    void pemBlocksThatTheCommandDoesNotNeedAreIgnored() throws IOException {
        certs("-cluster=shop", "node01=host1").exitedWith(0);
        String encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
        Files.writeString(file("ca.pem"), encrypted + Files.readString(file("ca.pem")));
        Files.writeString(file("other.pem"), encrypted + "-----BEGIN CERTIFICATE-----\nAAAA");

        certs("-cluster=shop", "node02=host2").exitedWith(0);
        assertThat(file("node02.pem")).exists();
    }

    /** Mail clients, web pages and spreadsheets add such characters, and 0.2.0 ignores them. */
    @ParameterizedTest
    @ValueSource(strings = {"\n> ", "\u00a0\n", "\n\u200b", ";\n"})
    void charactersOutsideBase64AreIgnored(String lineEnd) throws Exception {
        certs("-cluster=shop", "node01=host1").exitedWith(0);
        for (String name : List.of("ca.pem", "ca.key", "node01.pem")) {
            Files.writeString(file(name), Files.readString(file(name)).replace("\n", lineEnd));
        }

        certs("-cluster=shop", "node02=host2").exitedWith(0);
        assertThat(Trust.contextFor(file("ca.pem"))).isNotNull();
    }

    @Test
    void blocksWithHeadersAndFurtherKeysAreIgnored() throws Exception {
        certs("-cluster=shop", "node01=host1").exitedWith(0);
        String withHeader = "-----BEGIN CERTIFICATE-----\nX-Note: removed\n-----END CERTIFICATE-----\n";
        String unknownKey = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";
        Files.writeString(file("ca.pem"), withHeader + Files.readString(file("ca.pem")));
        Files.writeString(file("ca.key"), Files.readString(file("ca.key")) + unknownKey);

        certs("-cluster=shop", "node02=host2").exitedWith(0);
        assertThat(Trust.contextFor(file("ca.pem"))).isNotNull();
    }

    private static String openssl(String... arguments) throws IOException {
        return SystemCommand.run(
                Stream.concat(Stream.of("openssl"), Arrays.stream(arguments)).toList());
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void thisJdkTrustsEachCertificateByTheCa() throws Exception {
        certs("-cluster=shop", "node01=queue1.internal,10.0.0.1", "node02=::1").exitedWith(0);

        X509Certificate node = certificate("node01.pem");
        var parameters = new PKIXParameters(Set.of(new TrustAnchor(certificate("ca.pem"), null)));
        parameters.setRevocationEnabled(false);
        CertPathValidator.getInstance("PKIX")
                .validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(node)), parameters);
        assertThat(node.getSubjectAlternativeNames().stream().map(name -> String.valueOf(name.get(1))))
                .containsExactly(
                        "urn:raftqueue:shop:node01",
                        "queue1.internal",
                        "10.0.0.1",
                        "localhost",
                        "127.0.0.1",
                        "0:0:0:0:0:0:0:1");
        assertThat(node.getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
        assertThat(Duration.between(Instant.now(), node.getNotAfter().toInstant()))
                .isBetween(Duration.ofDays(729), Duration.ofDays(730));
        assertThat(certificate("ca.pem").getBasicConstraints()).isZero();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file("node01.pem"))))
                .isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file("ca.key"))))
                .isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file("ca.pem"))))
                .isEqualTo("rw-r--r--");
    }

    @Test
    void opensslTrustsThemAsServersAndClients() throws Exception {
        Prerequisites.executable("openssl");
        certs("-cluster=shop", "node01=queue1.internal,10.0.0.1").exitedWith(0);
        String ca = file("ca.pem").toString();
        String node = file("node01.pem").toString();

        String host = "queue1.internal";
        for (String purpose : List.of("sslserver", "sslclient")) {
            String result = openssl(
                    "verify", "-x509_strict", "-purpose", purpose, "-verify_hostname", host, "-CAfile", ca, node);
            assertThat(result).endsWith(": OK");
        }
        assertThat(openssl("verify", "-x509_strict", "-verify_ip", "10.0.0.1", "-CAfile", ca, node))
                .endsWith(": OK");
        assertThat(openssl("x509", "-noout", "-text", "-in", node))
                .contains("ecdsa-with-SHA256", "prime256v1", "URI:urn:raftqueue:shop:node01", "CA:FALSE");
        assertThat(openssl("pkey", "-in", node, "-pubout"))
                .isEqualTo(openssl("x509", "-in", node, "-pubkey", "-noout"));
    }

    /** Issues a certificate with the openssl commands from the manual instead of {@code queue certs}. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    @Tag("gate")
    void documentedOpensslCommandsIssueNodeCertificate() throws Exception {
        Prerequisites.executable("openssl");
        certs("-cluster=shop", "node01=host1");
        String lines = Page.of("server-launcher/docs/security.md").blocks().stream()
                .map(Page.Block::text)
                .filter(text -> text.startsWith("openssl "))
                .findFirst()
                .orElseThrow();

        Process shell = new ProcessBuilder("sh", "-e", "-c", lines)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String printed = new String(shell.getInputStream().readAllBytes(), UTF_8);

        assertThat(shell.waitFor()).as(printed).isZero();
        try (RaftNode node = RaftNode.builder()
                .id("node04")
                .directory(directory.resolve("data"))
                .raftAddress("localhost:" + FreePorts.one())
                .bootstrap()
                .tls(Tls.pem(directory.resolve("node04.pem")))
                .start()) {
            node.awaitReady(Duration.ofSeconds(90));
        }
    }

    @Test
    void rerunKeepsTheCaAndReportsRenewal() throws Exception {
        CommandRun first = certs("-cluster=shop", "node01=queue1.internal", "node02=queue2.internal");
        String ca = Files.readString(file("ca.pem"));
        String key = Files.readString(file("ca.key"));
        X509Certificate before = certificate("node01.pem");

        CommandRun second = certs("-cluster=shop", "node01=queue1.internal");

        assertThat(first.out()).contains("node01.pem  new, until ").doesNotContain("renewed");
        assertThat(second.out()).contains("node01.pem  renewed, until ").doesNotContain("queue -id=");
        assertThat(Files.readString(file("ca.pem"))).isEqualTo(ca);
        assertThat(Files.readString(file("ca.key"))).isEqualTo(key);
        assertThat(certificate("node01.pem").getSerialNumber()).isNotEqualTo(before.getSerialNumber());
        certificate("node01.pem").verify(certificate("ca.pem").getPublicKey());
    }

    @Test
    void printsNextCommandsWithTheGivenNames() {
        String dir = file("").toString();
        assertThat(certs("-cluster=shop", "node01=queue1.internal", "node02=queue2.internal")
                        .out())
                .contains(
                        "  queue -id=node02 -members=node01=queue1.internal:3001,node02=queue2.internal:3001 -haddr=:3000"
                                + " -tls=" + dir + "/node02.pem -access=access.txt\n")
                .contains("  curl --cacert " + dir + "/ca.pem https://queue1.internal:3000/readyz\n");

        assertThat(certs("-cluster=shop", "node03=queue3.internal").out())
                .contains(
                        "  queue -id=node03 -raddr=queue3.internal:3001 -paddr=queue1.internal:3000 -haddr=:3000 -tls="
                                + dir + "/node03.pem -access=access.txt\n");
    }

    @Test
    void printsHowAnApplicationUsesTheFiles() {
        String dir = file("").toString().replace(File.separatorChar, '/');

        assertThat(certs("-cluster=shop", "node01=queue1.internal", "node02=queue2.internal")
                        .out())
                .contains(".id(\"node01\").tls(Tls.pem(Path.of(\"" + dir + "/node01.pem\")))")
                .contains(".id(\"node02\").tls(Tls.pem(Path.of(\"" + dir + "/node02.pem\")))")
                .contains(".tls(Tls.trust(Path.of(\"" + dir + "/ca.pem\")))")
                .contains("spring.ssl.bundle.pem.queue.keystore.private-key=file:" + dir + "/node01.pem");
        assertThat(certs("-cluster=shop", "*=queue.internal").out())
                .contains("  .tls(Tls.pem(Path.of(\"" + dir + "/any-node.pem\")))");
        assertThat(certs("-cluster=shop", "node01=queue1.internal").out())
                .as("a renewal changes no code")
                .doesNotContain("Tls.");
    }

    /** The single-machine cluster from the README. */
    @Test
    void nodesOnOneMachineGetDistinctPorts() {
        assertThat(certs("-cluster=shop", "node01=localhost", "node02=localhost")
                        .out())
                .contains(
                        "queue -id=node02 -members=node01=localhost:3001,node02=localhost:3003 -haddr=localhost:3002 ");
    }

    @Test
    void acceptsTheMembersFlagFormat() throws Exception {
        certs("-cluster", "shop", "node01=queue1.internal:3001,node02=[2001:db8::1]:3001")
                .exitedWith(0);
        assertThat(certificate("node02.pem").getSubjectAlternativeNames().stream()
                        .map(name -> String.valueOf(name.get(1))))
                .contains("2001:db8:0:0:0:0:0:1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "node01=queue1.internal | -cluster is missing",
                "-cluster=a:b node01=queue1.internal | -cluster=a:b is not a valid name",
                "-cluster=shop | no nodes specified",
                "-cluster=shop queue1.internal | put the -id first, as in node01=queue1.internal",
                "-cluster=shop ca=queue1.internal | 'ca' is not a valid node id",
                "-cluster=shop node01=a node01=b | node01 is listed twice",
                "-cluster=shop node01=https://a:3000 | is not a valid host name",
                "-cluster=shop node01=10.0.0.300 | '10.0.0.300' is not a valid host name",
                "-cluster=shop node01= | '' is not a valid host name",
            })
    void rejectsInvalidArguments(String line, String expectedError) {
        CommandRun result = certs(line.split(" "));

        assertThat(result.err()).contains(expectedError);
        assertThat(result.code()).isEqualTo(CommandFailure.USAGE);
        assertThat(file("ca.pem")).doesNotExist();
    }

    @Test
    void neverReplacesCaWhoseKeyIsMissing() throws Exception {
        certs("-cluster=shop", "node01=queue1.internal");
        String ca = Files.readString(file("ca.pem"));
        Files.delete(file("ca.key"));

        assertThat(certs("-cluster=shop", "node01=queue1.internal")
                        .exitedWith(CommandFailure.RUNTIME)
                        .err())
                .contains("its key", "restore it");
        assertThat(Files.readString(file("ca.pem"))).isEqualTo(ca);
        assertThat(file("ca.key")).doesNotExist();
    }

    @Test
    void keepsTheFilesOfAnotherCluster() throws Exception {
        certs("-cluster=shop", "node01=queue1.internal");
        String before = Files.readString(file("node01.pem"));

        assertThat(certs("-cluster=test", "node01=queue1.internal")
                        .exitedWith(CommandFailure.RUNTIME)
                        .err())
                .contains("does not belong to node01 in cluster test: use another -dir");
        assertThat(Files.readString(file("node01.pem"))).isEqualTo(before);
    }
}
