package io.raftqueue.jmx;

import java.util.ArrayList;
import java.util.List;

/**
 * A table as lines with aligned columns. JConsole shows an array of strings all at once in a monospaced font, but composite
 * and tabular data only one row at a time.
 */
final class TextTable {
    private final List<List<String>> rows = new ArrayList<>();

    TextTable(String... headings) {
        rows.add(List.of(headings));
    }

    void add(Object... cells) {
        rows.add(List.of(cells).stream().map(String::valueOf).toList());
    }

    /** The first and the last column are text. Those between are numbers, and are aligned to the right. */
    List<String> lines() {
        int[] widths = new int[rows.get(0).size() - 1];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        return rows.stream().map(row -> line(row, widths)).toList();
    }

    /**
     * Like {@link #lines}, for the result of an operation. JConsole scrolls its narrow dialog to the end of the text, which would hide
     * the first column. So the last row ends with a blank line; a further row would mislead programs that count them.
     */
    List<String> linesForDialog() {
        List<String> lines = new ArrayList<>(lines());
        lines.set(lines.size() - 1, lines.get(lines.size() - 1) + "\n ");
        return lines;
    }

    private static String line(List<String> row, int[] widths) {
        var line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            String padding = " ".repeat(widths[i] - row.get(i).length());
            line.append(i == 0 ? row.get(i) + padding : padding + row.get(i)).append("  ");
        }
        return line.append(row.get(widths.length)).toString().stripTrailing();
    }
}
