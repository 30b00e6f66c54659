package io.raftqueue.server;

import io.raftqueue.internal.base.text.TextFile;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.File;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Replaces each {@code @FILE} among a node's arguments with the flags in that file. This happens once, before parsing,
 * because the arguments are parsed more than once and the file may be a pipe.
 *
 * <p>Flag, access, token and context files may be UTF-8 or UTF-16, with any line ends. Their size limit is 1 MiB, and 16 MiB
 * for an access file.
 *
 * <p>Within quotes, a backslash escapes only the quote and itself. An unquoted {@code #} within a value is part of it, with a
 * warning. The node refuses to start if only the text before the {@code #} is an existing path.
 */
final class FlagFiles {
    private final Consumer<String> warnings;
    private final List<String> expanded = new ArrayList<>();

    /** The files that are being read, so that one that includes itself is read once. */
    private final Set<Path> open = new HashSet<>();

    private FlagFiles(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /**
     * Returns the arguments of a command unchanged, since {@code @all} may be a message.
     *
     * @throws CommandFailure if a file is unreadable or ambiguous
     */
    static String[] expand(String[] args, Consumer<String> warnings) {
        if (args.length == 0 || !(args[0].startsWith("-") || args[0].startsWith("@"))) {
            return args;
        }
        var files = new FlagFiles(warnings);
        List.of(args).forEach(files::add);
        return files.expanded.toArray(String[]::new);
    }

    private void add(String argument) {
        if (argument.startsWith("@@")) {
            expanded.add(argument.substring(1));
        } else if (argument.length() < 2 || !argument.startsWith("@") || isValue(argument)) {
            expanded.add(argument);
        } else {
            include(argument.substring(1));
        }
    }

    /** Recognizes {@code -id @home}, where there is no such file. */
    private boolean isValue(String argument) {
        return lastIsBareFlag() && !new File(argument.substring(1)).exists();
    }

    private boolean lastIsBareFlag() {
        return !expanded.isEmpty() && expanded.get(expanded.size() - 1).matches("-[^=]*");
    }

    private void include(String name) {
        Path file;
        String text;
        try {
            file = Path.of(name).toAbsolutePath().normalize();
            if (!open.add(file)) {
                return;
            }
            text = TextFile.read(Path.of(name));
        } catch (IOException | InvalidPathException e) {
            String reason = new File(name).exists() ? CommandFailure.oneLine(e) : "it does not exist";
            throw CommandFailure.usage(
                    "flag file " + name + " cannot be read (" + reason + "): specify a text file with flags");
        }
        int before = expanded.size();
        int number = 0;
        for (String line : text.lines().toList()) {
            new Line(line, "flag file " + name + ", line " + ++number + ": ").addWords();
        }
        if (expanded.size() == before) {
            warnings.accept("flag file " + name + " has no flags");
        }
        open.remove(file);
    }

    /** Splits a line at white space. A quote opens only at the start of a word or after {@code =}. */
    private final class Line {
        private final String text;
        private final String location;
        private int position;

        Line(String text, String location) {
            this.text = text;
            this.location = location;
        }

        void addWords() {
            while (position < text.length() && text.charAt(position) != '#') {
                if (isSpace(position)) {
                    position++;
                } else if (text.substring(position).strip().equals("\\")) {
                    return; // a line continuation, copied from a shell script
                } else {
                    String word = word();
                    if (TextFile.isGarbled(word)) {
                        throw CommandFailure.usage(location + word + " is not UTF-8: save the file as UTF-8");
                    }
                    add(word);
                }
            }
        }

        private boolean isSpace(int index) {
            return index >= text.length() || text.charAt(index) <= ' ' || text.charAt(index) == '\u00a0';
        }

        private String word() {
            var word = new StringBuilder();
            int hash = -1;
            while (!isSpace(position)) {
                char next = text.charAt(position);
                if ((next == '"' || next == '\'') && (word.isEmpty() || text.charAt(position - 1) == '=')) {
                    appendQuoted(word);
                    break;
                } else if (next == '#' && startsComment(word)) {
                    break;
                }
                hash = hash < 0 && next == '#' ? word.length() : hash;
                word.append(next);
                position++;
            }
            if (hash >= 0) {
                checkHash(word.toString(), hash);
            }
            return word.toString();
        }

        /** Recognizes {@code -leader#first} and {@code -id=a# the first node}. */
        private boolean startsComment(StringBuilder word) {
            String rest = text.substring(position + 1);
            return word.toString().matches("-[^=]*")
                    || (isSpace(position + 1)
                            && !rest.isBlank()
                            && !rest.strip().startsWith("-"));
        }

        /** Releases before 0.3.0 ended a value at {@code #}, so a node may have its data under the shorter name. */
        private void checkHash(String word, int hash) {
            int start = word.startsWith("-") ? word.indexOf('=') + 1 : 0;
            String value = word.substring(start);
            String shorter = word.substring(start, hash);
            String remedy = ": put the value in quotes, or a space before a comment";
            if (new File(shorter).exists() && !new File(value).exists()) {
                throw CommandFailure.usage(location + value + " is ambiguous, because " + shorter + " exists" + remedy);
            }
            warnings.accept(location + "# is read as part of " + value + remedy);
        }

        /** A backslash escapes only itself and the quote, so that Windows paths stay intact. */
        private void appendQuoted(StringBuilder word) {
            char quote = text.charAt(position++);
            while (position < text.length()) {
                char next = text.charAt(position++);
                if (next == quote) {
                    return;
                }
                boolean escape = next == '\\'
                        && position < text.length()
                        && (text.charAt(position) == quote || text.charAt(position) == '\\');
                word.append(escape ? text.charAt(position++) : next);
            }
            warnings.accept(location + "a closing " + quote + " is missing, so the value ends with the line");
        }
    }
}
