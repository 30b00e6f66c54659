package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A node that cannot load a class says why and exits, so that its service manager starts it again. */
@DisabledOnOs(OS.WINDOWS)
@Tag("slow")
class BrokenJarIT extends ThreeNodeFixture {
    private Path jar;

    @BeforeEach
    void copyJar() throws IOException {
        jar = Files.copy(
                Path.of(System.getProperty("queue.jar")), processes.directory().resolve("queue.jar"));
    }

    /** Keeps the file and changes its content, as {@code cp} does. */
    private void overwriteJar() throws IOException {
        Files.write(jar, new byte[(int) Files.size(jar)]);
    }

    private static void assertExitsWithTheRemedy(NodeProcess node) throws InterruptedException {
        assertThat(node.fails()).anyMatch(line -> line.contains("replace it with \"install\" or \"mv\""));
    }

    @Test
    void followersExitWhenAnElectionNeedsAClassOfTheOverwrittenJar() throws Exception {
        cluster.startAllWith(jar, 0, 1, 2);
        int leader = cluster.leader();
        overwriteJar();

        cluster.node(leader).kill();

        // One that has loaded all that it needs may stay, and then forms a majority with the restarted one.
        NodeProcess first = cluster.node((leader + 1) % 3);
        NodeProcess second = cluster.node((leader + 2) % 3);
        await().atMost(NodeProcess.TIMEOUT).until(() -> !first.isAlive() || !second.isAlive());
        assertExitsWithTheRemedy(first.isAlive() ? second : first);
    }

    /** The HTTP server catches the error, so no thread ends with it. */
    @Test
    void nodeExitsWhenARequestNeedsAClassOfTheOverwrittenJar() throws Exception {
        NodeProcess node = processes.startSingleNode(Launch.plain().running(jar));
        node.awaitReady();
        overwriteJar();

        await().atMost(NodeProcess.TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> !node.isAlive() || node.get("/metrics").status() == 200);

        assertExitsWithTheRemedy(node);
    }

    /** A minimizer drops the classes that JGroups loads only by name. */
    @Test
    void minimizedJarIsNotBlamedOnProtocolIds() throws Exception {
        try (FileSystem content = FileSystems.newFileSystem(jar)) {
            Files.delete(content.getPath("org/jgroups/auth/FixedMembershipToken.class"));
        }

        NodeProcess node = processes.start(
                "-leader " + NodeSpec.onFreePorts("node01", "data").flags(),
                Launch.plain().running(jar));

        assertThat(String.join("\n", node.fails()))
                .contains("org.jgroups.auth.FixedMembershipToken", "do not minimize")
                .doesNotContain("IDs other than");
    }
}
