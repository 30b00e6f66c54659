package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.DistFiles;
import io.raftqueue.server.KubernetesFile;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the pods of {@code dist/statefulset.yaml} as local processes, with the variables, files and probes that
 * Kubernetes would give them. Only host names, ports and directories differ.
 */
@Tag("campaign")
class StatefulSetIT extends ProcessFixture {

    private final Map<String, Integer> ports = new HashMap<>();
    private final Map<String, NodeProcess> pods = new HashMap<>();
    private KubernetesFile file;
    private JsonNode set;
    private JsonNode container;
    private String token;

    @BeforeEach
    void apply() throws Exception {
        file = KubernetesFile.read("statefulset.yaml");
        set = file.object("StatefulSet", "raftqueue").path("spec");
        container = set.path("template").path("spec").path("containers").path(0);
        for (String pod : names()) {
            for (JsonNode port : container.path("ports")) {
                ports.put(pod + " " + port.path("name").asText(), processes.freePort());
            }
        }
        token = processes.run("token ops admin").get(0);
        for (String pod : names()) {
            start(pod);
        }
        for (String pod : names()) {
            eventually(pod).until(() -> probe(pod, "startupProbe") && probe(pod, "livenessProbe"));
        }
        for (String pod : names()) {
            awaitReady(pod);
        }
    }

    private List<String> names() {
        return Stream.iterate(0, i -> i + 1)
                .limit(set.path("replicas").asInt())
                .map(i -> "raftqueue-" + i)
                .toList();
    }

    private void start(String pod) throws IOException {
        Map<String, String> environment = DistFiles.imageVariables();
        for (JsonNode variable : container.path("env")) {
            environment.put(
                    variable.path("name").asText(),
                    variable.at("/valueFrom/fieldRef/fieldPath").asText().equals("metadata.name")
                            ? pod
                            : variable.path("value").asText());
        }
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            variable.setValue(localize(pod, variable.getValue()));
        }
        pods.put(pod, processes.start("", environment, DistFiles.imageJvmFlags()));
    }

    /** Maps a pod's directory, port or addresses to their local equivalents. */
    private String localize(String pod, String value) throws IOException {
        for (JsonNode mount : container.path("volumeMounts")) {
            String path = mount.path("mountPath").asText();
            if (value.startsWith(path + "/") || value.equals(path)) {
                return mounted(pod, mount.path("name").asText(), path) + value.substring(path.length());
            }
        }
        String mapped = value;
        for (JsonNode port : container.path("ports")) {
            String name = " " + port.path("name").asText();
            String number = ":" + port.path("containerPort").asText();
            if (value.equals(number)) {
                return "localhost:" + ports.get(pod + name);
            }
            for (String other : names()) {
                String host = other + "." + set.path("serviceName").asText();
                mapped = mapped.replace(host + number, "localhost:" + ports.get(other + name));
            }
        }
        return mapped;
    }

    private Path mounted(String pod, String volume, String path) throws IOException {
        Path directory = Files.createDirectories(processes.directory().resolve(pod + path));
        for (JsonNode candidate : set.at("/template/spec/volumes")) {
            if (candidate.path("name").asText().equals(volume) && candidate.has("secret")) {
                for (var content :
                        secret(candidate.at("/secret/secretName").asText()).entrySet()) {
                    Files.writeString(directory.resolve(content.getKey()), content.getValue());
                }
            }
        }
        return directory;
    }

    private Map<String, String> certificate = Map.of();

    /** Returns a secret's files as cert-manager, or the command at the top of the manifest, would write them. */
    private Map<String, String> secret(String name) throws IOException {
        if (name.equals("raftqueue-access")) {
            return Map.of("access.txt", Files.readString(processes.directory().resolve("access.txt")));
        }
        JsonNode wanted = file.object("Certificate", "raftqueue").path("spec");
        assertThat(wanted.path("secretName").asText()).isEqualTo(name);
        if (certificate.isEmpty()) {
            List<String> names = new ArrayList<>();
            wanted.path("uris").forEach(uri -> names.add(uri.asText()));
            wanted.path("dnsNames").forEach(host -> names.add(host.asText()));
            String[] parts = new TestAuthority("raftqueue-ca")
                    .issue(names.toArray(String[]::new))
                    .pem()
                    .split("(?=-----BEGIN)");
            certificate = Map.of("tls.key", parts[0], "tls.crt", parts[1], "ca.crt", parts[2]);
        }
        return certificate;
    }

    /** Probes like a kubelet: without a token and without verifying the certificate. */
    private boolean probe(String pod, String kind) throws Exception {
        JsonNode get = container.path(kind).path("httpGet");
        return curl(
                        pod,
                        get.path("port").asText(),
                        get.path("scheme").asText().toLowerCase(Locale.ROOT),
                        get.path("path").asText())
                .startsWith("200 ");
    }

    private void awaitReady(String pod) {
        eventually(pod).until(() -> probe(pod, "readinessProbe"));
    }

    private String curl(String pod, String port, String scheme, String path, String... extraArguments)
            throws Exception {
        String address = scheme + "://localhost:" + ports.get(pod + " " + port) + path;
        return Processes.curl(
                Path.of("."), Stream.concat(Stream.of("-k", "-m", "10", address), Stream.of(extraArguments)));
    }

    private String request(String pod, String path, String body) throws Exception {
        return curl(pod, "https", "https", path, "-H", "Authorization: Bearer " + token, "-d", body);
    }

    @Test
    void anUpgradeReplacesOnePodAfterTheOther() throws Exception {
        assertThat(request("raftqueue-0", "/queues/orders/messages", "hello")).startsWith("201 ");
        List<String> highestFirst = new ArrayList<>(names());
        Collections.reverse(highestFirst);
        for (String pod : highestFirst) {
            NodeProcess old = pods.get(pod);
            assertThat(old.terminate()).as("%s", old).isZero();
            assertThat(old.warnings()).isEmpty();
            for (String other : names()) {
                if (!other.equals(pod)) {
                    awaitReady(other);
                }
            }
            start(pod);
            awaitReady(pod);
        }
        assertThat(request("raftqueue-1", "/queues/orders/receive", ""))
                .startsWith("200 ")
                .contains("\"hello\"");
    }
}
