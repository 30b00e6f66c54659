package io.raftqueue.internal.jgroups;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TestedVersionTest {
    @TempDir
    Path directory;

    @Test
    void untestedReleaseIsRefused() throws IOException {
        Path code = directory.resolve(TestedVersion.RAFT_CLASS);
        Path metadata = directory.resolve(TestedVersion.METADATA);
        Files.createDirectories(code.getParent());
        Files.createDirectories(metadata.getParent());
        try (var loader = new java.net.URLClassLoader(
                        new java.net.URL[] {directory.toUri().toURL()}, null);
                InputStream tested = getClass().getClassLoader().getResourceAsStream(TestedVersion.RAFT_CLASS)) {
            Files.copy(tested, code);
            TestedVersion.check(loader);

            Files.writeString(code, "other code");
            assertThatThrownBy(() -> TestedVersion.check(loader)).hasMessageContaining("an unknown version");
            Files.writeString(metadata, "version=1.1.5.Final");
            assertThatThrownBy(() -> TestedVersion.check(loader))
                    .hasMessageContainingAll("has 1.1.5.Final", "depend on");
        }
    }

    @Test
    void jgroups4IsRefusedWithTheRemedy() throws IOException {
        Files.writeString(directory.resolve("JGROUPS_VERSION.properties"), "jgroups.version=4.2.30.Final");
        try (var loader = new java.net.URLClassLoader(
                new java.net.URL[] {directory.toUri().toURL()}, null)) {
            assertThatThrownBy(() -> TestedVersion.check(loader))
                    .hasMessageContainingAll("has JGroups 4.2.30.Final", "depend on org.jgroups:jgroups ");
        }
    }
}
