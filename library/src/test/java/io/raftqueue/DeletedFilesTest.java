package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.TestFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Writes to an open file succeed after another program has deleted it, so the node has to look. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "an open file keeps its name")
class DeletedFilesTest {
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    @TempDir
    Path directory;

    @AutoClose
    private RaftQueue<String> queue;

    @BeforeEach
    void start() {
        queue = RaftQueue.builder(String.class)
                .directory(directory)
                .standalone()
                .start();
        queue.node().addListener(new NodeListener() {
            @Override
            public void failed(Throwable cause) {
                failure.complete(cause);
            }
        });
        queue.send("before");
    }

    private void assertNodeFails() throws Exception {
        assertThat(failure.get(60, TimeUnit.SECONDS)).hasMessageContaining("another program has deleted or replaced");
        assertThat(queue.node().status().ready()).isFalse();
        assertThatThrownBy(() -> queue.send("after")).isInstanceOf(NodeFailedException.class);
    }

    @Test
    @Tag("gate")
    void emptiedDirectoryFailsTheNode() throws Exception {
        for (Path file : TestFiles.list(directory, "")) {
            if (!file.toString().endsWith(".tmp")) { // the node may be about to rename it
                Files.deleteIfExists(file);
            }
        }

        assertNodeFails();
    }

    @Test
    void segmentThatIsReplacedByItsCopyFailsTheNode() throws Exception {
        Path segment = TestFiles.list(directory, ".seg").get(0);
        Files.move(Files.copy(segment, directory.resolve("copy")), segment, StandardCopyOption.ATOMIC_MOVE);

        assertNodeFails();
    }
}
