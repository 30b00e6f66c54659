package io.raftqueue.server.client.terminal;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * Prints results as tables on a terminal and as JSON lines otherwise. If the reader closes the pipe, as {@code head}
 * does, the command ends silently.
 */
public final class Output {
    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean json;

    private Output(PrintWriter out, PrintWriter err, boolean json) {
        this.err = err;
        this.out = out;
        this.json = json;
    }

    /**
     * Returns the output of a command.
     *
     * @param json null to print JSON unless stdout is a terminal
     */
    public static Output of(CommandLine command, @Nullable Boolean json) {
        return new Output(command.getOut(), command.getErr(), json == null ? !isTerminal(1) : json);
    }

    /**
     * Returns stdout. Files and pipes get UTF-8 and line feeds on every system and in every locale: a message may contain
     * any character, and cron sets no locale.
     */
    public static PrintWriter stdout() {
        var bytes = new FileOutputStream(FileDescriptor.out);
        return withLineFeeds(new BufferedWriter(new OutputStreamWriter(bytes, StandardStreams.stdoutCharset())));
    }

    /** Returns a writer whose lines end with a line feed, also on Windows, and are flushed. */
    public static PrintWriter withLineFeeds(Writer target) {
        return new PrintWriter(target, true) {
            @Override
            public void println() {
                write('\n');
                flush();
            }
        };
    }

    /**
     * Whether a standard stream is a terminal.
     *
     * @param descriptor 0 for stdin, 1 for stdout, 2 for stderr
     */
    public static boolean isTerminal(int descriptor) {
        return StandardStreams.isTerminal(descriptor);
    }

    /** Whether the output format is JSON lines rather than tables. */
    public boolean isJson() {
        return json;
    }

    /** Prints the table, unless the format is JSON. */
    public void table(List<String> header, List<List<String>> rows) {
        if (!json) {
            var all = new ArrayList<List<String>>();
            all.add(header);
            all.addAll(rows);
            table(all).forEach(out::println);
            flush();
        }
    }

    /** Prints the line if the format is JSON. */
    public void json(JsonNode line) {
        if (json) {
            line(line.toString());
        }
    }

    /** Prints lines in either format, with a single flush. */
    public void lines(List<String> lines) {
        if (!lines.isEmpty()) {
            line(String.join("\n", lines));
        }
    }

    /** Prints a message body and a newline. */
    public void bytes(byte[] body) {
        String text = new String(body, StandardCharsets.UTF_8);
        if (text.indexOf('\uFFFD') < 0) {
            line(text);
            return;
        }
        writeRaw(body);
        line("");
    }

    /** Prints bytes unchanged. Only a terminal gets a final newline that they lack. */
    public void exactly(byte[] body) {
        String text = new String(body, StandardCharsets.UTF_8);
        if (text.indexOf('\uFFFD') < 0) {
            out.print(text);
        } else {
            writeRaw(body);
        }
        if (!text.endsWith("\n") && isTerminal(1)) {
            out.println();
        }
        flush();
    }

    /** Prints what a worker has written: unchanged into a file or pipe, and on a terminal with its control characters escaped. */
    public void untrusted(byte[] body) {
        if (isTerminal(1)) {
            lines(new String(body, StandardCharsets.UTF_8)
                    .lines()
                    .map(Output::escapeExceptTabs)
                    .toList());
        } else {
            exactly(body);
        }
    }

    private static String escapeExceptTabs(String line) {
        return Stream.of(line.split("\t", -1)).map(Output::escapeControls).collect(Collectors.joining("\t"));
    }

    private void writeRaw(byte[] body) {
        flush();
        try {
            new FileOutputStream(FileDescriptor.out).write(body);
        } catch (IOException e) {
            throw writeFailure();
        }
    }

    /** Prints a line for the user to stderr, where it does not disturb a program that reads the output. */
    public void note(String line) {
        err.println(line);
        err.flush();
    }

    /** Prints a line in either format. */
    public void line(String line) {
        out.println(line);
        flush();
    }

    /**
     * Prints the result of a completed operation. Never fails the command, because a script would then repeat the
     * operation.
     */
    public void printResult(String line) {
        try {
            line(line);
        } catch (CommandFailure e) {
            if (e.exitCode() != 0) {
                System.err.println("the operation succeeded, but " + CommandFailure.oneLine(e) + ": " + line);
            }
        }
    }

    /** {@linkplain #printResult(String) Prints} one of the two forms of a result. */
    public void printResult(String asJson, String asText) {
        printResult(json ? asJson : asText);
    }

    /**
     * Flushes to the reader or the pipe buffer.
     *
     * @throws CommandFailure with exit code 0 if the reader closed the pipe, or 1 if the write failed
     */
    private void flush() {
        if (out.checkError()) {
            throw writeFailure();
        }
    }

    private static CommandFailure writeFailure() {
        return isPiped()
                ? CommandFailure.quiet()
                : CommandFailure.runtime("stdout cannot be written: free up disk space, or redirect it elsewhere");
    }

    /** Whether stdout is a pipe or socket, whose reader may exit at any time. */
    public static boolean isPiped() {
        return StandardStreams.isStdoutPiped();
    }

    /** Formats an approximate duration with a single unit. */
    public static String approximate(long millis) {
        long[] units = {86_400_000, 3_600_000, 60_000, 1_000};
        String names = "dhms";
        for (int i = 0; i < units.length; i++) {
            if (millis >= 2 * units[i] || i == units.length - 1) {
                return millis / units[i] + names.substring(i, i + 1);
            }
        }
        throw new IllegalStateException();
    }

    public static String orDash(@Nullable String text) {
        return text == null || text.isEmpty() ? "-" : text;
    }

    /** Formats rows as lines, with each column as wide as its widest cell. */
    public static List<String> table(List<List<String>> rows) {
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        var lines = new ArrayList<String>();
        for (List<String> row : rows) {
            var line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length() + 2));
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    /** Makes text from users safe for a terminal, and replaces its middle if it has more characters than the width. */
    public static String cell(String text, int width) {
        int[] escaped = escapeControls(text).codePoints().toArray();
        int end = (width - 1) / 2;
        return escaped.length <= width
                ? new String(escaped, 0, escaped.length)
                : new String(escaped, 0, width - 1 - end) + "…" + new String(escaped, escaped.length - end, end);
    }

    /** Makes text from users safe for a terminal. */
    public static String escapeControls(String text) {
        var escaped = new StringBuilder();
        text.codePoints().forEach(c -> {
            if (c == '\n') {
                escaped.append("\\n");
            } else if (Character.isISOControl(c) || Character.getType(c) == Character.FORMAT) {
                escaped.append(String.format("\\u%04x", c));
            } else {
                escaped.appendCodePoint(c);
            }
        });
        return escaped.toString();
    }
}
