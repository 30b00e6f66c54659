package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.server.secrets.CertificateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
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
    void authorityIsNotReplaced() throws Exception {
        Path key = unexaminable("ca.key");
        unexaminable("ca.pem");
        assertThatThrownBy(() -> CertificateDirectory.open(directory, "shop", Instant.now()))
                .isInstanceOf(IOException.class);
        assertThat(key).isSymbolicLink();
    }

    @Test
    void nodeDoesNotStartInAnotherDirectory() throws Exception {
        var environment = Map.of(
                "RAFTQUEUE_ID", "node01", "RAFTQUEUE_DIR", unexaminable("data ").toString());
        assertThatThrownBy(() -> Settings.of(new Flags(), environment)).hasMessageContaining("cannot tell whether");
    }
}
