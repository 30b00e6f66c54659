package io.raftqueue.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.faults.FaultyDisk.Count;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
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
    private Process writer;
    private PrintStream commands;
    private BufferedReader output;

    @TempDir
    Path scratch;

    @BeforeEach
    void startWriter() throws IOException {
        Prerequisites.require(FaultyDisk.isAvailable(), "Linux and a C compiler (cc)");
        disk = FaultyDisk.below(scratch.resolve("faulty"), scratch);
        Files.createDirectories(scratch.resolve("faulty"));
        Files.createDirectories(scratch.resolve("faulty-not"));
        var builder = ChildJvm.of(Writer.class).directory(scratch.toFile()).redirectErrorStream(true);
        builder.environment().putAll(disk.environment());
        writer = builder.start();
        commands = new PrintStream(writer.getOutputStream(), true, StandardCharsets.US_ASCII);
        output = new BufferedReader(new InputStreamReader(writer.getInputStream(), StandardCharsets.US_ASCII));
    }

    @AfterEach
    void killWriter() throws InterruptedException {
        if (writer != null) {
            writer.destroyForcibly().waitFor();
        }
    }

    private String send(String command) throws IOException {
        commands.println(command);
        return output.readLine();
    }

    @Test
    void healthyDiskExecutesOperations() throws IOException {
        assertThat(send("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(send("force faulty/a")).isEqualTo("done");
        assertThat(send("rename faulty/a faulty/b")).isEqualTo("done");
        assertThat(Files.size(scratch.resolve("faulty/b"))).isEqualTo(100);
        assertThat(disk.processes()).isEqualTo(1);
    }

    @Test
    void fsyncIsSlow() throws IOException {
        send("write faulty/a 100");
        disk.slowFsync(Duration.ofMillis(200));
        long before = System.nanoTime();
        assertThat(send("force faulty/a")).isEqualTo("done");
        assertThat(send("force faulty")).as("the directory").isEqualTo("done");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(Duration.ofMillis(400));
        send("force faulty-not");
        assertThat(disk.count(Count.SLOWED_FSYNCS)).isEqualTo(2);
    }

    @Test
    void fsyncFails() throws IOException {
        send("write faulty/a 100");
        disk.failFsync();
        assertThat(send("force faulty/a")).isEqualTo("failed: Input/output error");
        assertThat(send("write faulty-not/a 100")).isEqualTo("wrote 100");
        assertThat(send("force faulty-not/a")).isEqualTo("done");
        disk.heal();
        assertThat(send("force faulty/a")).isEqualTo("done");
        assertThat(disk.count(Count.FAILED_FSYNCS)).isEqualTo(1);
    }

    @Test
    void writesFail() throws IOException {
        disk.failWrites();
        assertThat(send("write faulty/a 100")).isEqualTo("failed: Input/output error");
        assertThat(send("append faulty/a 100")).isEqualTo("failed: Input/output error");
        assertThat(send("write faulty-not/a 100")).isEqualTo("wrote 100");
        disk.heal();
        assertThat(send("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(disk.count(Count.FAILED_WRITES)).isEqualTo(2);
    }

    @Test
    void writesAreShort() throws IOException {
        disk.shortWrites();
        assertThat(send("write faulty/a 100")).isEqualTo("wrote 50");
        assertThat(send("append faulty/a 100")).isEqualTo("wrote 50");
        assertThat(send("gather faulty/a 100")).isEqualTo("wrote 100");
        assertThat(Files.size(scratch.resolve("faulty/a"))).isEqualTo(200);
        assertThat(send("write faulty-not/a 100")).isEqualTo("wrote 100");
        assertThat(disk.count(Count.SHORTENED_WRITES)).isEqualTo(3);
    }

    @Test
    void thereIsNoSpace() throws IOException {
        send("write faulty/a 100");
        disk.noSpace();
        assertThat(send("write faulty/a 100")).as("overwriting existing bytes").isEqualTo("wrote 100");
        assertThat(send("write faulty/a 101")).isEqualTo("failed: No space left on device");
        assertThat(send("append faulty/a 1")).isEqualTo("failed: No space left on device");
        assertThat(send("write faulty/b 1")).isEqualTo("failed: faulty/b: No space left on device");
        assertThat(send("rename faulty/a faulty/b")).isEqualTo("done");
        disk.heal();
        assertThat(send("write faulty/b 101")).isEqualTo("wrote 101");
        assertThat(disk.count(Count.REJECTED_GROWTH)).isEqualTo(3);
    }

    @Test
    void createAndRenameFail() throws IOException {
        send("write faulty/a 100");
        disk.failNames();
        assertThat(send("write faulty/b 1")).isEqualTo("failed: faulty/b: Input/output error");
        assertThat(send("rename faulty/a faulty/b")).startsWith("failed: ").endsWith("Input/output error");
        assertThat(send("write faulty/a 100")).isEqualTo("wrote 100");
        assertThat(send("rename faulty-not faulty-either")).isEqualTo("done");
        assertThat(disk.count(Count.FAILED_NAMES)).isEqualTo(2);
    }

    /** Executes file operations read from stdin, in the same way as the log does. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] args) throws IOException {
            var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
            for (String command = commands.readLine(); command != null; command = commands.readLine()) {
                String[] words = command.split(" ");
                try {
                    System.out.println(execute(words[0], Path.of(words[1]), words));
                } catch (IOException e) {
                    System.out.println("failed: " + e.getMessage());
                }
            }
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
