package io.raftqueue.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.internal.replica.LoggedLines;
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
class WrongFilesTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    @TempDir
    Path directory;

    /** As when an operator forgets the CA, or a tool writes none. */
    @Test
    void withoutAnAuthorityNobodyCouldBeTrusted() throws IOException {
        TestAuthority.Issued own = SHOP.member("node01");
        String key = TestAuthority.pem("PRIVATE KEY", own.key().getEncoded());
        String certificate = TestAuthority.pem(own.certificate());
        Path file = Files.writeString(directory.resolve("node01.pem"), key + certificate);
        Path folder = Files.createDirectory(directory.resolve("secret"));
        Files.writeString(folder.resolve("tls.key"), key);
        Files.writeString(folder.resolve("tls.crt"), certificate);
        for (Path given : List.of(file, folder)) {
            assertThatThrownBy(() -> NodeTls.ofMember(Tls.pem(given), "node01").close())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(given + " has no authority to trust: add ");
        }
    }

    /** The error must not contain the time of the check, or it would never be logged. */
    @Test
    @Tag("slow")
    void aNewCertificateOfTheFutureIsRefusedAloud() {
        Path file = SHOP.member("node01").writeTo(directory.resolve("node01.pem"));
        try (var log = new LoggedLines(NodeTls.class);
                NodeTls unused = NodeTls.ofMember(Tls.pem(file), "node01")) {
            Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
            SHOP.issue(tomorrow, tomorrow.plusSeconds(60), "urn:raftqueue:shop:node01")
                    .writeTo(file);
            var told = new ArrayList<String>();
            await().atMost(Duration.ofSeconds(30)).until(() -> told.addAll(log.told()));
            await().pollDelay(Duration.ofSeconds(4)).until(() -> true);
            told.addAll(log.told());
            assertThat(told)
                    .singleElement()
                    .asString()
                    .startsWith("ERROR the new certificates are rejected, and the old ones stay")
                    .contains("compare the clocks");
        }
    }
}
