package io.raftqueue.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.faults.FaultyDisk.Count;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks that an enabled fault affects another JVM, only in that directory, and only until it is cleared. */
@EnabledOnOs(OS.LINUX)
class FaultyDiskTest {
    private FaultyDisk disk;
    private ProcessGroup programs;
    private DrivenJvm writer;

    @TempDir
    Path scratch;

    @BeforeEach
    void startWriter() throws IOException {
        Prerequisites.require(FaultyDisk.isAvailable(), "Linux and a C compiler (cc)");
        disk = FaultyDisk.below(scratch.resolve("faulty"), scratch);
        Files.createDirectories(scratch.resolve("faulty"));
        Files.createDirectories(scratch.resolve("faulty-not"));
        programs = new ProcessGroup(scratch, disk.environment());
        writer = new DrivenJvm(
                "writer", programs.start(ChildJvm.of(Writer.class).redirectErrorStream(true)), Optional.empty());
    }

    @AfterEach
    void killWriter() {
        if (programs != null) {
            programs.close();
        }
    }

    @Test
    void healthyDiskExecutesOperations() throws IOException {
        assertThat(writer.ask("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(writer.ask("force faulty/a")).isEqualTo("done");
        assertThat(writer.ask("rename faulty/a faulty/b")).isEqualTo("done");
        assertThat(Files.size(scratch.resolve("faulty/b"))).isEqualTo(100);
        assertThat(disk.processes()).isEqualTo(1);
    }

    @Test
    void fsyncIsSlow() throws IOException {
        writer.ask("write faulty/a 100");
        disk.slowFsync(Duration.ofMillis(200));
        long before = System.nanoTime();
        assertThat(writer.ask("force faulty/a")).isEqualTo("done");
        assertThat(writer.ask("force faulty")).as("the directory").isEqualTo("done");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(Duration.ofMillis(400));
        writer.ask("force faulty-not");
        assertThat(disk.count(Count.SLOWED_FSYNCS)).isEqualTo(2);
    }

    @Test
    void fsyncFails() throws IOException {
        writer.ask("write faulty/a 100");
        disk.failFsync();
        assertThat(writer.ask("force faulty/a")).isEqualTo("failed: Input/output error");
        assertThat(writer.ask("write faulty-not/a 100")).isEqualTo("wrote 100");
        assertThat(writer.ask("force faulty-not/a")).isEqualTo("done");
        disk.heal();
        assertThat(writer.ask("force faulty/a")).isEqualTo("done");
        assertThat(disk.count(Count.FAILED_FSYNCS)).isEqualTo(1);
    }

    @Test
    void writesFail() throws IOException {
        disk.failWrites();
        assertThat(writer.ask("write faulty/a 100")).isEqualTo("failed: Input/output error");
        assertThat(writer.ask("append faulty/a 100")).isEqualTo("failed: Input/output error");
        assertThat(writer.ask("write faulty-not/a 100")).isEqualTo("wrote 100");
        disk.heal();
        assertThat(writer.ask("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(disk.count(Count.FAILED_WRITES)).isEqualTo(2);
    }

    @Test
    void writesAreShort() throws IOException {
        disk.shortWrites();
        assertThat(writer.ask("write faulty/a 100")).isEqualTo("wrote 50");
        assertThat(writer.ask("append faulty/a 100")).isEqualTo("wrote 50");
        assertThat(writer.ask("gather faulty/a 100")).isEqualTo("wrote 100");
        assertThat(Files.size(scratch.resolve("faulty/a"))).isEqualTo(200);
        assertThat(writer.ask("write faulty-not/a 100")).isEqualTo("wrote 100");
        assertThat(disk.count(Count.SHORTENED_WRITES)).isEqualTo(3);
    }

    @Test
    void thereIsNoSpace() throws IOException {
        writer.ask("write faulty/a 100");
        disk.noSpace();
        assertThat(writer.ask("write faulty/a 100"))
                .as("overwriting existing bytes")
                .isEqualTo("wrote 100");
        assertThat(writer.ask("write faulty/a 101")).isEqualTo("failed: No space left on device");
        assertThat(writer.ask("append faulty/a 1")).isEqualTo("failed: No space left on device");
        assertThat(writer.ask("write faulty/b 1")).isEqualTo("failed: faulty/b: No space left on device");
        assertThat(writer.ask("rename faulty/a faulty/b")).isEqualTo("done");
        disk.heal();
        assertThat(writer.ask("write faulty/b 101")).isEqualTo("wrote 101");
        assertThat(disk.count(Count.REJECTED_GROWTH)).isEqualTo(3);
    }

    @Test
    void createAndRenameFail() throws IOException {
        writer.ask("write faulty/a 100");
        disk.failNames();
        assertThat(writer.ask("write faulty/b 1")).isEqualTo("failed: faulty/b: Input/output error");
        assertThat(writer.ask("rename faulty/a faulty/b"))
                .startsWith("failed: ")
                .endsWith("Input/output error");
        assertThat(writer.ask("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(writer.ask("rename faulty-not faulty-either")).isEqualTo("done");
        assertThat(disk.count(Count.FAILED_NAMES)).isEqualTo(2);
    }

    /** Executes file operations read from stdin, in the same way as the log does. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] args) throws Exception {
            DrivenJvm.serve(() -> command -> {
                String[] words = command.split(" ");
                try {
                    return execute(words[0], Path.of(words[1]), words);
                } catch (IOException e) {
                    return "failed: " + e.getMessage();
                }
            });
        }

        private static String execute(String verb, Path path, String[] words) throws IOException {
            switch (verb) {
                case "write" -> {
                    try (FileChannel file =
                            FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                        return "wrote " + file.write(bytes(words[2]), 0);
                    }
                }
                case "append" -> {
                    try (FileChannel file =
                            FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
                        return "wrote " + file.write(bytes(words[2]));
                    }
                }
                case "gather" -> {
                    try (FileChannel file = FileChannel.open(path, StandardOpenOption.APPEND)) {
                        return "wrote " + file.write(new ByteBuffer[] {bytes(words[2]), bytes(words[2])});
                    }
                }
                case "force" -> {
                    try (FileChannel file = Files.isDirectory(path)
                            ? FileChannel.open(path, StandardOpenOption.READ)
                            : FileChannel.open(path, StandardOpenOption.WRITE)) {
                        file.force(Files.isDirectory(path));
                    }
                }
                case "rename" -> Files.move(path, Path.of(words[2]), StandardCopyOption.ATOMIC_MOVE);
                default -> throw new IllegalArgumentException(verb);
            }
            return "done";
        }

        private static ByteBuffer bytes(String count) {
            return ByteBuffer.allocate(Integer.parseInt(count));
        }
    }
}
