package io.raftqueue.server.client.work;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How Windows names programs and passes their arguments. */
final class WindowsCommands {
    /** The extensions that Windows can start without being told an interpreter, in the order in which it tries them. */
    private static final List<String> EXTENSIONS = List.of(".com", ".exe", ".bat", ".cmd");

    private WindowsCommands() {}

    /** Returns the file names that a command name may stand for. */
    static List<String> fileNames(String name) {
        return EXTENSIONS.stream().anyMatch(name.toLowerCase(Locale.ROOT)::endsWith)
                ? List.of(name)
                : EXTENSIONS.stream().map(extension -> name + extension).toList();
    }

    /**
     * Returns the command as Java must get it. Java finds only {@code .exe} files by name, and drops the quotes inside
     * an argument.
     *
     * @param program the file that the command's name stands for; null if it has disappeared
     */
    static List<String> prepare(@Nullable Path program, List<String> command) {
        String file = program == null ? command.get(0) : program.toString();
        // The command interpreter knows no escaped quotes.
        boolean interpreted = file.matches("(?i)(.*[\\\\/])?cmd\\.exe|.*\\.(bat|cmd)");
        var prepared = new ArrayList<>(List.of(file));
        for (String argument : command.subList(1, command.size())) {
            prepared.add(interpreted || argument.indexOf('"') < 0 ? argument : quote(argument));
        }
        return prepared;
    }

    /** Follows the C runtime's rules: backslashes are doubled only before a quote. */
    private static String quote(String argument) {
        return '"' + argument.replaceAll("(\\\\*)\"", "$1$1\\\\\"").replaceFirst("(\\\\+)\\z", "$1$1") + '"';
    }
}
