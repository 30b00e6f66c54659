package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;

/**
 * Runs applications as processes, with the variables and the certificate of the shipped StatefulSet. A hosts file stands for DNS.
 * {@code KubernetesIT} applies its objects.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class StatefulSetManifestTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final int port = FreePorts.one();
    private final List<Pod> pods = new ArrayList<>();
    private ApplicationManifest manifest;

    private record Pod(Process process, Path log) {
        void awaitOutput(String text) {
            await(text).atMost(TIMEOUT).until(() -> {
                boolean alive = process.isAlive();
                String output = Files.readString(log);
                assertThat(alive)
                        .as("the pod runs, after printing:%n%s", output)
                        .isTrue();
                return output.contains(text);
            });
        }
    }

    @BeforeEach
    void readManifest() throws IOException {
        manifest = new ApplicationManifest("application-statefulset.yaml", directory, port);
    }

    @AfterEach
    void killPods() throws InterruptedException {
        for (Pod pod : pods) {
            pod.process().destroyForcibly().waitFor();
        }
    }

    @Test
    void aReplacedPodStartsWhileItsNameHasTheOldAddress() throws Exception {
        publish("127.0.0.10", "127.0.0.11", "127.0.0.12");
        Pod old = start("app-0", "127.0.0.10", "send");
        start("app-1", "127.0.0.11", "idle");
        start("app-2", "127.0.0.12", "idle");
        old.awaitOutput("the application has sent");
        old.process().destroy();
        old.process().waitFor();

        // A pod cannot bind the address of another. On loopback that holds only while the port is taken.
        Pod successor;
        try (var taken = new ServerSocket()) {
            taken.bind(new InetSocketAddress("127.0.0.10", port));
            successor = start("app-0", "127.0.0.20", "take");
            successor.awaitOutput("the application has started");
        }

        publish("127.0.0.20", "127.0.0.11", "127.0.0.12");
        successor.awaitOutput("the application has taken hello");
    }

    @Test
    void podsStartBeforeDnsHasTheirNamesAndAFourthJoinsThem() throws Exception {
        publish();
        Pod listed = start("app-0", "127.0.0.10", "send");
        start("app-1", "127.0.0.11", "idle");
        start("app-2", "127.0.0.12", "idle");
        Pod standby = start("app-3", "127.0.0.13", "take");
        pods.forEach(pod -> pod.awaitOutput("the application has started"));

        publish("127.0.0.10", "127.0.0.11", "127.0.0.12", "127.0.0.13");

        listed.awaitOutput("the application has sent");
        standby.awaitOutput("the application has taken hello");
    }

    /** Replaces the DNS records. The addresses are those of app-0, app-1, and so on. */
    private void publish(String... addresses) throws IOException {
        List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (int i = 0; i < addresses.length; i++) {
            lines.add(addresses[i] + " app-" + i + ".app-nodes");
        }
        Path draft = Files.write(directory.resolve("hosts.tmp"), lines);
        Files.move(draft, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private Pod start(String name, String address, String task) throws IOException {
        List<String> options = List.of(
                ChildJvm.QUICK_JIT,
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-Djdk.net.hosts.file=" + directory.resolve("hosts"),
                "-Dsun.net.inetaddr.ttl=1",
                "-Dsun.net.inetaddr.negative.ttl=1");
        var builder = new ProcessBuilder(ChildJvm.command(options, Application.class, task));
        builder.environment().putAll(manifest.variables(name, address));
        Path log = directory.resolve(address + ".log");
        var pod = new Pod(SystemCommand.start(builder, log), log);
        pods.add(pod);
        return pod;
    }

    /** Does the task that its argument names once its node is ready, and then runs until it is stopped. */
    static final class Application {
        private Application() {}

        public static void main(String[] args) throws Exception {
            var application = new SpringApplication(Applications.StarterOnly.class);
            application.setWebApplicationType(WebApplicationType.NONE);
            RaftNode node = application.run("--raftqueue.timeout=2m").getBean(RaftNode.class);
            System.out.println("the application has started");
            node.awaitReady(Duration.ofMinutes(10));
            if (args[0].equals("send")) {
                node.queue("orders", String.class).send("hello");
                System.out.println("the application has sent");
            } else if (args[0].equals("take")) {
                System.out.println("the application has taken "
                        + node.queue("orders", String.class).take());
            }
            System.in.read(); // ends with the test's JVM
            System.exit(0);
        }
    }
}
