package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A file that cannot be examined is not absent. A link to itself fails every lookup. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "links need a privilege")
class FailedStatTest {
    @TempDir
    Path directory;

    private Path unexaminable(String name) throws Exception {
        return Files.createSymbolicLink(directory.resolve(name), directory.resolve(name));
    }

    @Test
    void nodeDoesNotStartInAnotherDirectory() throws Exception {
        unexaminable("LOCK");
        assertThatThrownBy(() -> PathProperties.resolve("raftqueue.directory", "data", directory))
                .hasMessageContaining("cannot tell whether");
    }
}
