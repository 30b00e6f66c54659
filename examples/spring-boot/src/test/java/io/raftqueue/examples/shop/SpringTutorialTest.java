package io.raftqueue.examples.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.pages.Page;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and starts the service of the Spring Boot tutorial in an empty directory, and runs the page's requests. */
@Tag("campaign")
@EnabledOnOs(OS.LINUX)
class SpringTutorialTest {
    /**
     * The shop's own classes and properties, the library's tests, whose logging configuration would hide the start, and the
     * dependencies that the tutorial does not ask for.
     */
    private static final Pattern SHOP_ONLY = Pattern.compile(
            "examples/spring-boot/target|test-classes$|-tests\\.jar$|(jdbc|spring-tx|actuator|boot-health|boot-micrometer|boot-transaction|boot-persistence)[^/]*\\.jar$");

    @TempDir
    Path directory;

    private Process service;

    @AfterEach
    void kill() throws InterruptedException {
        if (service != null) {
            service.destroyForcibly().waitFor();
        }
    }

    @Test
    void everyRequestGetsTheResponseThatThePageShows() throws Exception {
        Page page = Page.of("library/spring-boot-starter/README.md");
        int port = FreePorts.one();
        start(page, port);

        List<Page.Block> requests = page.blocks("bash");
        assertThat(requests).isNotEmpty();
        for (Page.Block request : requests) {
            Process curl = new ProcessBuilder("sh", "-c", request.text().replace(":8080", ":" + port)).start();
            assertThat(new String(curl.getInputStream().readAllBytes(), UTF_8))
                    .as("%s", request)
                    .isEqualTo(request.output().strip());
        }
    }

    private void start(Page page, int port) throws Exception {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(SHOP_ONLY.asPredicate().negate())
                .collect(Collectors.joining(File.pathSeparator, directory + File.pathSeparator, ""));
        Files.writeString(
                directory.resolve("application.properties"),
                page.blocks("properties").get(0).text());
        Path source = Files.writeString(
                directory.resolve("DemoApplication.java"),
                page.blocks("java").get(0).text());
        String[] options = {"-parameters", "-proc:none", "-cp", classPath, "-d", directory.toString(), source.toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, options))
                .isZero();

        Path output = directory.resolve("output");
        service = new ProcessBuilder(
                        ChildJvm.JAVA,
                        ChildJvm.QUICK_JIT,
                        "-cp",
                        classPath,
                        "com.example.demo.DemoApplication",
                        "--server.address=localhost",
                        "--server.port=" + port)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> !service.isAlive() || Files.readString(output).contains("Started DemoApplication"));
        assertThat(service.isAlive()).as(Files.readString(output)).isTrue();
    }
}
