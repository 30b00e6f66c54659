package io.raftqueue.internal.engine.log.disk;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The check must stop a node that would lose writes, and no other. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "an open file keeps its name")
class FilesInUseTest {
    @TempDir
    Path directory;

    @AutoClose
    private NioDirectory disk;

    private Path segment;

    @BeforeEach
    void createSegment() throws IOException {
        disk = NioDirectory.open(directory);
        disk.create("segment").close();
        segment = directory.resolve("segment");
    }

    private void changeInode() throws IOException {
        Files.move(Files.copy(segment, directory.resolve("copy")), segment, StandardCopyOption.ATOMIC_MOVE);
    }

    private void check() throws IOException {
        disk.checkFilesInUse(name -> true);
    }

    /** FUSE and FAT renumber a file that has left the kernel's cache, and an overlay one that is opened for writing. */
    @Test
    void inodeMayChangeUntilTheFileIsOpenForWriting() throws IOException {
        changeInode();
        assertThatCode(this::check).doesNotThrowAnyException();
        try (DiskFile file = disk.open("segment")) {
            changeInode();
            file.write(ByteBuffer.allocate(1), 0);
            assertThatCode(this::check).doesNotThrowAnyException();

            changeInode();
            assertThatThrownBy(this::check).hasMessageContaining("has deleted or replaced");
        }
    }

    @Test
    void passingErrorIsNoLoss() throws IOException {
        Files.delete(segment);
        Files.createSymbolicLink(segment, segment); // fails the lookup with another error than "not found"
        assertThatCode(this::check).doesNotThrowAnyException();

        Files.delete(segment);
        assertThatThrownBy(this::check).hasMessageContaining("has deleted or replaced");
    }
}
