package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Command;

/** Both scripts list the short commands, which they run with the JVM options for a fast start. */
@Tag("deterministic")
class ScriptCommandsTest {
    /** These may run long enough to need the optimizing compiler, or do not use the client classes that the script archives. */
    private static final Set<String> WITH_DEFAULT_OPTIONS = Set.of(
            "backup",
            "certs",
            "completion",
            "demo",
            "export",
            "import",
            "log",
            "recover",
            "rehearse",
            "restore",
            "token",
            "work");

    @ParameterizedTest
    @CsvSource({"queue, case ${1:-} in", "queue.cmd, for %%c in ("})
    void scriptListsEveryShortCommand(String script, String beforeList) throws IOException {
        List<String> expected = SingleCommandLine.ALL.stream()
                .map(command -> command.getAnnotation(Command.class).name())
                .filter(name -> !WITH_DEFAULT_OPTIONS.contains(name))
                .toList();
        Matcher list =
                Pattern.compile(Pattern.quote(beforeList) + "\\s*([^)]+)").matcher(Files.readString(Path.of(script)));

        assertThat(list.find()).as("%s has a list of commands", script).isTrue();
        assertThat(list.group(1).split("[\\s|\\\\]+"))
                .as("add a new command to %s, or to WITH_DEFAULT_OPTIONS", script)
                .containsExactlyInAnyOrderElementsOf(expected);
    }
}
