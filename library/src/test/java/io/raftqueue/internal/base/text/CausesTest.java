package io.raftqueue.internal.base.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JDK's message for the most common file errors is only the path. */
@Tag("deterministic")
class CausesTest {
    @Test
    void aFileErrorHasItsReason() {
        assertThat(Causes.oneLine(new AccessDeniedException("/opt/data"))).isEqualTo("/opt/data: permission denied");
        assertThat(Causes.oneLine(new UncheckedIOException(new NoSuchFileException("a"))))
                .isEqualTo("a: no such file or directory");
        assertThat(Causes.oneLine(new AccessDeniedException("a", null, "it is open")))
                .isEqualTo("a: it is open");
    }

    @Test
    void aNodeSaysWhyItCannotUseItsDirectory(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("data"));

        assertThatThrownBy(() -> RaftNode.builder().directory(file).standalone().start())
                .hasMessageContaining(file + ": a file of that name exists");
    }
}
