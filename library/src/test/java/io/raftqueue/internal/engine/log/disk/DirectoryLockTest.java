package io.raftqueue.internal.engine.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.raftqueue.internal.engine.log.disk.PathFaults.Fault;
import io.raftqueue.internal.engine.log.disk.PathFaults.Kind;
import io.raftqueue.internal.engine.log.disk.PathFaults.Operation;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.ClassPaths;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A directory has one owner, among processes and among the class loaders of one process. */
class DirectoryLockTest {
    private static Object open(ClassLoader classes, Path directory) throws Exception {
        return classes.loadClass(NioDirectory.class.getName())
                .getMethod("open", Path.class)
                .invoke(null, directory);
    }

    private static Object call(Object disk, String method, String... arguments) throws Exception {
        Class<?>[] types = new Class<?>[arguments.length];
        java.util.Arrays.fill(types, String.class);
        return disk.getClass().getMethod(method, types).invoke(disk, (Object[]) arguments);
    }

    /** Returns a class loader with its own copy of the whole class path. */
    private static URLClassLoader application() throws Exception {
        return ClassPaths.without("");
    }

    private static Process start(Path directory, String owner) throws IOException {
        return ChildJvm.of(LockingProcess.class, directory.toString(), owner)
                .redirectErrorStream(true)
                .start();
    }

    private static String anotherProcess(Path directory) throws Exception {
        Process process = start(directory, "taker");
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output.strip();
    }

    @Test
    @Tag("gate")
    void secondApplicationIsRejectedAndLockIsKept(@TempDir Path directory) throws Exception {
        try (URLClassLoader one = application();
                URLClassLoader two = application()) {
            Object first = open(one, directory);
            assertThat(call(first, "lock", "first")).isNull();

            Object second = open(two, directory);
            assertThat(call(second, "lock", "second")).asString().contains("another application in process");
            assertThat(call(second, "lockedBy")).asString().contains("another application in process");
            assertThat(anotherProcess(directory)).isEqualTo("first");

            call(first, "close");
            assertThat(call(second, "lockedBy")).isNull();
            assertThat(call(second, "lock", "second")).isNull();
            assertThat(anotherProcess(directory)).isEqualTo("second");
            call(second, "close");
        }
    }

    private static NioDirectory locked(Path directory) throws IOException {
        NioDirectory disk = NioDirectory.open(directory);
        assertThat(disk.lock("first")).isNull();
        return disk;
    }

    private static void check(NioDirectory disk) throws IOException {
        disk.checkFilesInUse(name -> true);
    }

    private static void assertLost(NioDirectory disk) {
        assertThatThrownBy(() -> check(disk)).isInstanceOf(IOException.class).hasMessageContaining("LOCK");
    }

    /** Closing any descriptor of a file releases the POSIX locks of the process. */
    private static void dropLock(Path directory) throws IOException {
        Files.newInputStream(directory.resolve("LOCK")).close();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void everyCheckFindsADeletedOrReplacedLockFile(@TempDir Path directory) throws Exception {
        try (NioDirectory disk = locked(directory)) {
            for (int i = 0; i < 200; i++) {
                disk.create("segment-" + i).close();
            }
            check(disk);
            Files.delete(directory.resolve("LOCK"));
            assertLost(disk);
            Files.writeString(directory.resolve("LOCK"), "first\n");
            assertLost(disk);
        }
    }

    @Test
    @Tag("gate")
    void checkReacquiresTheLockEvenOnAnInterruptedThread(@TempDir Path directory) throws Exception {
        try (NioDirectory disk = locked(directory)) {
            dropLock(directory);
            Thread.currentThread().interrupt();
            try {
                check(disk);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(anotherProcess(directory)).isEqualTo("first");
        }
    }

    @Test
    @Tag("gate")
    @DisabledOnOs(OS.WINDOWS)
    void checkFindsAnOwnerThatHasComeAndGone(@TempDir Path directory) throws Exception {
        try (NioDirectory disk = locked(directory)) {
            dropLock(directory);
            assertThat(anotherProcess(directory)).isEqualTo("null");
            assertLost(disk);
        }
    }

    /** In containers, both processes may have the same ID. */
    @Test
    @Tag("gate")
    @DisabledOnOs(OS.WINDOWS)
    void checkFindsAnotherOwnerOfTheSameDescription(@TempDir Path directory) throws Exception {
        try (NioDirectory disk = locked(directory)) {
            dropLock(directory);
            Process other = start(directory, "first");
            try (var output = other.inputReader(StandardCharsets.UTF_8)) {
                assertThat(output.readLine()).isEqualTo("null");
                assertLost(disk);
            } finally {
                other.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    @Tag("gate")
    @DisabledOnOs(OS.WINDOWS)
    void noProcessGetsTheLockInTheMiddleOfACheck(@TempDir Path directory) throws Exception {
        var system = new FaultyFileSystem();
        try (NioDirectory disk = locked(system.wrap(directory))) {
            List<String> owners = new ArrayList<>();
            system.provider().before(Kind.LOCK, () -> owners.add(assertDoesNotThrow(() -> anotherProcess(directory))));
            check(disk);
            assertThat(owners).containsOnly("first");
        }
    }

    @Test
    @Tag("gate")
    @DisabledOnOs(OS.WINDOWS)
    void lockSurvivesPassingFaultsOfTheCheck(@TempDir Path directory) throws Exception {
        var system = new FaultyFileSystem();
        PathFaults faults = system.provider();
        try (NioDirectory disk = locked(system.wrap(directory))) {
            for (Fault fault : List.of(Fault.FAIL_FOR_A_WHILE, Fault.WRONG_BYTES)) {
                int n = 0;
                do {
                    faults.inject(fault, ++n, operation -> true);
                    check(disk);
                    check(disk);
                } while (faults.end());
                assertThat(n).isGreaterThan(1);
            }
            faults.before(Kind.READ, () -> {
                faults.before(Kind.READ, () -> {});
                Thread.currentThread().interrupt(); // closes the channel
            });
            check(disk);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(anotherProcess(directory)).isEqualTo("first");
        }
    }

    @Test
    void checkFindsAnotherOwnerOnWindows(@TempDir Path directory) throws Exception {
        var windows = new WindowsFileSystem();
        try (NioDirectory disk = locked(windows.wrap(directory))) {
            windows.provider().deny("LOCK"::equals);
            check(disk);
            windows.provider().deny(name -> false);
            check(disk);
            Files.writeString(directory.resolve("LOCK"), "second\n");
            assertLost(disk);
        }
    }

    @Test
    void failedStatDoesNotReportTheLockAsFree(@TempDir Path directory) throws Exception {
        var system = new FaultyFileSystem();
        try (NioDirectory disk = NioDirectory.open(system.wrap(directory))) {
            system.provider().inject(Fault.FAIL_ONCE, 1, new Operation(Kind.STAT, "LOCK")::equals);
            assertThatThrownBy(disk::lockedBy).hasMessageContaining("Input/output error");
        }
    }

    /** Keeps the lock, if it gets it, until its input ends. */
    static final class LockingProcess {
        private LockingProcess() {}

        public static void main(String[] arguments) throws Exception {
            try (NioDirectory disk = NioDirectory.open(Path.of(arguments[0]))) {
                System.out.println(disk.lock(arguments[1]));
                System.in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }
}
