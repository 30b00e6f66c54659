package io.raftqueue.system.harness;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A class data sharing (CDS) archive of the jar, like the one that the {@code queue} script creates. It halves the
 * startup time.
 */
final class CdsArchive {
    static final List<String> FLAGS = List.of("-XX:SharedArchiveFile=" + archive(), "-Xlog:cds*=off");

    private CdsArchive() {}

    /** Returns the archive, which the first test JVM creates. */
    private static Path archive() {
        Path jar = Path.of(System.getProperty("queue.jar")).toAbsolutePath();
        Path archive = Path.of(jar + ".jsa");
        try (var shared = FileChannel.open(Path.of(archive + ".lock"), CREATE, WRITE);
                var lock = shared.lock()) {
            if (!Files.exists(archive)
                    || Files.getLastModifiedTime(archive).compareTo(Files.getLastModifiedTime(jar)) < 0) {
                Files.deleteIfExists(archive);
                String dump = "-XX:ArchiveClassesAtExit=" + archive;
                SystemCommand.run(ChildJvm.JAVA, ChildJvm.QUICK_JIT, dump, "-jar", jar.toString(), "demo", "--once");
            }
            return archive;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
