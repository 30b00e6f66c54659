package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.pages.Page;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.FileSystemResource;

/** Runs applications with the variables and the certificate of the shipped Deployment. {@code KubernetesIT} applies its objects. */
@Tag("slow")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class DeploymentManifestTest extends StarterFixture {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final int port = FreePorts.one();
    private final Properties manifest = readManifest();

    @Test
    void thePodsTakeOverFromTheOneThatBootstraps() throws Exception {
        writeSecret();
        var pods = List.of(startPod(1, Map.of()), startPod(2, Map.of()), startPod(3, Map.of()));
        var bootstrap = startPod(0, Map.of("RAFTQUEUE_BOOTSTRAP", "true"));
        for (var pod : pods) {
            await().atMost(TIMEOUT).until(() -> report(pod).status() == QueueHealth.Status.UP);
            assertThat(pod.getBean(RaftQueueProperties.class).sslBundle()).isEqualTo("queue");
        }
        bootstrap.getBean(QueueTemplate.class).send("orders", "hello");

        bootstrap.close();

        RaftNode node = pods.get(0).getBean(RaftNode.class);
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(node.status().members()).hasSize(3).allMatch(MemberStatus::voter));
        assertThat(pods.get(0)
                        .getBean(QueueTemplate.class)
                        .queue("orders", String.class)
                        .take())
                .isEqualTo("hello");
    }

    /** Returns the fields of all objects by their paths. */
    private static Properties readManifest() {
        var yaml = new YamlPropertiesFactoryBean();
        yaml.setResources(
                new FileSystemResource(Page.ROOT.resolve("server-launcher/dist/application-deployment.yaml")));
        return Objects.requireNonNull(yaml.getObject());
    }

    /** Writes the files of the certificate as cert-manager would. */
    private void writeSecret() throws IOException {
        List<String> parts = List.of(new TestAuthority("app-ca")
                .issue(manifest.getProperty("spec.uris[0]"))
                .pem()
                .split("(?=-----BEGIN)", -1));
        Files.writeString(directory.resolve("tls.key"), parts.get(0));
        Files.writeString(directory.resolve("tls.crt"), parts.get(1));
        Files.writeString(directory.resolve("ca.crt"), parts.get(2));
    }

    private ConfigurableApplicationContext startPod(int pod, Map<String, String> added) {
        Map<String, String> fields = Map.of("metadata.name", "app-" + pod, "status.podIP", "127.0.0.1" + pod);
        Map<String, Object> variables = new HashMap<>(added);
        for (int i = 0; !variable(i, "name").isEmpty(); i++) {
            String value = fields.getOrDefault(variable(i, "valueFrom.fieldRef.fieldPath"), variable(i, "value"));
            variables.put(
                    variable(i, "name"),
                    value.replace("$(POD_IP)", String.valueOf(variables.get("POD_IP")))
                            .replace("app-nodes", "127.0.0.10")
                            .replace(":3001", ":" + port)
                            .replace("/data/", directory.resolve("app-" + pod) + "/")
                            .replace("/tls/", directory + "/"));
        }
        return applications.start(
                List.of(Applications.StarterOnly.class),
                context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)));
    }

    private String variable(int index, String field) {
        return manifest.getProperty("spec.template.spec.containers[0].env[" + index + "]." + field, "");
    }
}
