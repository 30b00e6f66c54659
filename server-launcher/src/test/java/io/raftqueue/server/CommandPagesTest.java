package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.pages.Page;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Checks the commands and options that the manual names against the command line. */
@Tag("deterministic")
class CommandPagesTest {
    private static final Pattern COMMAND = Pattern.compile("`queue ([a-z]+)");

    /** A command with its arguments, up to the end of the code span, a comment, a pipe or the command of a worker. */
    private static final Pattern INVOCATION = Pattern.compile("(?<![\\w-])queue ([a-z]+)((?:(?! -- )[^`#|])*)");

    private static final Pattern OPTION = Pattern.compile("(?<=[ \\[])--?[a-z][a-z-]*");
    private static final Pattern DEFAULT = Pattern.compile(" Default: (.*)\\.$");

    private final Map<String, CommandLine> commands = Main.commandLine(Map.of()).getSubcommands();

    private List<String> visibleCommands() {
        return commands.values().stream()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .map(CommandLine::getCommandName)
                .toList();
    }

    @Test
    void theIndexListsEveryCommand() throws IOException {
        String index =
                Page.of("server-launcher/docs/cli.md").tables("## Commands").toString();
        assertThat(COMMAND.matcher(index).results().map(found -> found.group(1)))
                .hasSameElementsAs(visibleCommands());
    }

    @Test
    void everyOptionInAnExampleExists() throws IOException {
        List<String> unknown = new ArrayList<>();
        int checked = 0;
        for (Page page : Page.all()) {
            for (String line : page.lines()) {
                for (MatchResult invocation : INVOCATION.matcher(line).results().toList()) {
                    CommandLine command = commands.get(invocation.group(1));
                    if (command == null) {
                        continue; // prose, such as "a queue is"
                    }
                    for (MatchResult option :
                            OPTION.matcher(invocation.group(2)).results().toList()) {
                        checked++;
                        if (!options(command).contains(option.group())) {
                            unknown.add(page + ": queue " + invocation.group(1) + " " + option.group());
                        }
                    }
                }
            }
        }
        assertThat(unknown).isEmpty();
        assertThat(checked).isGreaterThan(50);
    }

    private static Set<String> options(CommandLine command) {
        Set<String> names = new HashSet<>(command.getCommandSpec().optionsMap().keySet());
        command.getSubcommands().values().forEach(subcommand -> names.addAll(options(subcommand)));
        return names;
    }

    @Test
    void theHelpListsEveryCommandBeforeTheFlags() {
        CommandLine queue = Main.commandLine(Map.of());
        List<String> listed = queue.getUsageMessage()
                .lines()
                .takeWhile(line -> !line.startsWith("Flags"))
                .filter(line -> line.matches(" {2}[a-z].*"))
                .map(line -> line.replaceFirst(" {2}(\\S+).*", "$1"))
                .toList();

        assertThat(listed).startsWith("demo", "send").containsExactlyInAnyOrderElementsOf(visibleCommands());
    }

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
