package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** An application without a web server or a database, in a JVM that lacks the starter's optional dependencies. */
class OptionalDependenciesTest {
    private static final String JDBC = "jdbc|spring-tx|transaction|persistence|-sql-|Hikari|h2-|postgresql|tracing";
    private static final String ACTUATOR = "actuator|health|micrometer-(core|metrics|jakarta|registry)";

    @TempDir
    Path directory;

    @EnableAutoConfiguration
    static class Consumer {
        private static volatile Thread main;

        public static void main(String[] arguments) {
            main = Thread.currentThread();
            SpringApplication.run(Consumer.class, arguments)
                    .getBean(QueueTemplate.class)
                    .send("jobs", "job");
        }

        @QueueListener("jobs")
        void run(String job) throws InterruptedException {
            main.join();
            System.out.println("handled after main returned");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {JDBC, JDBC + "|" + ACTUATOR})
    @Tag("gate")
    void runsUntilItIsTerminated(String absent) throws Exception {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !Pattern.compile(absent)
                        .matcher(new File(entry).getName())
                        .find())
                .collect(Collectors.joining(File.pathSeparator));
        Path log = directory.resolve("log");
        List<String> command = List.of(
                ChildJvm.JAVA,
                ChildJvm.QUICK_JIT,
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                classPath,
                Consumer.class.getName(),
                "--" + Applications.TEMPORARY);
        Process process = SystemCommand.start(new ProcessBuilder(command), log);
        try {
            await().until(() -> !process.isAlive() || Files.readString(log).contains("handled after main returned"));
            process.destroy();
            assertThat(process.waitFor()).as(Files.readString(log)).isEqualTo(143);
        } finally {
            process.destroyForcibly();
        }
    }
}
