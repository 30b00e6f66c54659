package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.pages.FreeAddresses;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Sets up a secure cluster as a user would, by running the next steps that each command prints. */
@DisabledOnOs(OS.WINDOWS)
class SecureClusterIT extends ProcessFixture {
    private static final String CA = "--cacert certs/ca.pem ";

    private final FreeAddresses addresses = new FreeAddresses();
    private final List<NodeProcess> nodes = new ArrayList<>();
    private String ops = "";
    private String messages = "";

    private String token(String words) throws Exception {
        return processes.run("token " + words).get(0);
    }

    private static String bearer(String token) {
        return "-H Authorization:\u00a0Bearer\u00a0" + token + " ";
    }

    /** Returns the lines of stderr of all nodes. */
    private Stream<String> errors() {
        return nodes.stream().flatMap(node -> node.err().stream());
    }

    private String curl(String arguments) throws Exception {
        return Processes.curl(
                processes.directory(), Stream.of(arguments.split(" +")).map(word -> word.replace('\u00a0', ' ')));
    }

    /** Makes connections update their TLS keys after every MiB instead of after 128 GiB. */
    private Launch withShortLivedKeys() throws IOException {
        Path limits = processes.directory().resolve("limits");
        Files.writeString(limits, "jdk.tls.keyLimits=AES/GCM/NoPadding KeyUpdate 2^20\n");
        return Launch.plain().withJvmFlags(List.of("-Djava.security.properties=" + limits));
    }

    @BeforeEach
    void startWithPrintedCommands() throws Exception {
        Launch launch = withShortLivedKeys();
        List<String> certs = processes.run("certs -cluster=shop node01=localhost node02=localhost node03=localhost");
        ops = token("ops admin");
        for (String line : certs) {
            if (line.startsWith("  queue -id=")) {
                nodes.add(processes.start(addresses.free(line.substring("  queue ".length())), launch));
            } else if (line.startsWith("  curl ") && line.endsWith("/messages")) {
                messages = addresses.free(line.substring(line.indexOf("https://")));
            }
        }
        assertThat(nodes).hasSize(3);
        eventually()
                .until(() ->
                        curl(CA + messages.replaceFirst("/queues.*", "/readyz")).startsWith("200"));
    }

    @Test
    @Tag("slow")
    void clientsNeedTlsAndATokenWithTheRole() throws Exception {
        String shop = token("shop send");
        String worker = token("worker receive");

        // Nodes reload the tokens every second, and the worker's token is the newest.
        eventually()
                .until(() -> curl(CA + bearer(worker) + "-X POST " + messages.replace("/messages", "/receive"))
                        .startsWith("404 "));
        assertThat(curl(CA + bearer(shop) + "-d hello " + messages)).startsWith("201 {\"id\":\"1\"}");
        Files.write(processes.directory().resolve("large"), new byte[900_000]);
        String threeTimes = String.join(" ", messages, messages, messages);
        assertThat(curl(CA + bearer(shop) + "--data-binary @large " + threeTimes))
                .as("across TLS key updates")
                .startsWith("201 ")
                .contains("{\"id\":\"2\"}", "{\"id\":\"4\"}");
        assertThat(curl(CA + "-d hello " + messages)).startsWith("401 ").contains("there is no token");
        assertThat(curl(CA + bearer(worker) + "-d hello " + messages))
                .startsWith("403 ")
                .contains("needs role send");
        await().until(() ->
                errors().anyMatch(line -> line.matches(".* AUDIT \\S+ from \\S+: refused with 40[13]: POST .*")));
        assertThat(curl(bearer(shop) + "-d hello " + messages.replace("https:", "http:")))
                .startsWith("400 ")
                .contains("https");
        assertThat(curl("-d hello " + messages)).startsWith("000 ");

        assertThat(curl(CA + bearer(ops) + messages.replace("/messages", "")))
                .startsWith("200 ")
                .contains("\"sent\":4");

        assertThat(nodes.get(2).terminate()).isZero();
        NodeProcess recover = processes.start("recover data/node03 -tls=certs --yes");
        assertThat(recover.fails()).anyMatch(line -> line.matches(".*(is alive|nothing is lost).*"));
    }

    @Test
    @Tag("campaign")
    void aNewNodeNeedsOnlyItsCertificate() throws Exception {
        String http = messages.replaceFirst("https://([^/]*).*", "$1");
        processes.run("certs -cluster=shop node04=localhost");
        NodeProcess joined = processes.startNode("node04", "-paddr=" + http + " -tls=certs -access=access.txt");
        joined.awaitLine("node04 is follower .*");
        eventually()
                .until(() -> nodes.stream()
                        .allMatch(node -> node.err().stream()
                                .anyMatch(
                                        line -> line.matches(".* AUDIT node04 from localhost:\\d+: became a member"))));

        processes.run("certs -dir=others -cluster=shop node05=localhost");
        NodeProcess untrusted =
                processes.startNode("node05", "-paddr=" + http + " -tls=others -ca=certs/ca.pem -access=access.txt");
        untrusted.awaitLine("node05 waits to join .*no TLS connection: .*");
        eventually().until(() -> errors().anyMatch(line -> line.contains("rejected a connection from ")));

        Files.writeString(processes.directory().resolve("ops.token"), ops + "\n");
        List<String> status = processes.run("status " + http + " --ca=certs/ca.pem --token-file=ops.token");
        assertThat(status).anyMatch(line -> line.startsWith("node04 ")).noneMatch(line -> line.startsWith("node05 "));
        assertThat(untrusted.isAlive()).isTrue();
        String login = " --server=" + http + " --ca=certs/ca.pem --token-file=ops.token";
        assertThat(processes.run("backup shop.backup" + login).get(0)).contains("\"file\":\"shop.backup\"");
        assertThat(processes.run("restore shop.backup restored").get(0)).startsWith("restored has 0 messages");
        assertThat(processes.run("members lead node02" + login)).containsExactly("node02 leads");

        // Revoke the node, as when its key may be compromised.
        Files.writeString(processes.directory().resolve("access.txt"), "node04 refused\n", StandardOpenOption.APPEND);
        eventually().until(() -> errors().anyMatch(line -> line.contains("is locked out")));
    }
}
