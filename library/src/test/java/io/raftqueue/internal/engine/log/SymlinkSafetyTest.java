package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Symbolic links in and to a data directory. */
@Tag("deterministic")
class SymlinkSafetyTest {
    /** A user with write access to the data directory must not be able to make the node overwrite another file through a symlink. */
    @ParameterizedTest
    @DisabledOnOs(OS.WINDOWS)
    @ValueSource(
            strings = {"LOCK", DurableWatermark.NAME, ClockFile.NAME, IdentityFile.NAME, "FORMAT", TermAndVote.NAME})
    void symlinkIsNotFollowed(String name, @TempDir Path directory) throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path target = Files.writeString(directory.resolve("precious"), "raftqueue-data 1\n");
        Files.createSymbolicLink(data.resolve(name), target);

        assertThatThrownBy(() -> LogFixture.open(NioDirectory.open(data)))
                .isInstanceOf(LogException.class)
                .hasMessageContaining(name);

        assertThat(target).hasContent("raftqueue-data 1\n");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void theDirectoryItselfMayBeALink(@TempDir Path directory) throws Exception {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Path data = Files.createSymbolicLink(directory.resolve("data"), elsewhere);
        try (LogFixture f = LogFixture.open(NioDirectory.open(data))) {
            f.log.append(LogFixture.entries(1, 3, 1, 10));
        }
        assertThat(elsewhere.resolve("LOCK")).exists();
    }
}
