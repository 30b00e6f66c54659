package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.raftqueue.pages.SnippetProgram.Fixture;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles and runs every Java example in the manual, with substituted addresses and directories. Javadoc examples are
 * only compiled.
 */
@Tag("slow")
class JavaSnippetsTest {
    private static final String PREAMBLE = "package io.raftqueue.pages; import java.nio.file.*; import java.time.*;"
            + " import java.util.*; import java.util.concurrent.*; import io.raftqueue.*; import io.raftqueue.codec.*;"
            + " import org.jgroups.raft.blocks.ReplicatedStateMachine;"
            + " import io.raftqueue.http.*; import io.raftqueue.testing.*; import io.opentelemetry.context.*; import io.opentelemetry.context.propagation.*;"
            + " import io.opentelemetry.api.trace.propagation.*; public class %s extends SnippetProgram { protected void run() throws Exception {\n";

    /** These pages have whole programs, which ReadmeIT, EmbeddedTutorialIT and SpringTutorialTest run. */
    private static final List<String> TUTORIALS =
            List.of("README.md", "library/README.md", "library/spring-boot-starter/README.md");

    @TempDir
    Path directory;

    @TestFactory
    Stream<DynamicTest> everyExampleCompilesAndRuns() throws Exception {
        List<Page.Block> examples = new ArrayList<>();
        for (Page page : Page.all()) {
            examples.addAll(page.blocks("java"));
        }
        examples.removeIf(example -> TUTORIALS.contains(example.page().toString()));
        String programs = programs();
        examples.removeIf(example -> programs.contains(inOneLine(example.text())));
        assertThat(examples).hasSizeGreaterThan(8);
        List<Page.Block> all = new ArrayList<>(examples);
        all.addAll(javadoc());
        assertThat(all).hasSizeGreaterThan(examples.size() + 3);
        var classes = new URLClassLoader(
                new URL[] {compile(all).toUri().toURL()}, getClass().getClassLoader());
        return examples.stream()
                .map(example -> dynamicTest(
                        example.toString(),
                        () -> run(example, classes.loadClass(getClass().getPackageName() + "." + name(example)))));
    }

    /** Returns the source of the Spring Boot starter and example, whose own tests cover the excerpts in the manual. */
    private static String programs() throws IOException {
        var all = new StringBuilder();
        for (String sources : List.of("examples/spring-boot/src/main", "library/spring-boot-starter/src")) {
            for (Path file : TestFiles.below(Page.ROOT.resolve(sources), ".java")) {
                all.append(inOneLine(Files.readString(file)));
            }
        }
        return all.toString();
    }

    private static String inOneLine(String text) {
        return text.replaceAll("\\s+", " ");
    }

    private static List<Page.Block> javadoc() throws IOException {
        List<Page.Block> examples = new ArrayList<>();
        for (String packageDirectory : List.of("", "http", "codec", "testing")) {
            for (Path source : TestFiles.list(
                    Path.of("src/main/java/io/raftqueue")
                            .resolve(packageDirectory)
                            .toAbsolutePath(),
                    ".java")) {
                examples.addAll(Page.examplesOf(source));
            }
        }
        return examples;
    }

    private static String name(Page.Block example) {
        return example.toString().replaceAll("\\W", "_");
    }

    private Path compile(List<Page.Block> examples) throws IOException {
        var sources = new ArrayList<Path>();
        for (Page.Block example : examples) {
            String program = new FreeAddresses()
                    .free(example.text())
                    .replaceAll("\\.to\\(\"http:[^)]*\\)", ".to(server())")
                    .replace("Path.of(", "tempPath(")
                    .replace("System.getenv(", "environment(")
                    .replace("worker.join()", "stop(worker)");
            sources.add(Files.writeString(
                    directory.resolve(name(example) + ".java"), PREAMBLE.formatted(name(example)) + program + "}}\n"));
        }
        var compiler = ToolProvider.getSystemJavaCompiler();
        var errors = new DiagnosticCollector<JavaFileObject>();
        Path classes = Files.createDirectory(directory.resolve("classes"));
        try (var files = compiler.getStandardFileManager(errors, null, null)) {
            var options = List.of("-proc:none", "-d", classes.toString(), "-cp", System.getProperty("java.class.path"));
            compiler.getTask(null, files, errors, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
        }
        assertThat(errors.getDiagnostics().stream()
                        .filter(each -> each.getKind() == javax.tools.Diagnostic.Kind.ERROR)
                        .map(Object::toString)
                        .toList())
                .isEmpty();
        return classes;
    }

    /** Runs on one node, or concurrently on three if the example reads its node id from the environment. */
    private void run(Page.Block example, Class<?> program) throws Exception {
        List<String> nodes =
                example.text().contains("getenv") ? List.of("node01", "node02", "node03") : List.of("node01");
        var fixture = new Fixture(
                directory.resolve("data-" + name(example)),
                new TestAuthority("shop"),
                example.text().contains("subscribe("),
                new CyclicBarrier(nodes.size()),
                new CountDownLatch(1));
        ExecutorService threads = Executors.newFixedThreadPool(nodes.size());
        try {
            List<Future<?>> running = new ArrayList<>();
            for (String node : nodes) {
                var one = (SnippetProgram) program.getConstructor().newInstance();
                running.add(threads.submit(() -> {
                    one.runAs(node, fixture);
                    return null;
                }));
            }
            for (Future<?> each : running) {
                each.get(60, TimeUnit.SECONDS);
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
