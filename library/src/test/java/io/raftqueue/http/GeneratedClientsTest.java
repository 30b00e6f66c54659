package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs clients that openapi-generator creates from {@code /openapi.json} against a real node: two for Java, and one for
 * Python if its libraries are installed. The programs that use them are in {@code src/test/clients}.
 */
@Tag("campaign")
class GeneratedClientsTest {
    private static final Path PROGRAMS = Path.of("src/test/clients");
    private static final Path GENERATED = Path.of("target/clients");

    private record ProcessResult(int status, String output) {}

    private static ProcessResult run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        return new ProcessResult(process.exitValue(), output);
    }

    private static void assertSucceeds(String... command) throws IOException, InterruptedException {
        ProcessResult result = run(command);
        assertThat(result.status())
                .as(List.of(command) + "\n" + result.output())
                .isZero();
    }

    @Test
    @Timeout(600)
    void generatedClientsSendReceiveAndWork() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            try (InputStream document = URI.create("http://" + http.address() + "/openapi.json")
                    .toURL()
                    .openStream()) {
                Files.write(Files.createDirectories(GENERATED).resolve("openapi.json"), document.readAllBytes());
            }
            assertSucceeds(
                    "mvn", "-q", "-B", "-ntp", "-f", PROGRAMS.resolve("pom.xml").toString(), "compile");
            String classPath = GENERATED.resolve("classes") + ":" + GENERATED.resolve("lib") + "/*";
            for (String client : List.of("http.Use", "okhttp.Use")) {
                assertSucceeds(ChildJvm.JAVA, "-cp", classPath, client, http.address());
            }
            if (!Prerequisites.optional(
                    run("python3", "-c", "import pydantic, urllib3, dateutil").status() == 0,
                    "python3 with pydantic 2, urllib3 and dateutil")) {
                return;
            }
            String generated = GENERATED.resolve("made/python").toString();
            assertSucceeds("python3", "-B", PROGRAMS.resolve("use.py").toString(), generated, http.address());
        }
    }
}
