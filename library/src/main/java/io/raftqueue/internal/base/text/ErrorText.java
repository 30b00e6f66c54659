package io.raftqueue.internal.base.text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The error of a failed delivery, usually a stack trace of Java, .NET, JavaScript, Python, Ruby or PHP. Shortening
 * preserves the {@link #keyLines key lines}, so an error is grouped alike whether or not it was too long.
 */
public final class ErrorText {
    /** The number of characters that are stored. */
    public static final int MAX_LENGTH = 1_024;

    private static final int MAX_CAUSES = 50;
    private static final String OMITTED_FRAMES = "    ...";
    private static final String OMITTED_TEXT = "...";
    private static final String TRACEBACK = "Traceback (most recent call last):";

    private static final Pattern CAUSE = Pattern.compile("Caused by: |\\s*(?:\\[cause]: |cause: |---> )");
    private static final Pattern FRAME = Pattern.compile("\\s|at |#\\d");
    private static final Pattern DECORATION = Pattern.compile("Stack trace:|Node\\.js v|(?:}|\\.\\.\\.)$");
    private static final Pattern EXCEPTION_GROUP_MARGIN = Pattern.compile("^ +\\| ");
    private static final Pattern SOURCE_LOCATION = Pattern.compile(":\\d+$");
    private static final Pattern SOURCE_MARKER = Pattern.compile(" *\\^+");

    /** Every failure of {@code Promise.any} has this message, so only its members tell causes apart. */
    private static final String PROMISE_ANY = "AggregateError: All promises were rejected";

    private static final Pattern MEMBER = Pattern.compile("\\[?[A-Z]");
    private static final int MEMBER_INDENT = 4;
    private static final int MAX_KEY_MEMBERS = 3;

    private enum Kind {
        TEXT,
        CAUSE,
        FRAME,
        /** Blank lines, headings and other lines that are the same for all errors. */
        DECORATION
    }

    private final List<String> lines;
    private final Kind[] kinds;

    /** The line of the innermost {@link #PROMISE_ANY}, and those of its first members. */
    private final List<Integer> aggregate = new ArrayList<>();

    private ErrorText(String error) {
        lines = error.stripTrailing()
                .lines()
                .dropWhile(String::isBlank)
                .map(line -> line.contains(" | ")
                        ? EXCEPTION_GROUP_MARGIN.matcher(line).replaceFirst("")
                        : line)
                .toList();
        kinds = new Kind[lines.size()];
        for (int i = 0; i < kinds.length; i++) {
            kinds[i] = kind(i == 0 ? lines.get(0).stripLeading() : lines.get(i));
            // Node.js starts an uncaught error with its file, its source line and a caret.
            if (i >= 2
                    && SOURCE_MARKER.matcher(lines.get(i)).matches()
                    && SOURCE_LOCATION.matcher(lines.get(i - 2)).find()) {
                Arrays.fill(kinds, i - 2, i + 1, Kind.DECORATION);
            }
        }
        for (int i = kinds.length - 1; i >= 0 && aggregate.isEmpty(); i--) {
            if (isText(i) && lines.get(i).contains(PROMISE_ANY)) {
                findMembers(i);
            }
        }
    }

    /** Node.js marks them only by their indentation, which makes them look like stack frames. */
    private void findMembers(int header) {
        aggregate.add(header);
        int indent = indent(header) + MEMBER_INDENT;
        for (int i = header + 1; i < kinds.length && aggregate.size() <= MAX_KEY_MEMBERS; i++) {
            if (indent(i) == indent && MEMBER.matcher(lines.get(i).strip()).lookingAt()) {
                kinds[i] = Kind.TEXT;
                aggregate.add(i);
            }
        }
    }

    private int indent(int line) {
        return lines.get(line).length() - lines.get(line).stripLeading().length();
    }

    private static Kind kind(String line) {
        if (line.isBlank()
                || line.endsWith(TRACEBACK)
                || DECORATION.matcher(line).lookingAt()) {
            return Kind.DECORATION;
        } else if (CAUSE.matcher(line).lookingAt()) {
            return Kind.CAUSE;
        }
        return FRAME.matcher(line).lookingAt() ? Kind.FRAME : Kind.TEXT;
    }

    /** Describes an exception and its causes, without stack frames. Never throws, whatever their methods do. */
    public static String of(Throwable failure) {
        var text = new StringBuilder(Causes.textOf(failure, failure::toString));
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        seen.add(failure);
        for (Throwable cause = causeOf(failure);
                cause != null && seen.size() <= MAX_CAUSES && seen.add(cause);
                cause = causeOf(cause)) {
            text.append("\nCaused by: ").append(Causes.textOf(cause, cause::toString));
        }
        return text.toString();
    }

    private static @Nullable Throwable causeOf(Throwable failure) {
        try {
            return failure.getCause();
        } catch (Throwable overridden) { // the failure itself must still be reported
            return null;
        }
    }

    /**
     * Returns the lines that tell errors apart: the first and the last, the outermost and the innermost exception,
     * the last cause, and the first members of a failed {@code Promise.any}. Often they are the same one or two lines.
     */
    public static List<String> keyLines(String error) {
        var text = new ErrorText(error);
        return text.keys().stream().map(key -> text.lines.get(key).strip()).toList();
    }

    private SortedSet<Integer> keys() {
        int[] texts = IntStream.range(0, kinds.length).filter(this::isText).toArray();
        int[] exceptions = IntStream.of(texts)
                .filter(line -> isFrame(line - 1) || isFrame(line + 1))
                .toArray();
        var keys = new TreeSet<>(aggregate);
        for (int[] candidates : List.of(texts, exceptions)) {
            if (candidates.length > 0) {
                keys.add(candidates[0]);
                keys.add(candidates[candidates.length - 1]);
            }
        }
        IntStream.of(texts).filter(line -> kinds[line] == Kind.CAUSE).max().ifPresent(keys::add);
        if (keys.isEmpty() && !lines.isEmpty()) {
            keys.add(0);
        }
        return keys;
    }

    private boolean isText(int line) {
        return kinds[line] == Kind.TEXT || kinds[line] == Kind.CAUSE;
    }

    private boolean isFrame(int line) {
        return line >= 0 && line < kinds.length && kinds[line] == Kind.FRAME;
    }

    /**
     * Shortens an error to at most {@link #MAX_LENGTH} characters. Stack frames are dropped first, then other lines, and
     * the key lines are only cut.
     */
    public static String shorten(String error) {
        if (error.length() < MAX_LENGTH) {
            return error;
        }
        var text = new ErrorText(error);
        // Several lines stay below the limit, which tells them from those that earlier releases cut there.
        return text.lines.size() <= 1 ? cut(error.strip(), MAX_LENGTH) : text.fit(MAX_LENGTH - 1);
    }

    private String fit(int maxLength) {
        SortedSet<Integer> keys = keys();
        var kept = new String[lines.size()];
        keys.forEach(key -> kept[key] = "");
        int room = maxLength - join(kept).length();
        var shortestFirst = new ArrayList<>(keys);
        shortestFirst.sort(Comparator.comparingInt(key -> lines.get(key).length()));
        int remaining = keys.size();
        for (int key : shortestFirst) {
            kept[key] = cut(lines.get(key), room / remaining--);
            room -= kept[key].length();
        }
        for (int line : byImportance()) {
            if (kept[line] == null) {
                kept[line] = lines.get(line);
                if (join(kept).length() > maxLength) {
                    kept[line] = null;
                    break;
                }
            }
        }
        return join(kept);
    }

    /** Returns causes, then other text from the end, and then the remaining lines by their distance from text. */
    private List<Integer> byImportance() {
        int[] distance = new int[kinds.length];
        boolean innermostLast = lines.stream().anyMatch(line -> line.endsWith(TRACEBACK));
        for (int step = 0, current = 0; step < kinds.length; step++) {
            int line = innermostLast ? kinds.length - 1 - step : step;
            current = isText(line) ? 0 : current + 1;
            distance[line] = kinds[line] == Kind.CAUSE ? -1 : current;
        }
        return IntStream.range(0, kinds.length)
                .boxed()
                .sorted(Comparator.<Integer>comparingInt(line -> distance[line])
                        .thenComparing(Comparator.reverseOrder()))
                .toList();
    }

    /** Joins the lines that are not null. Both ends of an omission show whether they were stack frames. */
    private String join(@Nullable String[] kept) {
        var joined = new ArrayList<String>();
        for (int line = 0; line < kept.length; line++) {
            if (kept[line] != null) {
                joined.add(kept[line]);
                continue;
            }
            int first = line;
            while (line + 1 < kept.length && kept[line + 1] == null) {
                line++;
            }
            // The first line is never indented.
            joined.add(isFrame(first) && first > 0 ? OMITTED_FRAMES : OMITTED_TEXT);
            if (isFrame(line) != (isFrame(first) && first > 0)) {
                joined.add(isFrame(line) ? OMITTED_FRAMES : OMITTED_TEXT);
            }
        }
        return String.join("\n", joined);
    }

    private static String cut(String line, int maxLength) {
        return line.length() <= maxLength
                ? line
                : line.substring(0, Character.isHighSurrogate(line.charAt(maxLength - 1)) ? maxLength - 1 : maxLength);
    }
}
