package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The library's architecture rule for threads, whose test cannot see the classes of the starter. */
class ThreadOwnershipTest {
    private static final Pattern CREATION =
            Pattern.compile("new (Thread|Timer|\\w+ThreadFactory|\\w+Task(Executor|Scheduler))\\("
                    + "|extends Thread\\b|Thread::new|(Executors\\.new|new \\w+PoolExecutor)(?![^;]*DaemonThreads)"
                    + "|\\.(orTimeout|completeOnTimeout|delayedExecutor)\\(");

    @Test
    void allThreadsComeFromTheLibrarysFactory() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            List<Path> sources = files.filter(Files::isRegularFile).toList();
            assertThat(sources).isNotEmpty();
            for (Path source : sources) {
                assertThat(CREATION.matcher(Files.readString(source)).results().map(match -> match.group()))
                        .as("%s", source)
                        .isEmpty();
            }
        }
    }
}
