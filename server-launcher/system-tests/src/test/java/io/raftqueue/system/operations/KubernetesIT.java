package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.pages.Page;
import io.raftqueue.server.DistFiles;
import io.raftqueue.server.KubernetesFile;
import io.raftqueue.system.harness.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies the manifests in {@code dist} to a real control plane, with this test in the role of the kubelets.
 * {@link StatefulSetIT} runs the pods' processes.
 */
@Tag("machine")
class KubernetesIT {
    /** The {@code lastTransitionTime} of a pod that has been ready for longer than any {@code minReadySeconds}. */
    private static final Instant LONG_AGO = Instant.parse("2020-01-01T00:00:00Z");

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
        cluster.create(machine("a") + machine("b") + volumes(4));
        cluster.create(builtInObjects("statefulset.yaml") + builtInObjects("backup-cronjob.yaml"));

        twoPodsNeverShareAMachine();
        rolloutWaitsForAPodThatIsDown("raftqueue", "sh rollout.sh");
    }

    @Test
    void neitherPlacementNorRolloutRisksTheMajorityOfAnApplication() throws Exception {
        cluster.create(machine("a") + machine("b") + volumes(3));
        cluster.create(builtInObjects("application-statefulset.yaml"));

        twoPodsNeverShareAMachine();
        rolloutWaitsForAPodThatIsDown("app", "STATEFULSET=app sh rollout.sh");
    }

    @Test
    void anApplicationsStatefulSetScalesBeyondItsMachinesAndToZeroWithItsVolumes() throws Exception {
        cluster.create(machine("a") + machine("b") + machine("c") + volumes(7));
        runToTheEnd(runCommandsOf("application-statefulset.yaml"));
        scale("statefulset/app", 7);
        Map<String, String> volumes = volumesByClaim();
        assertThat(volumes).hasSize(7);

        scale("statefulset/app", 0);
        scale("statefulset/app", 7);

        assertThat(volumesByClaim()).isEqualTo(volumes);
        assertThat(machinesOfListedPods()).containsExactlyInAnyOrder("a", "b", "c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"statefulset.yaml", "application-statefulset.yaml", "application-deployment.yaml"})
    void eachZoneGetsOnePodAlthoughOneZoneHasMoreRoom(String file) throws Exception {
        cluster.create(unequalZones() + volumes(3));
        cluster.create(builtInObjects(file));

        awaitServing(3);

        assertThat(machines()).map(KubernetesIT::zoneOf).containsExactlyInAnyOrder("a", "b", "c");
    }

    /** The other pods are standbys, so an even spread of all pods would not be enough. */
    @Test
    void theListedPodsAreSpreadWhereverTheStandbysRun() throws Exception {
        cluster.create(unequalZones() + volumes(3));
        cluster.create(standby("app-3", "b1") + standby("app-4", "b2") + standby("app-5", "c1"));
        cluster.create(builtInObjects("application-statefulset.yaml"));

        awaitServing(6);

        assertThat(machinesOfListedPods()).map(KubernetesIT::zoneOf).containsExactlyInAnyOrder("a", "b", "c");
    }

    /** An old pod may be killed as soon as it is deleted, and the next one must outlast the replacement of its vote. */
    @Test
    void aRolloutStopsOldPodsFifteenSecondsApartAndKeepsTheZones() throws Exception {
        cluster.create(unequalZones() + volumes(6));
        cluster.create(builtInObjects("application-deployment.yaml"));
        awaitServing(3);

        cluster.kubectl("set", "image", "deployment/app", "app=app:new");
        for (int stopped = 1; stopped <= 3; stopped++) {
            until("a new pod is scheduled", () -> !starting().isEmpty());
            setReady(starting().get(0), true, Instant.now());
            int expected = stopped;
            until("an old pod stops", () -> stopTimes().size() >= expected);
        }

        List<Instant> stops = stopTimes();
        assertThat(List.of(Duration.between(stops.get(0), stops.get(1)), Duration.between(stops.get(1), stops.get(2))))
                .allSatisfy(interval -> assertThat(interval).isGreaterThanOrEqualTo(Duration.ofSeconds(15)));
        awaitServing(3);
        assertThat(machines()).map(KubernetesIT::zoneOf).containsExactlyInAnyOrder("a", "b", "c");
    }

    /** The budget counts the pod of a failed machine as ready for up to 50 s, so the evicted pod may have the deciding vote. */
    @Test
    void anEvictedPodKeepsRunningWhileItsSuccessorStarts() throws Exception {
        cluster.create(machine("a") + machine("b") + machine("c") + machine("d") + volumes(4));
        cluster.create(builtInObjects("application-deployment.yaml"));
        awaitServing(3);
        JsonNode pod = pods().get(0);

        Process drain = cluster.spawn(
                "sh",
                "-c",
                "exec kubectl drain --delete-emptydir-data "
                        + pod.at("/spec/nodeName").asText());
        until("the successor is scheduled", () -> {
            assertThat(drain.isAlive()).as(cluster.output("sh")).isTrue();
            return !starting().isEmpty();
        });

        JsonNode evicted = cluster.get("pod/" + nameOf(pod));
        int preStop =
                evicted.at("/spec/containers/0/lifecycle/preStop/sleep/seconds").asInt();
        assertThat(preStop).as("seconds until SIGTERM").isGreaterThanOrEqualTo(45);
        assertThat(evicted.at("/metadata/deletionGracePeriodSeconds").asInt() - preStop)
                .as("seconds from SIGTERM to SIGKILL")
                .isGreaterThan(28);
    }

    @Test
    void theManualsCommandsKeepTheVolumeOfADeploymentsPod() throws Exception {
        cluster.create(machine("a") + machine("b") + machine("c") + volumes(3));
        cluster.create(builtInObjects("application-deployment.yaml"));
        awaitServing(3);
        String pod = nameOf(pods().get(0));
        Map<String, String> volumes = volumesByClaim();

        runFromTheManual("kubectl set image pod/", pod);
        assertThat(cluster.get("pod/" + pod).at("/spec/containers/0/image").asText())
                .isEqualTo("IMAGE");
        runFromTheManual("kubectl patch pvc", pod);
        scale("deployment/app", 0);

        until("the other claims are deleted", () -> volumesByClaim().size() <= 1);
        assertThat(volumesByClaim()).containsExactly(Map.entry(pod + "-data", volumes.get(pod + "-data")));
        assertThat(cluster.get("pvc/" + pod + "-data").path("metadata").fieldNames())
                .toIterable()
                .doesNotContain("ownerReferences", "deletionTimestamp");
    }

    @Test
    void anApplicationBootstrapsAndRollsOutWithoutASpareMachine() throws Exception {
        cluster.create(machine("a") + machine("b") + machine("c"));
        cluster.create(volumes(7));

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
        runToTheEnd(creation);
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
        return shell(commands);
    }

    /** Runs the block of the manual that starts with this text, for one pod. */
    private void runFromTheManual(String start, String pod) throws Exception {
        String commands = Page.of("library/docs/scaling.md").blocks().stream()
                .map(Page.Block::text)
                .filter(text -> text.startsWith(start))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no block starts with " + start));
        runToTheEnd(shell(commands.replace("POD", pod)));
    }

    private Process shell(String commands) throws Exception {
        Files.writeString(directory.resolve("rollout.sh"), DistFiles.file("rollout.sh"));
        return cluster.spawn("sh", "-ec", commands);
    }

    private void runToTheEnd(Process shell) throws Exception {
        until("the commands end", () -> {
            runKubelets(pods());
            return !shell.isAlive();
        });
        assertThat(shell.exitValue()).as(cluster.output("sh")).isZero();
    }

    private void scale(String workload, int replicas) throws Exception {
        cluster.kubectl("scale", workload, "--replicas=" + replicas);
        awaitServing(replicas);
    }

    private void awaitServing(int count) {
        until("exactly " + count + " pods exist and serve", () -> {
            List<JsonNode> pods = pods();
            runKubelets(pods);
            return pods.size() == count && pods.stream().allMatch(KubernetesIT::isServing);
        });
    }

    private void twoPodsNeverShareAMachine() throws Exception {
        until(
                "the scheduler has decided on every pod",
                () -> pods().stream()
                                .filter(pod -> isScheduled(pod)
                                        || pod.path("status").toString().matches(".*(anti-affinity|topology spread).*"))
                                .count()
                        == 3);
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "");

        cluster.create(machine("c"));
        until("the third pod is scheduled", () -> !machines().contains(""));
        assertThat(machines()).containsExactlyInAnyOrder("a", "b", "c");
    }

    private void rolloutWaitsForAPodThatIsDown(String name, String command) throws Exception {
        setReady(name + "-0", false, LONG_AGO);
        setReady(name + "-1", true, LONG_AGO);
        setReady(name + "-2", true, LONG_AGO);
        until("the controller sees two ready pods", () -> statefulSetStatus(name, "readyReplicas") == 2);

        cluster.kubectl("set", "image", "statefulset/" + name, "*=image:new");
        until("the controller has acted on the change", () -> statefulSetStatus(name, "observedGeneration") == 2);
        assertMajority(pods());

        Process rollout = shell(command);
        until("the rollout waits", () -> {
            assertThat(rollout.isAlive()).as(cluster.output("sh")).isTrue();
            return cluster.output("sh")
                    .contains("%1$s-0: stopping; %1$s-1: waiting until the other pods are ready; %1$s-2: waiting"
                            .formatted(name));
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
                .allMatch(pod -> pod.at("/spec/containers/0/image").asText().equals("image:new"));
    }

    /** Removes the pods that are stopping, and makes new ones ready. */
    private void runKubelets(List<JsonNode> pods) throws Exception {
        for (JsonNode pod : pods) {
            String name = nameOf(pod);
            if (isStopping(pod)) {
                cluster.kubectl("delete", "pod", name, "--force", "--wait=false");
            } else if (isScheduled(pod) && !isServing(pod)) {
                setReady(name, true, LONG_AGO);
            }
        }
    }

    private static void assertMajority(List<JsonNode> pods) {
        assertThat(pods.stream().filter(KubernetesIT::isServing).count())
                .as("pods that serve")
                .isGreaterThanOrEqualTo(2);
    }

    private static String nameOf(JsonNode pod) {
        return pod.at("/metadata/name").asText();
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

    private void setReady(String pod, boolean ready, Instant since) throws Exception {
        cluster.kubectl(
                "patch", "pod", pod, "--subresource=status", "--patch", """
                status:
                  phase: Running
                  conditions: [{type: Ready, status: "%s", lastTransitionTime: "%s"}]
                """.formatted(ready ? "True" : "False", since));
    }

    private int statefulSetStatus(String name, String field) throws Exception {
        return cluster.get("statefulset/" + name).path("status").path(field).asInt();
    }

    private List<JsonNode> pods() throws Exception {
        var pods = new ArrayList<JsonNode>();
        cluster.get("pods").path("items").forEach(pods::add);
        return pods;
    }

    private List<String> machines() throws Exception {
        return pods().stream().map(pod -> pod.at("/spec/nodeName").asText()).toList();
    }

    private List<String> machinesOfListedPods() throws Exception {
        return pods().stream()
                .filter(pod -> nameOf(pod).matches("app-[0-2]"))
                .map(pod -> pod.at("/spec/nodeName").asText())
                .toList();
    }

    /** Returns the names of the pods that have a machine, and are not ready yet. */
    private List<String> starting() throws Exception {
        return pods().stream()
                .filter(pod -> isScheduled(pod) && !isServing(pod) && !isStopping(pod))
                .map(KubernetesIT::nameOf)
                .toList();
    }

    /** Returns when each stopping pod was deleted, the earliest first. Its timestamp is the end of its grace period. */
    private List<Instant> stopTimes() throws Exception {
        return pods().stream()
                .filter(KubernetesIT::isStopping)
                .map(pod -> Instant.parse(pod.at("/metadata/deletionTimestamp").asText())
                        .minusSeconds(
                                pod.at("/metadata/deletionGracePeriodSeconds").asLong()))
                .sorted()
                .toList();
    }

    private Map<String, String> volumesByClaim() throws Exception {
        var volumes = new HashMap<String, String>();
        for (JsonNode claim : cluster.get("pvc").path("items")) {
            volumes.put(nameOf(claim), claim.at("/spec/volumeName").asText());
        }
        return volumes;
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

    /** Zone a has large machines, which the scheduler prefers. One pod nearly fills a machine of b or c. */
    private static String unequalZones() {
        var machines = new StringBuilder();
        for (String name : List.of("a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2", "c3")) {
            String size = zoneOf(name).equals("a") ? "cpu: 8, memory: 16Gi" : "cpu: 625m, memory: 1280Mi";
            machines.append("""
                    ---
                    apiVersion: v1
                    kind: Node
                    metadata: {name: %s, labels: {kubernetes.io/hostname: %s, topology.kubernetes.io/zone: %s}}
                    status: {capacity: {%s, pods: "99"}}
                    """.formatted(name, name, zoneOf(name), size));
        }
        return machines.toString();
    }

    private static String zoneOf(String machine) {
        return machine.substring(0, 1);
    }

    /** Returns a pod with the labels of a standby. Its name keeps the StatefulSet from adopting it. */
    private static String standby(String name, String machine) {
        return """
                ---
                apiVersion: v1
                kind: Pod
                metadata: {name: other-%s, labels: {app: app, statefulset.kubernetes.io/pod-name: %s}}
                spec: {nodeName: %s, containers: [{name: app, image: app}]}
                """.formatted(name, name, machine);
    }

    private static String volumes(int count) {
        return IntStream.range(0, count).mapToObj(KubernetesIT::volume).collect(Collectors.joining());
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
