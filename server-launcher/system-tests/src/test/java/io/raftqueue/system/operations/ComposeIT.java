package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.pages.Page;
import io.raftqueue.server.DistFiles;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the manual's commands for {@code dist/compose.yaml}, with each container as a local process that has the variables
 * of the image and its service. Service names resolve to loopback, so certificates are verified against them. Only ports
 * and directories differ; the working directory stands for the volume {@code config}.
 */
@Tag("campaign")
class ComposeIT extends ProcessFixture {
    private static final Pattern RUN =
            Pattern.compile("(?:export (\\w+)=\\$\\()?docker compose run --rm (?:-T )?(\\w+) ([^)]+)\\)?");
    private static final Pattern ADDRESS = Pattern.compile("(\\w*):(\\d+)");

    private final Map<String, Integer> ports = new HashMap<>();
    private final Map<String, String> shell = new HashMap<>();
    private final List<String> nodes = new ArrayList<>();
    private final Map<String, NodeProcess> containers = new HashMap<>();
    private JsonNode services;
    private Path hosts;

    @BeforeEach
    void readFile() throws IOException {
        services = DistFiles.compose().path("services");
        services.properties().stream()
                .filter(service -> !service.getValue().has("profiles"))
                .forEach(service -> nodes.add(service.getKey()));
        hosts = Files.writeString(
                processes.directory().resolve("hosts"), "127.0.0.1 localhost " + String.join(" ", nodes) + "\n");
    }

    @Test
    void theDocumentedCommandsStartAClusterThatKeepsItsMessages() throws Exception {
        List<String> commands = Page.of("server-launcher/docs/deployment.md").blocks().stream()
                .filter(block -> block.text().startsWith("docker compose "))
                .flatMap(block -> block.text().lines())
                .toList();
        assertThat(DistFiles.file("compose.yaml")).containsSubsequence(commands);
        for (String command : commands) {
            if (command.equals("docker compose up -d")) {
                up();
            } else {
                run(command);
            }
        }
        assertThat(containers).hasSize(3);
        assertThat(get(nodes.get(0), "/queues")).as("without a token").startsWith("401 ");

        for (NodeProcess container : containers.values()) {
            assertThat(container.terminate()).as("%s", container).isZero();
        }
        up();
        containers.get(nodes.get(0)).kill();

        assertThat(run("docker compose run --rm queue receive orders --body")).containsExactly("hello");
    }

    private void up() throws IOException {
        for (String node : nodes) {
            containers.put(node, start(node, ""));
        }
        for (String node : nodes) {
            eventually(node).until(() -> get(node, "/readyz").startsWith("200 "));
        }
    }

    private List<String> run(String command) throws IOException, InterruptedException {
        Matcher run = RUN.matcher(command);
        assertThat(run.matches()).as(command).isTrue();
        NodeProcess container = start(run.group(2), run.group(3));
        container.succeeds();
        if (run.group(1) != null) {
            shell.put(run.group(1), String.join("\n", container.out()));
        }
        return container.out();
    }

    private NodeProcess start(String service, String arguments) throws IOException {
        Map<String, String> environment = DistFiles.imageVariables();
        for (var variable : services.path(service).path("environment").properties()) {
            if (!variable.getValue().isNull()) {
                environment.put(variable.getKey(), variable.getValue().asText());
            } else if (shell.containsKey(variable.getKey())) {
                environment.put(variable.getKey(), shell.get(variable.getKey()));
            }
        }
        environment.replaceAll((name, value) -> localize(service, value));
        List<String> jvmFlags = new ArrayList<>(DistFiles.imageJvmFlags());
        jvmFlags.add("-Djdk.net.hosts.file=" + hosts);
        return processes.start(arguments, environment, jvmFlags);
    }

    /** Maps a mount point to the directory of its volume, and each port of a container to a free one on loopback. */
    private String localize(String service, String value) {
        for (JsonNode volume : services.path(service).path("volumes")) {
            String[] mount = volume.asText().split(":", -1);
            if (value.equals(mount[1])) {
                return processes.directory().resolve("volume-" + mount[0]).toString();
            }
        }
        if (value.startsWith("/")) { // not on a volume, so it does not outlive the container
            return processes
                    .directory()
                    .resolve("container-" + processes.freePort())
                    .toString();
        }
        return ADDRESS.matcher(value).replaceAll(address -> {
            String host = address.group(1).isEmpty() ? service : address.group(1);
            return host + ":" + port(host, address.group(2));
        });
    }

    private int port(String service, String containerPort) {
        return ports.computeIfAbsent(service + ":" + containerPort, unused -> processes.freePort());
    }

    /** Sends a request from outside Docker, to the port that the service publishes. */
    private String get(String service, String path) throws IOException, InterruptedException {
        String published = services.path(service).at("/ports/0").asText();
        int port = port(service, published.substring(published.lastIndexOf(':') + 1));
        return Processes.curl(
                processes.directory(),
                Stream.of("-m", "10", "--cacert", "certs/ca.pem", "https://localhost:" + port + path));
    }
}
