package io.raftqueue.benchmark.server;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Starts a JVM with 512 MB in which an embedded system and its load run together. The class path is that of the tests behind a
 * {@code queue.jar}, and nothing is logged.
 */
final class LoadJvm {
    private LoadJvm() {}

    /** @param options JVM options; the {@code benchmark.*} properties are passed on anyway */
    static DrivenJvm start(
            ProcessGroup group, String name, Path jar, List<String> options, Class<?> main, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                ChildJvm.JAVA,
                "-Xmx512m",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-Djdk.net.hosts.file=" + writeHosts(group.directory()),
                "-cp",
                Launch.classPathWith(jar)));
        System.getProperties().stringPropertyNames().stream()
                .filter(property -> property.startsWith("benchmark."))
                .forEach(property -> command.add("-D" + property + "=" + System.getProperty(property)));
        command.addAll(options);
        command.add(main.getName());
        command.addAll(List.of(arguments));
        Process process = group.start(
                new ProcessBuilder(command).redirectError(group.log(name).toFile()));
        return new DrivenJvm(name, process, Optional.of(group.log(name)));
    }

    static Path shippedJar() {
        return Path.of(System.getProperty("queue.jar"));
    }

    /** Replaces DNS, so that no system waits for it while it starts. */
    private static Path writeHosts(Path directory) throws IOException {
        Path hosts = directory.resolve("hosts");
        return Files.exists(hosts)
                ? hosts
                : Files.writeString(
                        hosts, "127.0.0.1 localhost " + Files.readString(Path.of("/proc/sys/kernel/hostname")));
    }
}
