package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestFiles;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;

/** An application is processed ahead of time without a mode, and gets one when it is deployed. */
@Tag("slow")
class AheadOfTimeTest {
    @TempDir
    Path directory;

    private String classPath() {
        return directory.resolve("classes") + File.pathSeparator + System.getProperty("java.class.path");
    }

    private String java(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                ChildJvm.JAVA,
                ChildJvm.QUICK_JIT,
                "-Dlogging.level.org.springframework.boot.diagnostics=error",
                "-cp",
                classPath()));
        command.addAll(List.of(arguments));
        Path log = directory.resolve("log");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(log)).isZero();
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void theDeploymentChoosesTheMode() throws Exception {
        String main = AheadOfTimeService.class.getName();
        java(
                SpringApplicationAotProcessor.class.getName(),
                main,
                "sources",
                "resources",
                "classes",
                "example",
                "service");
        List<String> javac = new ArrayList<>(List.of(
                "-proc:none",
                "-nowarn",
                "-cp",
                classPath(),
                "-d",
                directory.resolve("classes").toString()));
        TestFiles.below(directory.resolve("sources"), "").forEach(file -> javac.add(file.toString()));
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, javac.toArray(String[]::new)))
                .isZero();

        String ahead = "-Dspring.aot.enabled=true";
        assertThat(java(ahead, main, "--raftqueue.servers=localhost:" + FreePorts.one()))
                .contains("runs as a client");
        assertThat(java(ahead, main, "--raftqueue.directory=data")).contains("runs as a node");
    }
}
