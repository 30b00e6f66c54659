package io.raftqueue.server;

import static io.raftqueue.server.SettingsTest.settings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Common mistakes in the files and flags of a secure cluster. */
@Tag("deterministic")
class ProtectionTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    @TempDir
    Path directory;

    /** The encodings that PowerShell, Notepad and environment files produce. */
    @ParameterizedTest
    @CsvSource({"UTF-8,''", "UTF-8,\ufeff", "UTF-16LE,\ufeff", "UTF-8,quotes"})
    void aTokenIsReadInAnyEncoding(String charset, String before) throws IOException {
        String text = before.equals("quotes") ? "\"rq_abc\"\r\n" : before + "rq_abc\r\n";
        var flags = new ClientCredentials.Flags();
        flags.tokenFile = Files.write(directory.resolve("ops.token"), text.getBytes(Charset.forName(charset)))
                .toString();
        assertThat(flags.read(Map.of(), null).token()).isEqualTo("rq_abc");
    }

    /** A node can start with such a file, so it must also be able to join with it. */
    @Test
    void aCaIsReadInAnyEncoding() throws Exception {
        String text = "friendlyName: B\u00fcro\n" + SHOP.member("node01").pem();
        for (Charset charset : new Charset[] {StandardCharsets.ISO_8859_1, StandardCharsets.UTF_16}) {
            assertThat(Trust.contextFor(Files.write(directory.resolve("node01.pem"), text.getBytes(charset))))
                    .isNotNull();
        }
    }

    @Test
    void reportsDirectoryWithoutThisNodesCertificate() throws IOException {
        Files.writeString(directory.resolve("ca.pem"), TestAuthority.pem(SHOP.certificate));
        assertThatThrownBy(() -> settings("-id=node04", "-tls=" + directory))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("has no node04.pem")
                .hasMessageContaining("node04=HOST");
    }

    /** If the node advertised localhost, a remote JConsole would connect to its own machine. */
    @Test
    void jmxIsReachableRemotelyEvenIfHttpIsNot() {
        assertThat(settings("-id=a", "-raddr=192.0.2.1:3001", "-insecure").externalHost())
                .isEqualTo("192.0.2.1");
        assertThat(settings("-id=a", "-raddr=192.0.2.1:3001", "-haddr=192.0.2.2:3000", "-insecure")
                        .externalHost())
                .isEqualTo("192.0.2.2");
    }
}
