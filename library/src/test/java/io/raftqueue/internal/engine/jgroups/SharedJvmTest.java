package io.raftqueue.internal.engine.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.util.ExtendedUUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node beside an application that brings or uses JGroups itself. */
class SharedJvmTest {
    @TempDir
    Path directory;

    @Test
    void untestedReleaseIsRefused() throws IOException {
        Path code = directory.resolve(TestedVersion.RAFT_CLASS);
        Files.createDirectories(code.getParent());
        try (var loader = loader();
                InputStream tested = getClass().getClassLoader().getResourceAsStream(TestedVersion.RAFT_CLASS)) {
            Files.copy(tested, code);
            TestedVersion.check(loader);

            Files.writeString(code, "other code");
            assertThatThrownBy(() -> TestedVersion.check(loader)).hasMessageContaining("an unknown version");
            write(TestedVersion.METADATA, "version=1.1.5.Final");
            assertThatThrownBy(() -> TestedVersion.check(loader))
                    .hasMessageContainingAll("has 1.1.5.Final", "depend on");
        }
    }

    @Test
    void jgroups4IsRefusedWithTheRemedy() throws IOException {
        Files.writeString(directory.resolve("JGROUPS_VERSION.properties"), "jgroups.version=4.2.30.Final");
        try (var loader = loader()) {
            assertThatThrownBy(() -> TestedVersion.check(loader))
                    .hasMessageContainingAll("has JGroups 4.2.30.Final", "depend on org.jgroups:jgroups ");
        }
    }

    @ParameterizedTest
    @CsvSource({"5.4.13.Final,16.3.3,1", "5.5.7.Final,16.3.3,0", "5.4.13.Final,15.2.6.Final,0"})
    void jgroupsThatIsTooOldForInfinispanIsAWarning(String jgroups, String infinispan, int warnings)
            throws IOException {
        write(TestedVersion.METADATA, "version=1.1.4.Final");
        write("JGROUPS_VERSION.properties", "jgroups.version=" + jgroups);
        write("META-INF/maven/org.infinispan/infinispan-core/pom.properties", "version=" + infinispan);
        try (var loader = loader();
                var log = new LoggedLines(TestedVersion.class)) {
            TestedVersion.check(loader);
            assertThat(log.drain())
                    .hasSize(warnings)
                    .allMatch(line -> line.matches("WARN Infinispan 16.3.3 .* depend on .*org.jgroups:jgroups.*"));
        }
    }

    private URLClassLoader loader() throws IOException {
        return new URLClassLoader(new URL[] {directory.toUri().toURL()}, null);
    }

    private void write(String resource, String text) throws IOException {
        Path file = directory.resolve(resource);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    public static final class OwnPrintFunction implements Supplier<String> {
        @Override
        public String get() {
            ExtendedUUID.setPrintFunction(address -> "own format");
            RaftNode.temporary().close();
            return ExtendedUUID.randomUUID("application").toString();
        }
    }

    public static final class TakenHeaderId implements Supplier<String> {
        @Override
        public String get() {
            ClassConfigurator.add((short) 3000, OwnHeader.class);
            RaftNode.temporary().close();
            return "started";
        }
    }

    public static final class OwnHeader {}

    /** Gives the application its own copy of JGroups' static state. */
    private static Object run(Class<? extends Supplier<String>> application) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            return ((Supplier<?>) loader.loadClass(application.getName())
                            .getConstructor()
                            .newInstance())
                    .get();
        }
    }

    @Test
    void applicationKeepsItsFormatOfAddresses() throws Exception {
        assertThat(run(OwnPrintFunction.class)).isEqualTo("own format");
    }

    @Test
    void takenHeaderIdIsRefusedWithTheRemedy() {
        assertThatThrownBy(() -> run(TakenHeaderId.class))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("key 3000", "IDs other than");
    }
}
