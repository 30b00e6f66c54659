package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JVM exits when the main method ends, for example with an exception, even if a node was not closed. */
class DaemonThreadsTest {
    private static Set<Thread> nonDaemonThreads() {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeIf(Thread::isDaemon);
        return threads;
    }

    @Test
    void nodeStartsOnlyDaemonThreads(@TempDir Path directory) {
        Set<Thread> before = nonDaemonThreads();
        try (RaftNode node = RaftNode.builder()
                .id("node01")
                .members(
                        "node01=" + ReplicasFixture.freeAddresses(1).get(0),
                        "node02=localhost:" + FreePorts.one(),
                        "node03=localhost:" + FreePorts.one())
                .directory(directory)
                .start()) {
            assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(500))).isInstanceOf(RaftQueueException.class);
            Set<Thread> now = nonDaemonThreads();
            now.removeAll(before);
            assertThat(now).isEmpty();
        }
    }
}
