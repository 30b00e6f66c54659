package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client or node in the JVM of a {@link HostApplication} that fills the heap. {@code -Dqueue.rounds} sets how often. */
@Tag("slow")
class OutOfMemoryIT {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 10);

    @TempDir
    Path directory;

    private List<String> run(String arguments, String... jvmFlags) throws InterruptedException {
        List<String> flags = new ArrayList<>(List.of(jvmFlags));
        flags.add("-Dqueue.strict=" + Boolean.getBoolean("queue.strict"));
        Launch launch = Launch.plain().running(HostApplication.class).withJvmFlags(flags);
        try (NodeProcess application = NodeProcess.start(directory, arguments, launch)) {
            int exitCode = application.awaitExit(Duration.ofSeconds(180 + 20L * ROUNDS));
            assertThat(exitCode)
                    .as("%s%n%s", application.out(), String.join("\n", application.err()))
                    .isZero();
            application.out().forEach(System.out::println);
            return application.out();
        }
    }

    @Test
    void clientWorksAgainAfterEachError() throws Exception {
        try (var node = RaftNode.temporary();
                var http = HttpAdapter.builder(node).address("localhost:0").start()) {
            run("client " + http.address() + " " + ROUNDS, "-Xmx24m", "-XX:+UseG1GC");
        }
    }

    @Test
    void nodeWorksOrReportsItsFailureAfterEachError() throws Exception {
        run("node data " + ROUNDS, "-Xmx40m", "-XX:+UseG1GC");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseSerialGC"})
    void nodeRejectsSendsBeforeTheApplicationRunsOutOfMemory(String collector) throws Exception {
        assertThat(run("cache data", "-Xmx128m", collector, "-XX:+ExitOnOutOfMemoryError"))
                .anyMatch(line -> line.contains("the heap of this JVM is nearly full"));
    }
}
