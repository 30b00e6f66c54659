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

/**
 * A user with write access to the data directory must not be able to make the node overwrite another file through a
 * symlink.
 */
@Tag("deterministic")
@DisabledOnOs(OS.WINDOWS)
class SymlinkSafetyTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {"LOCK", DurableWatermark.NAME, ClockFile.NAME, IdentityFile.NAME, "FORMAT", TermAndVote.NAME})
    void symlinkIsNotFollowed(String name) throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path target = Files.writeString(directory.resolve("precious"), "raftqueue-data 1\n");
        Files.createSymbolicLink(data.resolve(name), target);

        assertThatThrownBy(() -> LogFixture.open(NioDirectory.open(data)))
                .isInstanceOf(LogException.class)
                .hasMessageContaining(name);

        assertThat(target).hasContent("raftqueue-data 1\n");
    }

    @Test
    void theDirectoryItselfMayBeALink() throws Exception {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Path data = Files.createSymbolicLink(directory.resolve("data"), elsewhere);
        try (LogFixture f = LogFixture.open(NioDirectory.open(data))) {
            f.log.append(LogFixture.entries(1, 3, 1, 10));
        }
        assertThat(elsewhere.resolve("LOCK")).exists();
    }
}
