package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the packaged jar works. All other tests of it are in the module {@code system-tests}. */
class JarIT {
    @TempDir
    Path directory;

    @Test
    void printsItsVersion() throws Exception {
        assertThat(run("--version")).matches("RaftQueue \\d+\\.\\d+\\.\\d+\\+\\w+\\R");
    }

    @Test
    void runsAClusterOfThree() throws Exception {
        assertThat(run("demo", "--once")).contains("Every answer was as expected.");
    }

    private String run(String... arguments) throws Exception {
        var command =
                new ArrayList<>(List.of(ChildJvm.JAVA, ChildJvm.QUICK_JIT, "-jar", System.getProperty("queue.jar")));
        command.addAll(List.of(arguments));
        ChildJvm jar = ChildJvm.run(command, directory);
        assertThat(jar.exitCode()).as(jar.output()).isZero();
        return jar.output();
    }
}
