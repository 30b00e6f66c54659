package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.pages.Page;
import io.raftqueue.server.KubernetesFile;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs servers in the layouts of the page on scaling, with TLS. Each instance has a loopback address of its own, and a
 * hosts file stands for DNS.
 */
@Tag("campaign")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class ScalingIT extends ProcessFixture {

    private final Map<Integer, NodeProcess> instances = new HashMap<>();
    private Page page;
    private int httpPort;
    private int raftPort;
    private String token;
    private IntFunction<String> hostName = instance -> "app-nodes";
    private String caFile = "certs/ca.pem";

    /** An application that joins through a DNS name, and sends a message. */
    static final class Application {
        public static void main(String[] args) throws Exception {
            try (RaftNode node = RaftNode.builder()
                    .transport(
                            "jgroups".equals(System.getenv("RAFTQUEUE_TRANSPORT"))
                                    ? Transport.JGROUPS
                                    : Transport.DIRECT)
                    .voters(3)
                    .id(args[0])
                    .raftAddress(args[1])
                    .join(args[2])
                    .tls(Tls.pem(Path.of("certs/any-node.pem")))
                    .directory(Path.of(args[0]))
                    .start()) {
                node.awaitReady(Duration.ofMinutes(2));
                node.queue("orders", String.class).send("from " + args[0]);
            }
        }
    }

    @BeforeEach
    void prepare() throws Exception {
        page = Page.of("library/docs/scaling.md");
        httpPort = processes.freePort();
        raftPort = processes.freePort();
        publish(Stream.of());
        token = run("token ops admin").get(0);
        Files.writeString(processes.directory().resolve("ops.token"), token);
    }

    @Test
    void aStatefulSetGrowsAndShrinks() throws Exception {
        KubernetesFile file = KubernetesFile.read("statefulset.yaml");
        JsonNode set = file.object("StatefulSet", "raftqueue").path("spec");
        hostName = pod -> "raftqueue-" + pod + "." + set.path("serviceName").asText();
        caFile = "tls/ca.crt";
        writeSecret(
                file.object("Certificate", "raftqueue").path("spec"),
                "urn:raftqueue:shop:raftqueue-3",
                hostName.apply(3));
        JsonNode variables = set.at("/template/spec/containers/0/env");
        publish(IntStream.range(0, 4).mapToObj(pod -> ip(pod) + " " + hostName.apply(pod)));

        IntStream.range(0, 4).forEach(pod -> startPod(pod, variables));
        IntStream.range(0, 4).forEach(this::awaitReady);
        assertThat(request(3, "/queues/orders/messages", "-d", "hello")).startsWith("201 ");
        awaitMembers(0, "raftqueue-0 votes", "raftqueue-1 votes", "raftqueue-2 votes", "raftqueue-3 stands by");
        assertThat(request(
                        0,
                        "/join",
                        "-d",
                        "{\"id\":\"raftqueue-3\",\"address\":\"raftqueue-3.raftqueue-nodes:" + raftPort + "\"}"))
                .startsWith("202 ");

        assertThat(instances.get(3).terminate()).isZero();
        awaitMembers(0, "raftqueue-0 votes", "raftqueue-1 votes", "raftqueue-2 votes");

        instances.get(0).awaitLine(".* raftqueue-3 was removed, because .*");
        assertThat(run("status --ca=tls/ca.crt --token-file=ops.token raftqueue-0.raftqueue-nodes:" + httpPort))
                .contains("voters raftqueue-0, raftqueue-1, raftqueue-2 (target 3): tolerates 1 failure")
                .anyMatch(line -> line.contains("raftqueue-3 was removed, because"));

        startPod(3, variables);
        awaitReady(3);
        assertThat(request(3, "/queues/orders/receive", "-d", "")).contains("\"hello\"");
    }

    @Test
    void instancesWithNewNamesAndAddressesJoinThroughOneName() throws Exception {
        run(command("queue certs").replace("'", ""));
        // The name lists an instance that joins first, and an address at which nothing runs.
        publish(IntStream.of(1, 9, 2, 3, 4, 0).mapToObj(instance -> ip(instance) + " app-nodes"));
        String shared = command("queue -voters");
        startServer(1, shared);
        startServer(0, shared.replaceFirst("-paddr=\\S+", "-leader"));
        startServer(2, shared);
        startServer(3, shared);
        IntStream.range(0, 4).forEach(this::awaitReady);

        assertThat(instances.get(0).terminate()).isZero();
        awaitMembers(1, "app-1 votes", "app-2 votes", "app-3 votes");

        NodeProcess application = processes.start(
                localPorts("app-4 " + ip(4) + ":3001 app-nodes:3001"),
                Launch.plain().running(Application.class).withJvmFlags(dnsFlags()));
        assertThat(application.awaitExit()).isZero();
        assertThat(request(2, "/queues/orders/receive", "-d", "")).contains("from app-4");
        awaitMembers(1, "app-1 votes", "app-2 votes", "app-3 votes");
    }

    /** Returns the arguments of the page's command that starts with this text. */
    private String command(String start) {
        return page.blocks().stream()
                .map(Page.Block::text)
                .filter(text -> text.startsWith(start))
                .findFirst()
                .orElseThrow()
                .substring("queue ".length())
                .strip();
    }

    private List<String> run(String commandLine) throws InterruptedException {
        return processes.start(commandLine, Map.of(), dnsFlags()).succeeds();
    }

    private static String ip(int instance) {
        return "127.0.0." + (10 + instance);
    }

    private String localPorts(String text) {
        return text.replaceAll(":3000\\b", ":" + httpPort).replaceAll(":3001\\b", ":" + raftPort);
    }

    private void publish(Stream<String> records) throws IOException {
        Files.writeString(
                processes.directory().resolve("hosts"),
                records.collect(Collectors.joining("\n", "127.0.0.1 localhost\n", "\n")));
    }

    private List<String> dnsFlags() {
        return List.of("-Djdk.net.hosts.file=" + processes.directory().resolve("hosts"));
    }

    /** Writes the files of the certificate as cert-manager would. */
    private void writeSecret(JsonNode spec, String... addedNames) throws IOException {
        List<String> names = new ArrayList<>(List.of(addedNames));
        spec.path("uris").forEach(uri -> names.add(uri.asText()));
        spec.path("dnsNames").forEach(host -> names.add(host.asText()));
        String[] parts = new TestAuthority("raftqueue-ca")
                .issue(names.toArray(String[]::new))
                .pem()
                .split("(?=-----BEGIN)");
        Path secret = Files.createDirectory(processes.directory().resolve("tls"));
        Files.writeString(secret.resolve("tls.key"), parts[0]);
        Files.writeString(secret.resolve("tls.crt"), parts[1]);
        Files.writeString(secret.resolve("ca.crt"), parts[2]);
    }

    private void startPod(int pod, JsonNode variables) {
        String name = "raftqueue-" + pod;
        Map<String, String> environment = new HashMap<>();
        for (JsonNode variable : variables) {
            String value =
                    variable.has("valueFrom") ? name : variable.path("value").asText();
            environment.put(variable.path("name").asText(), localPorts(value));
        }
        environment.put("RAFTQUEUE_VOTERS", "3");
        environment.put("RAFTQUEUE_RADDR", hostName.apply(pod) + ":" + raftPort);
        // What the image and the volumes provide.
        environment.putAll(Map.of(
                "RAFTQUEUE_HADDR",
                ip(pod) + ":" + httpPort,
                "RAFTQUEUE_RBIND",
                ip(pod) + ":" + raftPort,
                "RAFTQUEUE_DIR",
                name,
                "RAFTQUEUE_TLS",
                "tls",
                "RAFTQUEUE_ACCESS",
                "access.txt"));
        instances.put(pod, processes.start("", environment, dnsFlags()));
    }

    private void startServer(int instance, String arguments) {
        String own = arguments.replace("$HOSTNAME", "app-" + instance).replace("$POD_IP", ip(instance));
        instances.put(instance, processes.start(localPorts(own), Map.of(), dnsFlags()));
    }

    private String request(int instance, String path, String... options) throws Exception {
        String server = hostName.apply(instance) + ":" + httpPort;
        String url = "https://" + server + path;
        return Processes.curl(
                processes.directory(),
                Stream.concat(
                        Stream.of(
                                "--cacert",
                                caFile,
                                "--resolve",
                                server + ":" + ip(instance),
                                "--noproxy",
                                "*",
                                "-m",
                                "30",
                                "-H",
                                "Authorization: Bearer " + token,
                                url),
                        Stream.of(options)));
    }

    private void awaitReady(int instance) {
        eventually("instance " + instance)
                .pollInterval(Duration.ofMillis(250))
                .until(() -> request(instance, "/readyz").startsWith("200 "));
    }

    /** Waits for less than the minute after which the leader would act on silence alone. */
    private void awaitMembers(int observer, String... expected) {
        await().atMost(Duration.ofSeconds(45))
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(() -> {
                    String response = request(observer, "/members");
                    assertThat(response).startsWith("200 ");
                    assertThat(new ObjectMapper()
                                    .readTree(response.substring(4))
                                    .path("members"))
                            .extracting(member -> member.path("id").asText()
                                    + (member.path("voter").asBoolean()
                                            ? " votes"
                                            : member.path("standby").asBoolean() ? " stands by" : " catches up"))
                            .containsExactlyInAnyOrder(expected);
                });
    }
}
