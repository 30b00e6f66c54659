package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Runs applications with the variables and the certificate of the shipped Deployment. {@code KubernetesIT} applies its objects. */
@Tag("slow")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class DeploymentManifestTest extends StarterFixture {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private ApplicationManifest manifest;

    @Test
    void thePodsTakeOverFromTheOneThatBootstraps() throws Exception {
        manifest = new ApplicationManifest("application-deployment.yaml", directory, FreePorts.one());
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

    private ConfigurableApplicationContext startPod(int pod, Map<String, String> added) {
        Map<String, Object> variables = new HashMap<>(added);
        manifest.variables("app-" + pod, "127.0.0.1" + pod)
                .forEach((name, value) -> variables.put(name, value.replace("app-nodes", "127.0.0.10")));
        return applications.start(
                List.of(Applications.StarterOnly.class),
                context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)));
    }
}
