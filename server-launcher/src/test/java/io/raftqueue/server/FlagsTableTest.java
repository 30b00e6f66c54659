package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.pages.Page;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.OptionSpec;

/** Checks that the manual's table of flags matches the usage text. */
@Tag("deterministic")
class FlagsTableTest {
    private static final Pattern DEFAULT = Pattern.compile(" Default: (.*)\\.$");

    @Test
    void everyFlagIsListedWithDefaultAndDescription() throws Exception {
        List<List<String>> rows = Page.of("server-launcher/docs/configuration.md").tables("## Flags").stream()
                .filter(row -> row.get(0).startsWith("`-"))
                .toList();
        List<String> older = Page.olderNames();
        List<OptionSpec> flags = Main.commandLine(Map.of()).getCommandSpec().options().stream()
                .filter(flag -> !flag.usageHelp() && !flag.versionHelp() && !older.contains(flag.names()[0]))
                .toList();

        assertThat(rows.stream().map(row -> row.get(0)))
                .containsExactlyInAnyOrderElementsOf(
                        flags.stream().map(flag -> "`" + flag.names()[0] + "`").toList());
        for (OptionSpec flag : flags) {
            List<String> row = rows.stream()
                    .filter(candidate -> candidate.get(0).equals("`" + flag.names()[0] + "`"))
                    .findFirst()
                    .orElseThrow();
            Matcher usage = DEFAULT.matcher(flag.description()[0]);
            if (usage.find()) {
                assertThat(row.get(1)).isEqualTo(usage.group(1));
            }
            assertThat(row.get(2)).startsWith(usage.replaceAll("").replace(" Required.", ""));
        }
    }
}
