package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The errors for certificate files that are well-formed, but unusable for this member. */
@Timeout(120)
class UnusableCertificateFilesTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    @TempDir
    Path directory;

    /** As when an operator forgets the CA, or a tool writes none. */
    @Test
    void filesWithoutAuthorityAreRejected() throws IOException {
        TestAuthority.Issued issued = SHOP.member("node01");
        String key = TestAuthority.pem("PRIVATE KEY", issued.key().getEncoded());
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
            var lines = new ArrayList<String>();
            await().atMost(Duration.ofSeconds(30)).until(() -> lines.addAll(log.drain()));
            await().pollDelay(Duration.ofSeconds(4)).until(() -> true);
            lines.addAll(log.drain());
            assertThat(lines)
                    .singleElement()
                    .asString()
                    .startsWith("ERROR the new certificates are rejected, and the old ones stay")
                    .contains("compare the clocks");
        }
    }
}
