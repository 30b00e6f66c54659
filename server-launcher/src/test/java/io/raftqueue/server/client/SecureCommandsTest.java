package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.secrets.CertificateDirectory;
import io.raftqueue.server.secrets.Host;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.Threads;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands with TLS and tokens, configured by the environment and by a saved context. */
class SecureCommandsTest {
    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private Path directory;
    private Path access;

    @BeforeEach
    void chooseFiles(@TempDir Path temporary) {
        directory = temporary;
        access = directory.resolve("access.txt");
    }

    /** Starts a server that requires tokens, and returns the environment of a client with this one. */
    private Map<String, String> serveFor(String token) {
        HttpAdapter http = resources.add(Loopback.serve(node, access));
        return Map.of("HOME", "/nonexistent", "RAFTQUEUE_SERVER", http.address(), "RAFTQUEUE_TOKEN", token);
    }

    /** Starts a worker whose command appends the message id to the first file, and runs until the second exists. */
    private static CompletableFuture<CommandRun> startWork(
            Map<String, String> environment, Path runs, Path done, String... options) {
        String script = "echo $MESSAGE_ID >> \"$0\"; until [ -e \"$1\" ]; do sleep 0.1; done";
        var line = new ArrayList<>(List.of("work", "orders", "--until-empty"));
        line.addAll(List.of(options));
        line.addAll(List.of("--", "sh", "-c", script, runs.toString(), done.toString()));
        return CompletableFuture.supplyAsync(
                () -> CommandRun.queue(environment, line.toArray(String[]::new)), Threads::startDaemon);
    }

    @Test
    void adviceForAWrongTokenNamesTheRolesOfTheCommand() throws Exception {
        var unused = AccessFile.addToken(access, "ops", List.of("admin"));
        var environment = serveFor("rq_wrong");
        Map.of("receive a", "receive", "work a -- cat", "receive", "move a b", "receive,send", "purge a", "admin")
                .forEach((command, roles) -> assertThat(CommandRun.queue(environment, command.split(" ", -1))
                                .err())
                        .contains("queue token NAME " + roles + "\""));
    }

    @Test
    void requeueByErrorLeavesOutADeadLetterQueueThatTheTokenMayNotChange() throws Exception {
        String token = AccessFile.addToken(access, "shop", List.of("admin", "orders"));
        String line = Files.readAllLines(access).stream()
                .filter(each -> each.startsWith("shop"))
                .findFirst()
                .orElseThrow();
        Files.writeString(access, line + "\n" + line.replace("admin", "browse").replace("orders", "parked") + "\n");
        var environment = serveFor(token);
        var orders = node.queue("orders", String.class);
        var parked = node.queue("parked", String.class);
        parked.configure(settings -> settings.maxMessages(1));
        orders.configure(settings -> settings.deadLetterQueue("parked"));
        for (String payload : List.of("moves", "stays")) {
            orders.send(payload);
            orders.leaseAsync(Duration.ofSeconds(30)).join().reject("no customer");
        }
        await().until(() -> parked.size() == 1);
        String error = new ObjectMapper()
                .readTree(CommandRun.queue(environment, "errors", "orders").out())
                .path("id")
                .asText();

        assertThat(CommandRun.queue(environment, "errors", "orders", "--requeue=" + error)
                        .exitedWith(0)
                        .err())
                .contains("lacks the role admin");
        assertThat(List.of(orders.size(), parked.size())).containsExactly(1L, 1L);
    }

    /** The documented rotation: add a token, give it to the clients, revoke the old one. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    @Tag("gate")
    void workRereadsItsTokenFile() throws Exception {
        Path token = directory.resolve("shop.token");
        Path runs = directory.resolve("runs");
        Path done = directory.resolve("done");
        String old = AccessFile.addToken(access, "old", List.of("receive", "orders"));
        Files.writeString(token, old);
        HttpAdapter http = resources.add(Loopback.serve(node, access));
        Map<String, String> environment = Map.of("HOME", "/nonexistent", "RAFTQUEUE_SERVER", http.address());
        node.queue("orders", String.class).sendAll(List.of("a", "b"));
        var work = startWork(environment, runs, done, "--token-file=" + token);
        try {
            await().until(() -> Files.exists(runs));
            Path next = directory.resolve("access.new");
            String fresh = AccessFile.addToken(next, "new", List.of("receive", "orders"));
            Files.move(next, access, StandardCopyOption.ATOMIC_MOVE);
            Files.writeString(token, fresh);
            var revoked = new NodeClient(Duration.ofSeconds(30), new ClientCredentials(null, old));
            HostPort address = HostPort.parse(http.address(), HostPort.Use.CONNECT);
            await().until(() -> revoked.get(address, "/queues").status() == 401);
        } finally {
            Files.createFile(done);
        }

        assertThat(work.get().code()).as(work.get().err()).isZero();
        assertThat(Files.readAllLines(runs)).containsExactly("1", "2");
        assertThat(node.queueStats("orders").acked()).isEqualTo(2);
    }

    /** The node restarts with a certificate from another CA while a command runs. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    void workRereadsItsCaFile() throws Exception {
        for (String name : List.of("old", "new")) {
            CertificateDirectory.open(directory.resolve(name), name, Instant.now())
                    .issue("node01", List.of(new Host("127.0.0.1")), Instant.now());
        }
        Path ca = directory.resolve("old/ca.pem");
        Path runs = directory.resolve("runs");
        Path done = directory.resolve("done");
        node.queue("orders", String.class).sendAll(List.of("a", "b"));
        CompletableFuture<CommandRun> work;
        String address;
        try (HttpAdapter http = https(node, "127.0.0.1:" + FreePorts.one(), "old")) {
            address = http.address();
            var environment =
                    Map.of("HOME", "/nonexistent", "RAFTQUEUE_SERVER", address, "RAFTQUEUE_CA", ca.toString());
            work = startWork(environment, runs, done);
            await().until(() -> Files.exists(runs));
        } finally {
            Files.copy(directory.resolve("new/ca.pem"), ca, StandardCopyOption.REPLACE_EXISTING);
            Files.createFile(done);
        }

        try (HttpAdapter unused = https(node, address, "new")) {
            assertThat(work.get().code()).as(work.get().err()).isZero();
        }
        assertThat(Files.readAllLines(runs)).containsExactly("1", "2");
    }

    private HttpAdapter https(RaftNode node, String address, String certificates) {
        return HttpAdapter.builder(node)
                .address(address)
                .tls(Tls.pem(directory.resolve(certificates).resolve("node01.pem")))
                .start();
    }

    @Test
    void workFailsWithoutReceiveRole() throws Exception {
        String token = AccessFile.addToken(access, "viewer", List.of("browse", "orders"));
        CommandRun.queue(serveFor(token), "work", "orders", "--", "true").exitedWith(1);
    }

    @Test
    void clientIsLimitedToItsTokenRoles() throws Exception {
        CertificateDirectory certificates =
                CertificateDirectory.open(directory.resolve("certs"), "shop", Instant.now());
        certificates.issue("node01", List.of(new Host("localhost"), new Host("127.0.0.1")), Instant.now());
        String shop = AccessFile.addToken(access, "shop", List.of("send,receive", "orders*"));
        try (HttpAdapter http = HttpAdapter.builder(node)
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
                    .contains(
                            "role send for queue mails", "pass the token with --token-file=FILE or in RAFTQUEUE_TOKEN");

            CommandRun.queue(environment, "context", "save", "shop").exitedWith(0);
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
