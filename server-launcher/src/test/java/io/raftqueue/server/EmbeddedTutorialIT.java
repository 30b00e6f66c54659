package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.tools.attach.VirtualMachine;
import io.raftqueue.jmx.QueueMXBean;
import io.raftqueue.pages.Page;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.management.JMX;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Follows the tutorial for embedded Java in an empty directory, and attaches to its program as JConsole does. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class EmbeddedTutorialIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private Page page;
    private Process program;

    @AfterEach
    void kill() throws InterruptedException {
        if (program != null) {
            program.destroyForcibly().waitFor();
        }
    }

    @Test
    void everyStepDoesWhatThePageSays() throws Exception {
        page = Page.of("library/README.md");
        List<String> orders = page.lines().stream()
                .flatMap(line -> Page.code(line).stream())
                .filter(code -> code.startsWith("{"))
                .toList();
        Files.copy(Path.of(System.getProperty("queue.jar")), directory.resolve("queue.jar"));
        Files.writeString(
                directory.resolve("Shop.java"), page.blocks("java").get(0).text());

        start();
        awaitOutput("shipped A-1");
        try (JMXConnector console = attach()) {
            QueueMXBean queue = queue(console);
            queue.send(orders.get(0));
            awaitOutput("shipped A-2");
            queue.send(orders.get(1));
            await().atMost(TIMEOUT).until(() -> queue.getDead() == 1 && queue.getLeased() == 0);
            assertThat(queue.errors()).anyMatch(row -> row.contains("the order has no price"));
            queue.changeSetting("paused", "true");
            queue.send(orders.get(2));
        }

        kill();
        start();
        try (JMXConnector console = attach()) {
            QueueMXBean queue = queue(console);
            await().atMost(TIMEOUT).until(() -> queue.getReady() == 2);
            queue.changeSetting("paused", "false");
            awaitOutput("shipped A-4", "shipped A-1");
        }
    }

    private void start() throws Exception {
        var builder = new ProcessBuilder(
                        "sh", "-c", "exec " + page.blocks("bash").get(0).text())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().put("PATH", System.getProperty("java.home") + "/bin");
        builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -Djava.rmi.server.hostname=localhost");
        program = builder.start();
    }

    private void awaitOutput(String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Files.readAllLines(directory.resolve("output")))
                        .containsSubsequence(lines));
    }

    @SuppressWarnings("BanJNDI") // the address comes from a local JVM
    private JMXConnector attach() throws Exception {
        String pid = Long.toString(program.pid());
        await().atMost(TIMEOUT)
                .until(() -> VirtualMachine.list().stream()
                        .anyMatch(
                                jvm -> jvm.id().equals(pid) && jvm.displayName().contains("Shop.java")));
        VirtualMachine jvm = VirtualMachine.attach(pid);
        try {
            return JMXConnectorFactory.connect(new JMXServiceURL(jvm.startLocalManagementAgent()));
        } finally {
            jvm.detach();
        }
    }

    private static QueueMXBean queue(JMXConnector console) throws Exception {
        var server = console.getMBeanServerConnection();
        var name = new ObjectName("io.raftqueue:type=Queue,node=node01,name=default");
        await().atMost(TIMEOUT).until(() -> server.isRegistered(name));
        return JMX.newMXBeanProxy(server, name, QueueMXBean.class);
    }
}
