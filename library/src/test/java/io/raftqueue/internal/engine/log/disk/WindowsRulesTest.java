package io.raftqueue.internal.engine.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A data directory under the file rules of Windows, beside a virus scanner. */
class WindowsRulesTest {
    private final WindowsFileSystem windows = new WindowsFileSystem();
    private final WindowsRules rules = windows.provider();
    private Path real;
    private Path directory;

    @BeforeEach
    void chooseDirectory(@TempDir Path temporary) {
        real = temporary.resolve("queue data").resolve("node");
        directory = windows.wrap(real);
    }

    private NioDirectory locked(String... files) throws IOException {
        NioDirectory disk = NioDirectory.open(directory);
        assertThat(disk.lock("the test")).isNull();
        for (String name : files) {
            disk.create(name).close();
        }
        disk.sync();
        return disk;
    }

    /** Holds the file until the operation has been refused a few times. */
    private void whileHeld(String name, Callable<?> operation) throws Exception {
        int before = rules.refusals();
        rules.hold(name::equals);
        var result = new FutureTask<>(operation);
        new Thread(result).start();
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(20))
                .until(() -> rules.refusals() > before + 2 || result.isDone());
        rules.hold(any -> false);
        result.get(60, TimeUnit.SECONDS);
        assertThat(rules.refusals()).isGreaterThan(before);
    }

    @Test
    void heldFileIsDeletedLater() throws IOException {
        try (NioDirectory disk = locked("old")) {
            rules.hold("old"::equals);
            disk.delete("old");
            assertThat(disk.list()).containsExactly("LOCK");
            disk.open("old").close(); // a reader that was late
            assertThat(TestFiles.names(real)).contains("old");

            rules.hold(name -> false);
            disk.checkFilesInUse(name -> true);

            assertThat(TestFiles.names(real)).containsExactly("LOCK");
        }
    }

    @Test
    void deferredDeletionSurvivesARestartOnAnotherSystem() throws IOException {
        try (NioDirectory disk = locked("old", "kept")) {
            rules.hold("old"::equals);
            disk.delete("old");
            disk.sync();
        }
        try (NioDirectory disk = NioDirectory.open(real)) {
            assertThat(disk.list()).containsExactly("LOCK", "kept");
            disk.checkFilesInUse(name -> true);
            assertThat(TestFiles.names(real))
                    .as("only the holder of the lock deletes")
                    .contains("old");

            assertThat(disk.lock("the test")).isNull();
            disk.sync();
            assertThat(TestFiles.names(real)).containsExactlyInAnyOrder("LOCK", "kept");
        }
    }

    @Test
    void newFileWithTheNameOfADeferredOneIsKept() throws Exception {
        try (NioDirectory disk = locked("created", "renamed", "next")) {
            rules.hold(List.of("created", "renamed")::contains);
            disk.delete("created");
            disk.delete("renamed");

            whileHeld("created", () -> {
                disk.create("created").close();
                return null;
            });
            disk.rename("next", "renamed");
            disk.sync();
            disk.checkFilesInUse(name -> true);

            assertThat(TestFiles.names(real)).containsExactlyInAnyOrder("LOCK", "created", "renamed");
        }
    }

    @Test
    void renameAndFirstWriteWaitForAnotherProgram() throws Exception {
        try (NioDirectory disk = locked("new")) {
            whileHeld("new", () -> {
                disk.rename("new", "current");
                return null;
            });
            try (DiskFile file = disk.open("current")) {
                whileHeld("current", () -> file.write(ByteBuffer.allocate(3), 0));
                assertThat(file.size()).isEqualTo(3);
            }
        }
    }

    @Test
    void pendingDeletionAndBriefDenialAreNotReportedAsLoss() throws IOException {
        try (NioDirectory disk = locked("read", "scanned")) {
            try (DiskFile reader = disk.open("read")) {
                disk.delete(reader.name());
                rules.deny("scanned"::equals);
                disk.checkFilesInUse(name -> true);
                rules.deny(name -> false);
                assertThat(disk.list()).containsExactly("LOCK", "scanned");
            }
            disk.checkFilesInUse(name -> true);
            assertThat(TestFiles.names(real)).containsExactlyInAnyOrder("LOCK", "scanned");

            Files.delete(directory.resolve("scanned"));
            assertThatThrownBy(() -> disk.checkFilesInUse(name -> true)).hasMessageContaining("has deleted");
        }
    }

    @Test
    @Tag("slow")
    void openFileThatAnotherProgramDeletedIsReportedAsLoss() throws IOException {
        try (NioDirectory disk = locked();
                DiskFile file = disk.create("segment")) {
            Files.delete(directory.resolve(file.name()));
            await().atMost(Duration.ofSeconds(90))
                    .untilAsserted(() -> assertThatThrownBy(() -> disk.checkFilesInUse(name -> true))
                            .hasMessageContaining("has deleted"));
        }
    }

    @Test
    void fullDiskIsToldFromABrokenOneInAnyLanguage() throws IOException {
        try (NioDirectory disk = locked();
                DiskFile file = disk.create("segment")) {
            rules.setFull(true);
            assertThatThrownBy(() -> file.write(ByteBuffer.allocate(1), 0)).isInstanceOf(DiskFullException.class);
            rules.setFull(false);
            rules.setBroken(true);
            assertThatThrownBy(() -> file.write(ByteBuffer.allocate(1), 0)).isExactlyInstanceOf(IOException.class);
        }
    }

    @Test
    void ownerOfTheLockCanBeRead() throws IOException {
        try (NioDirectory disk = locked()) {
            assertThat(Files.readString(directory.resolve("LOCK"))).isEqualTo(disk.lockedBy() + "\n");
        }
    }

    @Test
    void tokenCanBeAdded() throws IOException {
        Path file = Files.createDirectories(directory).resolve("access");
        AccessFile.addToken(file, "shop", List.of("send"));
        assertThat(Files.readString(file)).startsWith("shop sha256:");
    }

    @Test
    void nodeKeepsWorkingWhileItsOldSnapshotIsHeld() throws Exception {
        try (RaftQueue<String> queue = RaftQueue.builder(String.class)
                .directory(directory)
                .standalone()
                .start()) {
            queue.send("a");
            queue.node().snapshot().get();
            rules.hold(TestFiles.names(real).stream()
                    .filter(name -> name.endsWith(".snap"))
                    .toList()::contains);
            queue.send("b");
            queue.node().snapshot().get();
            queue.send("c");
            assertThat(rules.refusals()).isPositive();
        }
        try (RaftQueue<String> queue =
                RaftQueue.builder(String.class).directory(real).standalone().start()) {
            assertThat(List.of(queue.take(), queue.take(), queue.take())).containsExactly("a", "b", "c");
            assertThat(TestFiles.names(real))
                    .filteredOn(name -> name.contains(".snap"))
                    .hasSize(1);
        }
    }
}
