package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.pages.FreeAddresses;
import io.raftqueue.pages.Page;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pastes the README's dependencies and Java examples into a new Maven project, and runs them with its commands. It adds
 * only imports and the application's method {@code ship}, and changes only the ports.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ReadmeIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final String PROGRAM = """
            import io.raftqueue.*;
            import io.raftqueue.http.*;
            import java.nio.file.*;
            import java.time.*;
            import java.util.*;

            public class %s {
                public static void main(String[] args) throws Exception {
            %s
                }

                static void ship(Object order) {
                    System.out.println("shipped " + order);
                }
            }
            """;

    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>example</groupId>
              <artifactId>%s</artifactId>
              <version>1</version>
              %s
            </project>
            """;

    @TempDir
    Path directory;

    @AutoClose
    private ProcessGroup programs;

    private final FreeAddresses addresses = new FreeAddresses();

    @Test
    void theExamplesWorkAsPasted() throws Exception {
        Page readme = Page.of("README.md");
        programs = new ProcessGroup(
                directory.resolve("shop"), Map.of("RAFTQUEUE", Page.ROOT.toString(), "XDG_CACHE_HOME", "/dev/null"));
        build(readme);

        Process single = start("OneNode", "single");
        awaitOutput("single", "shipped Order[id=A-1, cents=990, placedAt=2");
        single.destroy();
        assertThat(single.onExit()).succeedsWithin(TIMEOUT);

        List<Page.Block> commands = readme.blocks("bash");
        paste(commands.get(0).text());
        Process first = start("Member", "node01");
        start("Member", "node02");
        start("Member", "node03");
        String status = "$RAFTQUEUE/server-launcher/queue status localhost:3000 --ca=certs/ca.pem";
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(addresses.restore(paste(status)))
                        .contains("Leader", "localhost:3002", "localhost:3004"));
        awaitOutput("node02", "INFO io.raftqueue");

        ProcessGroup.kill(first);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> paste("curl --fail --cacert certs/ca.pem https://localhost:3002/readyz"));
        paste(commands.get(1).text());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(output("node02") + output("node03"))
                        .contains("shipped Order[id=A-2, cents=1290, placedAt=2026-12-01T09:30:00Z]"));
    }

    /** The library is a module of this build, because installing it would change the user's Maven repository. */
    private void build(Page readme) throws Exception {
        Path shop = programs.directory();
        String modules = "<packaging>pom</packaging><modules><module>%s</module><module>shop</module></modules>"
                .formatted(directory.relativize(Page.ROOT));
        Files.writeString(directory.resolve("pom.xml"), POM.formatted("build", modules));
        Files.writeString(shop.resolve("pom.xml"), POM.formatted("shop", """
                <properties>
                  <maven.compiler.source>17</maven.compiler.source>
                  <maven.compiler.target>17</maven.compiler.target>
                </properties>
                <dependencies>%s</dependencies>
                """.formatted(
                        readme.blocks("xml").get(0).text())));
        Path sources = Files.createDirectories(shop.resolve("src/main/java"));
        List<String> names = List.of("OneNode", "Member");
        List<Page.Block> examples = readme.blocks("java");
        assertThat(examples).hasSameSizeAs(names);
        for (int i = 0; i < names.size(); i++) {
            Files.writeString(
                    sources.resolve(names.get(i) + ".java"),
                    PROGRAM.formatted(
                            names.get(i), addresses.free(examples.get(i).text())));
        }
        paste(
                "mvn -q -B -ntp -f .. -Pprebuilt -pl :shop -am compile"
                        + " org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath -Dmdep.outputFile=\"$PWD/classpath\"");
    }

    /** Buildpack images allow only this much direct memory. */
    private Process start(String mainClass, String node) throws IOException {
        return programs.start(
                node,
                Map.of("NODE", node),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:MaxDirectMemorySize=10m",
                "-cp",
                "target/classes:" + Files.readString(programs.directory().resolve("classpath")),
                mainClass);
    }

    /** Runs a command that must succeed, and returns its output. */
    private String paste(String command) throws IOException, InterruptedException {
        Files.deleteIfExists(programs.log("terminal"));
        int status = programs.start("terminal", Map.of(), "sh", "-c", addresses.free(command))
                .waitFor();
        assertThat(status).as("%s: %s", command, output("terminal")).isZero();
        return output("terminal");
    }

    private void awaitOutput(String name, String text) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(output(name)).contains(text));
    }

    private String output(String name) throws IOException {
        return Files.readString(programs.log(name));
    }
}
