package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.simulation.ChildJvm;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Another part of the process, such as its connections, temporarily exhausts the file descriptors. */
@EnabledOnOs(OS.LINUX)
class FileDescriptorExhaustionTest {
    /** The C library localizes its error message if translations are installed. */
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"en", "de"})
    @Tag("gate")
    void logWaitsForDescriptorsAndResumes(String language, @TempDir Path directory) throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/bin/sh")));
        Path output = directory.resolve("output");
        ProcessBuilder command = new ProcessBuilder(
                        "/bin/sh",
                        "-c",
                        "ulimit -n 200 && exec \"$0\" \"$@\"",
                        ChildJvm.JAVA,
                        // Otherwise the JIT opens cgroup files at any time, and so frees a descriptor later.
                        "-XX:-UseDynamicNumberOfCompilerThreads",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ExhaustedProcess.class.getName(),
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        command.environment().putAll(Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", language));
        Process process = command.start();
        try {
            boolean ended = process.waitFor(60, TimeUnit.SECONDS);
            String outputText = Files.readString(output);
            assertThat(ended && process.exitValue() == 0).as(outputText).isTrue();
            assertThat(outputText).contains("refused while there was none", "all there");
        } finally {
            process.destroyForcibly();
        }
    }

    /** The child process that exhausts its file descriptors. */
    static final class ExhaustedProcess {
        private static final LogOptions OPTIONS = LogFixture.SMALL.withTailCacheBytes(0);

        public static void main(String[] arguments) throws Exception {
            Path directory = Path.of(arguments[0]);
            LogQueueModel model = LogQueueModel.open(NioDirectory.open(directory), OPTIONS);
            work(model); // loads all classes now, because loading from a directory needs descriptors
            Deque<FileInputStream> openFiles = new ArrayDeque<>();
            exhaustDescriptors(openFiles);

            long last = model.log.lastIndex();
            try {
                model.send(2, 20, 300); // needs a new segment
                throw new IllegalStateException("the entry was written although no descriptor is free");
            } catch (NoSpaceException rejected) {
                System.out.println("refused while there was none");
            }
            if (model.log.lastIndex() != last) {
                throw new IllegalStateException("the entry was rejected but written");
            }
            Thread reader = Thread.currentThread();
            CompletableFuture<Void> later = CompletableFuture.runAsync(() -> releaseDescriptors(openFiles, reader));
            model.checkBodies("old messages");
            later.join();
            work(model);

            if (model.log.failure() != null) {
                throw new IllegalStateException(model.log.failure());
            }
            model.close();
            LogQueueModel.open(NioDirectory.open(directory), OPTIONS).checkBodies("after a restart");
            System.out.println("all there");
            System.exit(0);
        }

        private static void work(LogQueueModel model) {
            model.sendEntries(40, 1, 1, 300);
            model.take(1, 20);
            model.snapshot();
            for (int i = 0; i < 4; i++) {
                model.log.reclaim(); // also closes idle files
            }
            model.checkBodies("at work");
            LogFixture.reclaim(model.log, 3);
        }

        private static void exhaustDescriptors(Deque<FileInputStream> openFiles) {
            try {
                while (true) {
                    openFiles.add(new FileInputStream("/dev/null"));
                }
            } catch (IOException exhausted) {
                if (openFiles.size() < 100) {
                    throw new IllegalStateException(exhausted);
                }
            }
        }

        private static void releaseDescriptors(Deque<FileInputStream> openFiles, Thread reader) {
            while (reader.getState() == Thread.State.RUNNABLE) {
                Thread.onSpinWait(); // until it blocks on a descriptor, or on this task if it needed none
            }
            try {
                while (!openFiles.isEmpty()) {
                    openFiles.remove().close();
                }
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
