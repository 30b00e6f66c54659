package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.DistFiles;
import io.raftqueue.server.KubernetesFile;
import io.raftqueue.system.harness.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies the manifests in {@code dist} to a real control plane, with this test in the role of the kubelets.
 * {@link StatefulSetIT} runs the pods' processes.
 */
@Tag("machine")
class KubernetesIT {
    @TempDir
    Path directory;

    @AutoClose
    private ControlPlane cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new ControlPlane(directory);
        cluster.start();
    }

    @Test
    void neitherPlacementNorRolloutRisksTheMajority() throws Exception {
        cluster.create(machine("a") + machine("b") + volume(1) + volume(2) + volume(3) + volume(4));
        cluster.create(builtInObjects("statefulset.yaml") + builtInObjects("backup-cronjob.yaml"));

        twoPodsNeverShareAMachine();
        rolloutWaitsForAPodThatIsDown();
    }

    @Test
    void anApplicationBootstrapsAndRollsOutWithoutASpareMachine() throws Exception {
        cluster.create(machine("a") + machine("b") + machine("c"));
        cluster.create(IntStream.range(0, 7).mapToObj(KubernetesIT::volume).collect(Collectors.joining()));

        Process creation = runCommandsOf("application-deployment.yaml");
        until(
                "four pods are scheduled",
                () -> pods().stream().filter(KubernetesIT::isScheduled).count() == 4);
        assertThat(pods())
                .filteredOn(pod -> pod.at("/spec/containers/0/env")
                        .findValuesAsText("name")
                        .contains("RAFTQUEUE_BOOTSTRAP"))
                .map(pod -> pod.at("/metadata/labels"))
                .containsExactly(cluster.get("service/app-nodes").at("/spec/selector"));
        until("the commands end", () -> {
            runKubelets(pods());
            return !creation.isAlive();
        });
        assertThat(creation.exitValue()).as(cluster.output("sh")).isZero();
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "c");

        cluster.kubectl("set", "image", "deployment/app", "app=app:new");
        until("the rollout ends", () -> {
            List<JsonNode> pods = pods();
            assertThat(pods).filteredOn(KubernetesIT::isServing).hasSizeGreaterThanOrEqualTo(3);
            runKubelets(pods);
            return pods.stream()
                    .allMatch(pod -> pod.at("/spec/containers/0/image").asText().equals("app:new"));
        });
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "c");
    }

    /** Starts the commands in the comment at the top of a manifest. */
    private Process runCommandsOf(String file) throws Exception {
        Path manifest = Files.writeString(directory.resolve(file), builtInObjects(file));
        String commands = DistFiles.file(file)
                .lines()
                .filter(line -> line.startsWith("#   "))
                .map(line -> line.substring(1).replace(file, manifest.toString()))
                .collect(Collectors.joining("\n"));
        return cluster.spawn("sh", "-ec", commands);
    }

    private void twoPodsNeverShareAMachine() throws Exception {
        until(
                "the scheduler has decided on every pod",
                () -> pods().stream()
                                .filter(pod -> isScheduled(pod)
                                        || pod.path("status").toString().contains("anti-affinity"))
                                .count()
                        == 3);
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "");

        cluster.create(machine("c"));
        until("the third pod is scheduled", () -> !machines().contains(""));
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "c");
    }

    private void rolloutWaitsForAPodThatIsDown() throws Exception {
        setReady("raftqueue-0", false);
        setReady("raftqueue-1", true);
        setReady("raftqueue-2", true);
        until("the controller sees two ready pods", () -> statefulSetStatus("readyReplicas") == 2);

        cluster.kubectl("set", "image", "statefulset/raftqueue", "node=raftqueue:new");
        until("the controller has acted on the change", () -> statefulSetStatus("observedGeneration") == 2);
        assertMajority(pods());

        Process rollout =
                cluster.spawn("sh", Path.of("dist/rollout.sh").toAbsolutePath().toString());
        until("the rollout waits", () -> {
            assertThat(rollout.isAlive()).as(cluster.output("sh")).isTrue();
            return cluster.output("sh")
                    .contains(
                            "raftqueue-0: stopping; raftqueue-1: waiting until the other pods are ready; raftqueue-2: waiting");
        });
        until("the rollout ends", () -> {
            List<JsonNode> pods = pods();
            assertMajority(pods);
            runKubelets(pods);
            return !rollout.isAlive();
        });
        assertThat(rollout.exitValue()).as(cluster.output("sh")).isZero();
        assertThat(pods())
                .hasSize(3)
                .allMatch(KubernetesIT::isServing)
                .allMatch(pod -> pod.at("/spec/containers/0/image").asText().equals("raftqueue:new"));
    }

    /** Removes the pods that are stopping, and makes new ones ready. */
    private void runKubelets(List<JsonNode> pods) throws Exception {
        for (JsonNode pod : pods) {
            String name = pod.at("/metadata/name").asText();
            if (isStopping(pod)) {
                cluster.kubectl("delete", "pod", name, "--force", "--wait=false");
            } else if (isScheduled(pod) && !isServing(pod)) {
                setReady(name, true);
            }
        }
    }

    private static void assertMajority(List<JsonNode> pods) {
        assertThat(pods.stream().filter(KubernetesIT::isServing).count())
                .as("pods that serve")
                .isGreaterThanOrEqualTo(2);
    }

    private static boolean isScheduled(JsonNode pod) {
        return pod.path("spec").has("nodeName");
    }

    private static boolean isStopping(JsonNode pod) {
        return pod.path("metadata").has("deletionTimestamp");
    }

    private static boolean isServing(JsonNode pod) {
        for (JsonNode condition : pod.at("/status/conditions")) {
            if (condition.path("type").asText().equals("Ready")) {
                return condition.path("status").asText().equals("True") && !isStopping(pod);
            }
        }
        return false;
    }

    private void setReady(String pod, boolean ready) throws Exception {
        cluster.kubectl(
                "patch", "pod", pod, "--subresource=status", "--patch", """
                status:
                  phase: Running
                  conditions: [{type: Ready, status: "%s", lastTransitionTime: "2020-01-01T00:00:00Z"}]
                """.formatted(ready ? "True" : "False"));
    }

    private int statefulSetStatus(String field) throws Exception {
        return cluster.get("statefulset/raftqueue").path("status").path(field).asInt();
    }

    private List<JsonNode> pods() throws Exception {
        var pods = new ArrayList<JsonNode>();
        cluster.get("pods").path("items").forEach(pods::add);
        return pods;
    }

    private List<String> machines() throws Exception {
        return pods().stream().map(pod -> pod.at("/spec/nodeName").asText()).toList();
    }

    private static void until(String description, Callable<Boolean> condition) {
        await(description).pollInSameThread().atMost(NodeProcess.TIMEOUT).until(condition);
    }

    /** Returns the manifest without the objects of cert-manager, which is not installed. */
    private static String builtInObjects(String file) throws Exception {
        var manifest = new StringBuilder();
        KubernetesFile.read(file).objects().stream()
                .filter(object -> !object.path("apiVersion").asText().startsWith("cert-manager.io/"))
                .forEach(object -> manifest.append("---\n").append(object).append('\n'));
        return manifest.toString();
    }

    private static String machine(String name) {
        return """
                ---
                apiVersion: v1
                kind: Node
                metadata: {name: %s, labels: {kubernetes.io/hostname: %s}}
                status: {capacity: {cpu: "8", memory: 16Gi, pods: "99"}}
                """.formatted(name, name);
    }

    private static String volume(int number) {
        return """
                ---
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: volume-%d}
                spec: {capacity: {storage: 20Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}
                """.formatted(number);
    }
}
