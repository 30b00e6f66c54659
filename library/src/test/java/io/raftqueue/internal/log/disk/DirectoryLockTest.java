package io.raftqueue.internal.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two applications in one server each load the classes with their own class loader. */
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

    private static URLClassLoader application() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static String anotherProcess(Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        LockingProcess.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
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

    static final class LockingProcess {
        private LockingProcess() {}

        public static void main(String[] arguments) throws Exception {
            System.out.println(NioDirectory.open(Path.of(arguments[0])).lock("taker"));
        }
    }
}
