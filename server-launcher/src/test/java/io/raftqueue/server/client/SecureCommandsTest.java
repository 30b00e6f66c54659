package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.access.AccessFile;
import io.raftqueue.server.secrets.CertificateDirectory;
import io.raftqueue.server.secrets.Host;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands with TLS and tokens, configured by the environment and by a saved context. */
class SecureCommandsTest {
    @TempDir
    Path directory;

    @Test
    void clientIsLimitedToItsTokenRoles() throws Exception {
        CertificateDirectory certificates =
                CertificateDirectory.open(directory.resolve("certs"), "shop", Instant.now());
        certificates.issue("node01", List.of(new Host("localhost"), new Host("127.0.0.1")), Instant.now());
        Path access = directory.resolve("access.txt");
        String shop = AccessFile.addToken(access, "shop", List.of("send,receive", "orders*"));
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = HttpAdapter.builder(node)
                        .address("127.0.0.1:0")
                        .tls(Tls.pem(directory.resolve("certs/node01.pem")))
                        .access(access)
                        .start()) {
            Map<String, String> environment = Map.of(
                    "XDG_CONFIG_HOME", directory.toString(),
                    "RAFTQUEUE_SERVER", http.address(),
                    "RAFTQUEUE_CA", certificates.ca().toString(),
                    "RAFTQUEUE_TOKEN", shop);
            assertThat(CommandRun.queue(environment, "send", "orders", "hi").out())
                    .contains("{\"id\":\"1\"}");
            assertThat(CommandRun.queue(environment, "send", "mails", "hi").err())
                    .contains("client shop", "pass the token with --token-file=FILE or in RAFTQUEUE_TOKEN");

            assertThat(CommandRun.queue(environment, "context", "save", "shop").code())
                    .isZero();
            Map<String, String> configOnly = Map.of("XDG_CONFIG_HOME", directory.toString());
            assertThat(CommandRun.queue(configOnly, "receive", "orders", "--body")
                            .out()
                            .strip())
                    .isEqualTo("hi");
            assertThat(CommandRun.queue(configOnly, "list", "--server=" + http.address())
                            .err())
                    .as("settings saved for one cluster are not used for another")
                    .contains("requires https: add --ca=FILE");
            Map<String, String> otherCluster = Map.of(
                    "XDG_CONFIG_HOME", directory.toString(),
                    "RAFTQUEUE_SERVER", "localhost:1",
                    "RAFTQUEUE_TOKEN", "rq_another");
            assertThat(CommandRun.queue(otherCluster, "send", "orders", "ho", "--context=shop")
                            .code())
                    .as("--context takes precedence over the variables of another cluster")
                    .isZero();
        }
    }
}
