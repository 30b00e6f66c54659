package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
    private static final Path MADE = Path.of("target/clients");

    private record Ended(int status, String output) {}

    private static Ended run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        return new Ended(process.exitValue(), output);
    }

    private static void succeeds(String... command) throws IOException, InterruptedException {
        Ended ended = run(command);
        assertThat(ended.status()).as(List.of(command) + "\n" + ended.output()).isZero();
    }

    @Test
    @Timeout(600)
    void generatedClientsSendReceiveAndWork() throws Exception {
        succeeds("mvn", "-q", "-B", "-ntp", "-f", PROGRAMS.resolve("pom.xml").toString(), "compile");
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            String classPath = MADE.resolve("classes") + ":" + MADE.resolve("lib") + "/*";
            for (String client : List.of("http.Use", "okhttp.Use")) {
                succeeds(java, "-cp", classPath, client, http.address());
            }
            if (!Prerequisites.optional(
                    run("python3", "-c", "import pydantic, urllib3, dateutil").status() == 0,
                    "python3 with pydantic 2, urllib3 and dateutil")) {
                return;
            }
            String made = MADE.resolve("made/python").toString();
            succeeds("python3", "-B", PROGRAMS.resolve("use.py").toString(), made, http.address());
        }
    }
}
