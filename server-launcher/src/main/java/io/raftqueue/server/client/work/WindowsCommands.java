package io.raftqueue.server.client.work;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How Windows names programs and passes their arguments.
 *
 * <p>{@code queue work} passes arguments unchanged, except that {@code cmd} expands {@code %NAME%} in those of a {@code .cmd}
 * or {@code .bat} script.
 */
final class WindowsCommands {
    /** The extensions that Windows can start without being told an interpreter, in the order in which it tries them. */
    private static final List<String> EXTENSIONS = List.of(".com", ".exe", ".bat", ".cmd");

    private static final Pattern INTERPRETER = Pattern.compile("(?i)(.*[\\\\/])?cmd\\.exe");
    private static final Pattern SCRIPT = Pattern.compile("(?i).*\\.(bat|cmd)");

    /** The interpreter's operators, and what it separates a script's arguments at. Java quotes only for white space. */
    private static final Pattern SPECIAL_IN_SCRIPTS = Pattern.compile("[\"&|<>^(),;=]");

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
        var prepared = new ArrayList<>(List.of(file));
        for (String argument : command.subList(1, command.size())) {
            prepared.add(escape(file, argument));
        }
        return prepared;
    }

    private static String escape(String file, String argument) {
        if (INTERPRETER.matcher(file).matches()) {
            return argument; // it is a command line, whose operators are meant
        }
        if (SCRIPT.matcher(file).matches()) {
            // A doubled quote keeps the rest of the argument quoted for the interpreter, which knows no backslash.
            return SPECIAL_IN_SCRIPTS.matcher(argument).find() ? quote(argument, "\"\"") : argument;
        }
        return argument.indexOf('"') < 0 ? argument : quote(argument, "\\\"");
    }

    /** Follows the C runtime's rules: backslashes are doubled only before a quote. */
    private static String quote(String argument, String innerQuote) {
        return '"'
                + argument.replaceAll("(\\\\*)\"", "$1$1" + Matcher.quoteReplacement(innerQuote))
                        .replaceFirst("(\\\\+)\\z", "$1$1")
                + '"';
    }
}
