package io.raftqueue.server;

import static io.raftqueue.server.DistFiles.compose;
import static io.raftqueue.server.DistFiles.file;
import static io.raftqueue.server.DistFiles.imageVariables;
import static io.raftqueue.server.DistFiles.variables;
import static io.raftqueue.server.DistFiles.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the files in {@code dist} are consistent and document their prerequisites. */
class DistTest {
    @Test
    void containersHaveNetworkAndNumericUser() throws Exception {
        String dockerfile = file("Dockerfile");
        assertThat(dockerfile)
                .containsSubsequence("docker network create queues", "docker run", "--network queues")
                .containsPattern("(?m)^USER [1-9][0-9]*$")
                .contains("docker rm node01");
    }

    /**
     * Uses the variables as systemd and Docker pass them. The host names do not exist here, so nothing resolves them.
     */
    @Test
    void shippedConfigurationRequiresAuthentication() throws Exception {
        Map<String, String> unit = variables(file("raftqueue.env"), "(?m)^(RAFTQUEUE_[A-Z_]+)=(\\S+)$");
        Settings settings = Settings.of(new Flags(), unit);
        assertThat(settings.protection().securesRaft()).isTrue();
        assertThat(settings.protection().access()).isEqualTo(Path.of("/etc/raftqueue/access.txt"));
        assertThat(Flags.unknown(unit)).isEmpty();

        Map<String, String> image = imageVariables();
        assertThat(image).containsEntry("RAFTQUEUE_HADDR", ":3000").doesNotContainKey("RAFTQUEUE_INSECURE");
        image.put("RAFTQUEUE_ID", "node01");
        assertThatThrownBy(() -> Settings.of(new Flags(), image))
                .hasMessageContaining("can be reached from other machines");
        image.putAll(variables(file("Dockerfile"), "-e (RAFTQUEUE_(?:TLS|ACCESS))=(\\S+)"));
        assertThat(Settings.of(new Flags(), image).protection().securesRaft()).isTrue();
    }

    /** Every command line they pass to the jar is valid, and every variable is one that it reads. */
    @Test
    void backupJobsUseValidCommands() throws Exception {
        for (String name : List.of("raftqueue-backup.service", "backup-cronjob.yaml")) {
            String file = file(name);
            assertThat(file).containsPattern("\\bbackup\\b.*--keep=14");
            assertThat(Pattern.compile("RAFTQUEUE_[A-Z_]+")
                            .matcher(file)
                            .results()
                            .map(MatchResult::group))
                    .containsExactlyInAnyOrder("RAFTQUEUE_SERVER", "RAFTQUEUE_CA", "RAFTQUEUE_TOKEN_FILE");
        }
        assertThat(Main.commandLine(Map.of())
                        .parseArgs("backup", "/backups", "--keep=14")
                        .subcommand()
                        .errors())
                .isEmpty();
    }

    /** The backup job connects to the StatefulSet's nodes and trusts their CA. */
    @Test
    void backupCronJobTargetsTheStatefulSet() throws Exception {
        JsonNode pod = KubernetesFile.read("backup-cronjob.yaml")
                .object("CronJob", "raftqueue-backup")
                .at("/spec/jobTemplate/spec/template/spec");
        var nodes = KubernetesFile.read("statefulset.yaml");
        JsonNode service = nodes.object("Service", "raftqueue");
        assertThat(pod.at("/containers/0/env/0/value").asText())
                .isEqualTo(service.at("/metadata/name").asText() + ":"
                        + service.at("/spec/ports/0/port").asText());
        assertThat(pod.path("volumes"))
                .extracting(volume -> volume.at("/secret/secretName").asText())
                .contains(nodes.object("Certificate", "raftqueue")
                        .at("/spec/secretName")
                        .asText());
    }

    /** The objects refer to each other by names and labels, which Kubernetes does not validate. */
    @Test
    void statefulSetReferencesAreConsistent() throws Exception {
        var file = KubernetesFile.read("statefulset.yaml");
        JsonNode set = file.object("StatefulSet", "raftqueue").path("spec");
        JsonNode labels = set.path("template").path("metadata").path("labels");
        JsonNode nodes =
                file.object("Service", set.path("serviceName").asText()).path("spec");
        assertThat(nodes.path("clusterIP").asText()).isEqualTo("None");
        assertThat(nodes.path("publishNotReadyAddresses").asBoolean()).isTrue();
        assertThat(List.of(
                        nodes.path("selector"),
                        file.object("Service", "raftqueue").at("/spec/selector"),
                        set.path("selector").path("matchLabels"),
                        file.object("PodDisruptionBudget", "raftqueue").at("/spec/selector/matchLabels")))
                .allMatch(labels::equals);

        List<String> names = new ArrayList<>(List.of("raftqueue"));
        for (int i = 0; i < set.path("replicas").asInt(); i++) {
            names.add("raftqueue-" + i + "." + set.path("serviceName").asText());
        }
        names.add("localhost");
        assertThat(file.object("Certificate", "raftqueue").at("/spec/dnsNames"))
                .extracting(JsonNode::asText)
                .containsExactlyElementsOf(names);
    }

    @ParameterizedTest
    @CsvSource({"application-deployment.yaml, Deployment", "application-statefulset.yaml, StatefulSet"})
    void applicationReferencesAreConsistent(String name, String kind) throws Exception {
        var file = KubernetesFile.read(name);
        JsonNode template = file.object(kind, "app").at("/spec/template");
        JsonNode labels = template.at("/metadata/labels");
        JsonNode nodes = file.object("Service", "app-nodes").path("spec");
        assertThat(nodes.path("clusterIP").asText()).isEqualTo("None");
        assertThat(nodes.path("publishNotReadyAddresses").asBoolean()).isTrue();
        assertThat(template.findValues("matchLabels")).containsOnly(labels);
        assertThat(List.of(
                        nodes.path("selector"),
                        file.object("Service", "app").at("/spec/selector"),
                        file.object("PodDisruptionBudget", "app").at("/spec/selector/matchLabels")))
                .allMatch(labels::equals);
        assertThat(template.findValuesAsText("secretName"))
                .containsExactly(
                        file.object("Certificate", "app").at("/spec/secretName").asText());
        assertThat(template.findValuesAsText("mountPath")).contains("/data", "/tls");
        assertThat(template.at("/spec/containers/0/readinessProbe/httpGet/path").asText())
                .isEqualTo("/actuator/health/readiness");
    }

    /** A pod's DNS name consists of its own name and that of the StatefulSet's service. */
    @Test
    void anApplicationsMembersAreItsFirstPods() throws Exception {
        JsonNode set = KubernetesFile.read("application-statefulset.yaml")
                .object("StatefulSet", "app")
                .path("spec");
        assertThat(set.path("serviceName").asText()).isEqualTo("app-nodes");
        assertThat(set.at("/template/spec/containers/0/env"))
                .filteredOn(variable -> variable.path("name").asText().equals("RAFTQUEUE_MEMBERS"))
                .map(variable -> variable.path("value").asText())
                .containsExactly("app-0=app-0.app-nodes:3001,app-1=app-1.app-nodes:3001,app-2=app-2.app-nodes:3001");
    }

    /** A server needs up to 25 s, and an application with an outbox 28 s. A pod first spends 5 s in preStop, or 45 s in a Deployment. */
    @ParameterizedTest
    @CsvSource({
        "raftqueue.service, TimeoutStopSec, 25",
        "compose.yaml, stop_grace_period, 25",
        "statefulset.yaml, terminationGracePeriodSeconds, 30",
        "application-statefulset.yaml, terminationGracePeriodSeconds, 33",
        "application-deployment.yaml, terminationGracePeriodSeconds, 73"
    })
    void gracePeriodsCoverTheHandoverOfAVote(String name, String key, int neededSeconds) throws Exception {
        Matcher seconds = Pattern.compile(key + "[=: ]+(\\d+)").matcher(file(name));
        assertThat(seconds.find()).isTrue();
        assertThat(Integer.parseInt(seconds.group(1))).isGreaterThan(neededSeconds);
    }

    /** An image without a tag is pulled on every start, so any restart could upgrade one node. */
    @Test
    void manifestsNameTheImageOfThisVersion() throws Exception {
        String image = "raftqueue:" + version();
        assertThat(file("Dockerfile")).contains("-t " + image + " ");
        for (String name : List.of("statefulset.yaml", "backup-cronjob.yaml")) {
            assertThat(KubernetesFile.read(name).objects())
                    .flatExtracting(object -> object.findValuesAsText("image"))
                    .containsExactly(image);
        }
        assertThat(compose().path("services"))
                .extracting(service -> service.path("image").asText())
                .containsOnly(image);
    }

    /** ComposeIT runs the services, but cannot see how Docker mounts their volumes and publishes their ports. */
    @Test
    void composeDeclaresItsVolumesAndPublishesOnlyOnLoopback() throws Exception {
        JsonNode compose = compose();
        List<String> published = new ArrayList<>();
        for (JsonNode service : compose.path("services")) {
            assertThat(service.path("volumes"))
                    .extracting(JsonNode::asText)
                    .anyMatch(mount -> mount.startsWith("config:/config"))
                    .allMatch(mount -> compose.path("volumes").has(mount.substring(0, mount.indexOf(':'))));
            service.path("ports").forEach(port -> published.add(port.asText()));
        }
        assertThat(file("Dockerfile")).containsPattern("(?m)^WORKDIR /config$");
        assertThat(published).hasSize(3).doesNotHaveDuplicates().allMatch(port -> port.startsWith("127.0.0.1:"));
    }

    @ParameterizedTest
    @CsvSource({
        "statefulset.yaml, raftqueue-ca",
        "application-statefulset.yaml, app-ca",
        "application-deployment.yaml, app-ca"
    })
    void renewalKeepsTheKeyOfTheCa(String name, String certificate) throws Exception {
        JsonNode ca = KubernetesFile.read(name).object("Certificate", certificate);
        assertThat(ca.at("/spec/privateKey/rotationPolicy").asText()).isEqualTo("Never");
    }

    /** With DynamicUser, /var/lib/raftqueue is a symbolic link, and a backup of it contains no data. */
    @Test
    void theServiceKeepsItsDataInARealDirectory() throws Exception {
        String unit = file("raftqueue.service");
        assertThat(unit)
                .containsPattern("(?m)^#   useradd --system .* raftqueue$")
                .containsPattern("(?m)^User=raftqueue$")
                .containsPattern("(?m)^StateDirectory=raftqueue$")
                .doesNotContainPattern("(?m)^DynamicUser=");
    }
}
