package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.tools.attach.VirtualMachine;
import io.raftqueue.jmx.MemberRow;
import io.raftqueue.jmx.NodeMXBean;
import io.raftqueue.jmx.QueueMXBean;
import io.raftqueue.pages.FreeAddresses;
import io.raftqueue.pages.Page;
import io.raftqueue.system.harness.ProcessGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
    private final List<Process> programs = new ArrayList<>();

    @AfterEach
    void kill() {
        programs.forEach(ProcessGroup::kill);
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
        kill();

        growIntoCluster(orders.get(3));
    }

    private void growIntoCluster(String order) throws Exception {
        var addresses = new FreeAddresses();
        Path source = directory.resolve("Shop.java");
        Files.writeString(
                source,
                Files.readString(source)
                        .replaceFirst(
                                ".*standalone.*",
                                addresses.free(page.blocks("java").get(1).text())));
        programs.clear();
        for (String command :
                addresses.free(page.blocks("bash").get(1).text()).lines().toList()) {
            start(command);
            try (JMXConnector console = attach()) {
                QueueMXBean queue = queue(console);
                await().atMost(TIMEOUT).until(() -> queue.getDead() == 1);
            }
        }
        try (JMXConnector console = attach()) {
            NodeMXBean node = JMX.newMXBeanProxy(
                    console.getMBeanServerConnection(),
                    new ObjectName("io.raftqueue:type=Node,node=node03"),
                    NodeMXBean.class);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(node.getMembers())
                            .filteredOn(MemberRow::voter)
                            .hasSize(3));
            programs.get(0).destroyForcibly().waitFor();
            queue(console).send(order);
            awaitOutput("shipped A-5");
        }
    }

    private void start() throws Exception {
        Files.deleteIfExists(directory.resolve("output"));
        start(page.blocks("bash").get(0).text());
    }

    private void start(String command) throws Exception {
        var builder = new ProcessBuilder("sh", "-c", "exec " + command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("output").toFile()));
        builder.environment().put("PATH", System.getProperty("java.home") + "/bin");
        builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -Djava.rmi.server.hostname=localhost");
        programs.add(builder.start());
    }

    private void awaitOutput(String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Files.readAllLines(directory.resolve("output")))
                        .containsSubsequence(lines));
    }

    @SuppressWarnings("BanJNDI") // the address comes from a local JVM
    private JMXConnector attach() throws Exception {
        String pid = Long.toString(programs.get(programs.size() - 1).pid());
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
        var pattern = new ObjectName("io.raftqueue:type=Queue,node=*,name=default");
        ObjectName name = await().atMost(TIMEOUT)
                .until(() -> server.queryNames(pattern, null), names -> !names.isEmpty())
                .iterator()
                .next();
        return JMX.newMXBeanProxy(server, name, QueueMXBean.class);
    }
}
