package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.springframework.util.ReflectionUtils;

/** The order of the starter's packages, the names of their loggers, and the origin of their threads. */
class StarterArchitectureTest {
    private static final Path INTERNAL = Path.of("src/main/java/io/raftqueue/spring/internal");
    private static final List<String> PACKAGES = List.of("outbox", "listener", "declaration", "schedule", "support");
    private static final Pattern REFERENCE = Pattern.compile("io\\.raftqueue\\.spring\\.internal\\.(\\w+)");
    private static final Pattern THREAD_CREATION =
            Pattern.compile("new (Thread|Timer|\\w+ThreadFactory|\\w+Task(Executor|Scheduler))\\("
                    + "|extends Thread\\b|Thread::new|(Executors\\.new|new \\w+PoolExecutor)(?![^;]*DaemonThreads)"
                    + "|\\.(orTimeout|completeOnTimeout|delayedExecutor)\\(");

    @Test
    void eachPackageUsesOnlyLaterOnes() throws IOException {
        assertThat(TestFiles.list(INTERNAL))
                .filteredOn(Files::isDirectory)
                .map(directory -> directory.getFileName().toString())
                .containsExactlyInAnyOrderElementsOf(PACKAGES);
        for (String name : PACKAGES) {
            for (Path source : TestFiles.list(INTERNAL.resolve(name))) {
                assertThat(REFERENCE.matcher(Files.readString(source)).results().map(match -> match.group(1)))
                        .as("the packages that %s uses", source)
                        .isSubsetOf(PACKAGES.subList(PACKAGES.indexOf(name), PACKAGES.size()));
            }
        }
    }

    /** Applications set levels and route lines by these names. */
    @Test
    void theLoggersKeepTheirReleasedNames() throws Exception {
        List<String> names = new ArrayList<>();
        for (String name : PACKAGES) {
            for (Path source : TestFiles.list(INTERNAL.resolve(name))) {
                if (Files.readString(source).contains(" Logger LOG ")) {
                    String type = source.getFileName().toString().replace(".java", "");
                    var field = Class.forName("io.raftqueue.spring.internal." + name + "." + type)
                            .getDeclaredField("LOG");
                    ReflectionUtils.makeAccessible(field);
                    names.add(((Logger) field.get(null)).getName());
                }
            }
        }
        assertThat(names)
                .hasSameElementsAs(Stream.of(
                                "DisabledJob",
                                "JdbcOutbox",
                                "JobRuns",
                                "JobTimer",
                                "JobTimerThread",
                                "ListenerContainer",
                                "ListenerMethod",
                                "ListenerResults",
                                "ListenerScanner",
                                "OutboxMonitor",
                                "OutboxRelay",
                                "OutboxTable",
                                "QueueConfigurer")
                        .map(type -> "io.raftqueue.spring." + type)
                        .toList());
    }

    /** The library's architecture rule for threads, whose test cannot see the classes of the starter. */
    @Test
    void allThreadsComeFromTheLibrarysFactory() throws IOException {
        List<Path> sources = TestFiles.below(Path.of("src/main/java"), "");
        assertThat(sources).isNotEmpty();
        for (Path source : sources) {
            assertThat(Files.readString(source)).as("%s", source).doesNotContainPattern(THREAD_CREATION);
        }
    }
}
