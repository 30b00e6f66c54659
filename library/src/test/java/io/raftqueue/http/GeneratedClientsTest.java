package io.raftqueue.http;

import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.RaftNode;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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

    private static boolean hasPythonLibraries() {
        return catchThrowable(() -> SystemCommand.run("python3", "-c", "import pydantic, urllib3, dateutil")) == null;
    }

    @Test
    @Timeout(600)
    void generatedClientsSendReceiveAndWork() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node)) {
            try (InputStream document = URI.create("http://" + http.address() + "/openapi.json")
                    .toURL()
                    .openStream()) {
                Files.write(Files.createDirectories(GENERATED).resolve("openapi.json"), document.readAllBytes());
            }
            SystemCommand.run(
                    "mvn", "-q", "-B", "-ntp", "-f", PROGRAMS.resolve("pom.xml").toString(), "compile");
            String classPath = GENERATED.resolve("classes") + ":" + GENERATED.resolve("lib") + "/*";
            for (String client : List.of("http.Use", "okhttp.Use")) {
                SystemCommand.run(ChildJvm.JAVA, "-cp", classPath, client, http.address());
            }
            if (Prerequisites.optional(hasPythonLibraries(), "python3 with pydantic 2, urllib3 and dateutil")) {
                String generated = GENERATED.resolve("made/python").toString();
                SystemCommand.run("python3", "-B", PROGRAMS.resolve("use.py").toString(), generated, http.address());
            }
        }
    }
}
