package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Operators search the manual for the text that they see, so the messages and labels that it quotes must exist. */
@Tag("deterministic")
class QuotedMessagesTest {
    /** Returns the text of the library's main sources and resources, with adjacent string literals joined. */
    private static String sources(String suffix) throws IOException {
        var text = new StringBuilder();
        for (Path file : TestFiles.below(Page.ROOT.resolve("library/src/main"), suffix)) {
            text.append(Files.readString(file).replaceAll("\"\\s*\\+\\s*\"", ""));
        }
        return text.toString();
    }

    @Test
    void everyReadinessMessageExists() throws Exception {
        String code = sources(".java").replaceAll("(?s)/\\*\\*.*?\\*/", "");
        List<List<String>> rows =
                Page.of("server-launcher/docs/troubleshooting.md").tables("## A node is not ready");
        assertThat(rows).isNotEmpty();
        for (List<String> row : rows) {
            assertThat(Page.code(row.get(0))).as(row.get(0)).isNotEmpty().allMatch(code::contains);
        }
    }

    @Test
    void everyLabelOfTheWebUiExists() throws Exception {
        String scripts = sources(".js");
        List<String> labels = Page.of("server-launcher/docs/web-ui.md").tables("## Actions").stream()
                .flatMap(row -> Page.code(row.get(1)).stream())
                .toList();
        assertThat(labels).isNotEmpty().allMatch(label -> scripts.contains("'" + label + "'"));
    }
}
