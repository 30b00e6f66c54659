package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.GoldenCommandsTest;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Runs the queue's rules as scripts: each line in {@code scripts/*.txt} is an operation and its expected result. */
@Tag("deterministic")
class StateScriptsTest {
    private static final String ARROW = "=>";

    @TestFactory
    Stream<DynamicTest> scripts() throws IOException, URISyntaxException {
        return files().stream()
                .map(script -> DynamicTest.dynamicTest(script.getFileName().toString(), () -> runScript(script)));
    }

    private static List<Path> files() throws IOException, URISyntaxException {
        Path directory = Path.of(StateScriptsTest.class.getResource("/scripts").toURI());
        List<Path> scripts = TestFiles.list(directory).stream()
                .filter(file -> !file.endsWith("README.txt"))
                .sorted()
                .toList();
        assertThat(scripts).hasSizeGreaterThan(4);
        return scripts;
    }

    /** A new command must be demonstrated in a script. */
    @Test
    @Tag("heavy")
    void everyCommandIsInAScript() throws IOException, URISyntaxException {
        Set<Class<?>> usedCommands = new HashSet<>();
        for (Path script : files()) {
            usedCommands.addAll(runScript(script));
        }
        usedCommands.add(Rewrite.class); // has no effect that a script could show
        assertThat(usedCommands).containsExactlyInAnyOrder(GoldenCommandsTest.commands());
    }

    /** Runs a script and returns the command types that it used. */
    private static Set<Class<?>> runScript(Path file) throws IOException {
        StateScript script = new StateScript();
        List<String> mismatches = new ArrayList<>();
        List<String> lines = Files.readAllLines(file);
        for (int i = 0; i < lines.size(); i++) {
            int arrow = lines.get(i).indexOf(ARROW);
            if (arrow >= 0) {
                String operation = lines.get(i).substring(0, arrow).strip();
                String expected = lines.get(i).substring(arrow + ARROW.length()).strip();
                String actual = script.execute(operation);
                if (!actual.equals(expected)) {
                    mismatches.add("%s:%d %s%n  expected %s%n  but was  %s"
                            .formatted(file.getFileName(), i + 1, operation, expected, actual));
                }
            }
        }
        assertThat(mismatches).isEmpty();
        return script.usedCommands();
    }
}
