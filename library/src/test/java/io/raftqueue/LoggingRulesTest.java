package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The library and the starter log in somebody else's application, with its SLF4J and its way to set options. */
@Tag("deterministic")
class LoggingRulesTest {
    /** Returns the matches in the sources of both modules, each after the name of its file. */
    private static List<String> find(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> found = new ArrayList<>();
        for (String root : List.of("src/main/java", "spring-boot-starter/src/main/java")) {
            for (Path file : TestFiles.below(Path.of(root), "")) {
                pattern.matcher(Files.readString(file))
                        .results()
                        .forEach(match -> found.add(file.getFileName() + " " + match.group(1)));
            }
        }
        return found;
    }

    /** Other dependencies, such as kafka-clients, bring SLF4J 1.7. These are all methods that 2.0 added to the three types. */
    @Test
    void onlyTheApiOfSlf4j17IsUsed() throws IOException {
        assertThat(find("org\\.slf4j\\.(?!(?:Logger|LoggerFactory|MDC);)([\\w.]+)"))
                .isEmpty();
        assertThat(find("[.:](at(?:Level|Trace|Debug|Info|Warn|Error)|isEnabledForLevel|makeLoggingEventBuilder"
                        + "|pushByKey|popByKey|getCopyOfDequeByKey)\\b"))
                .isEmpty();
    }

    /** The exceptions are about a command of the server, or about HTTP, and then name the builder's method too. */
    @Test
    void messagesNameFlagsOnlyThroughNodeOption() throws IOException {
        assertThat(
                        find(
                                "\"(?:[^\"\\n]*[ (])?(-(?:id|dir|leader|[phr]addr|rbind|members|voters|transport|jgroups|election|tls|access|host|insecure))\\b"))
                .filteredOn(match -> !match.startsWith("NodeOption.java"))
                .containsExactlyInAnyOrder(
                        "Recovery.java -transport", "CsrfFilter.java -host", "HttpAdapterBuilder.java -insecure");
    }
}
