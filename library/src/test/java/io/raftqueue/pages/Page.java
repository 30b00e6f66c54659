package io.raftqueue.pages;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One Markdown page of the project. */
public record Page(Path file, List<String> lines) {
    /** The project's root directory. */
    public static final Path ROOT = Stream.iterate(Path.of("").toAbsolutePath(), Path::getParent)
            .filter(directory -> Files.exists(directory.resolve("server-launcher")))
            .findFirst()
            .orElseThrow();

    private static final Pattern FENCE = Pattern.compile("```(\\w*)");
    private static final Pattern JAVADOC = Pattern.compile("<pre>\\{@code\\s(.*?)\\}</pre>", Pattern.DOTALL);
    private static final Pattern LINK = Pattern.compile("\\[[^\\]]*]\\(([^)\\s]+)\\)");

    /**
     * A fenced code block.
     *
     * @param language the info string of its fence; may be empty
     * @param line the number of its first line, from 1
     * @param output the expected output: the block that immediately follows, or an empty string
     * @param isOutput whether this block is the expected output of the previous one
     */
    public record Block(Page page, String language, int line, String text, String output, boolean isOutput) {
        @Override
        public String toString() {
            return page + ":" + line;
        }
    }

    /** A link's target and the number of its line. */
    record Link(String target, int line) {}

    public static Page of(String name) throws IOException {
        return new Page(ROOT.resolve(name), Files.readAllLines(ROOT.resolve(name)));
    }

    public static List<Page> all() throws IOException {
        List<Page> pages = new ArrayList<>();
        for (String folder : List.of(
                "",
                ".github",
                "library",
                "library/docs",
                "library/spring-boot-starter",
                "server-launcher",
                "server-launcher/docs")) {
            for (Path file : TestFiles.list(ROOT.resolve(folder), ".md")) {
                pages.add(of(ROOT.relativize(file).toString()));
            }
        }
        return pages;
    }

    public List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("```")) {
                continue;
            }
            int end = end(i);
            boolean hasOutput =
                    end + 1 < lines.size() && FENCE.matcher(lines.get(end + 1)).matches();
            String next = hasOutput ? lines.get(end + 1).substring(3) : "sh";
            String output = Set.of("sh", "bash", "java", "xml").contains(next) ? "" : text(end + 1);
            boolean isOutput = !blocks.isEmpty()
                    && !blocks.get(blocks.size() - 1).output().isEmpty()
                    && lines.get(i - 1).equals("```");
            blocks.add(new Block(this, lines.get(i).substring(3), i + 2, text(i), output, isOutput));
            i = end;
        }
        return blocks;
    }

    public List<Block> blocks(String language) {
        return blocks().stream()
                .filter(block -> block.language().equals(language))
                .toList();
    }

    /** The examples in a source file's Javadoc. */
    static List<Block> examplesOf(Path source) throws IOException {
        String text = Files.readString(source);
        var page = new Page(source, text.lines().toList());
        return JAVADOC.matcher(text)
                .results()
                .map(found -> new Block(
                        page,
                        "java",
                        (int) text.substring(0, found.start()).lines().count(),
                        found.group(1).replaceAll("(?m)^ *\\* ?", "") + "\n",
                        "",
                        false))
                .toList();
    }

    private int end(int fence) {
        int end = fence + 1;
        while (!lines.get(end).equals("```")) {
            end++;
        }
        return end;
    }

    private String text(int fence) {
        return lines.subList(fence + 1, end(fence)).stream().collect(Collectors.joining("\n", "", "\n"));
    }

    /** Returns the body rows of the tables under these headings, up to the next heading. */
    public List<List<String>> tables(String... headings) {
        return Stream.of(headings)
                .flatMap(heading -> rowsBelow(heading).stream())
                .toList();
    }

    private List<List<String>> rowsBelow(String heading) {
        int from = lines.indexOf(heading);
        if (from < 0) {
            throw new IllegalArgumentException(this + " has no heading " + heading);
        }
        List<List<String>> rows = new ArrayList<>();
        for (int i = from + 1; i < lines.size() && !lines.get(i).startsWith("#"); i++) {
            boolean isHeader = i + 1 < lines.size() && lines.get(i + 1).startsWith("|---");
            if (lines.get(i).startsWith("| ") && !isHeader) {
                String row = lines.get(i);
                rows.add(Stream.of(row.substring(1, row.length() - 1).split("\\|", -1))
                        .map(String::strip)
                        .toList());
            }
        }
        return rows;
    }

    /** Returns the inline code spans. */
    public static List<String> code(String text) {
        return Pattern.compile("`([^`]+)`")
                .matcher(text)
                .results()
                .map((MatchResult found) -> found.group(1))
                .toList();
    }

    List<Link> links() {
        List<Link> links = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            int line = i + 1;
            LINK.matcher(lines.get(i)).results().forEach(link -> links.add(new Link(link.group(1), line)));
        }
        return links;
    }

    /** Returns the heading anchors, as GitHub generates them. */
    Set<String> anchors() {
        return lines.stream()
                .filter(line -> line.matches("#+ .*"))
                .map(line -> line.replaceFirst("#+ ", "")
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9 _-]", "")
                        .replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    @Override
    public String toString() {
        return ROOT.relativize(file).toString();
    }

    /** Returns the names that only the upgrade notes list, because newer ones have replaced them. */
    public static List<String> olderNames() throws IOException {
        return of("server-launcher/docs/upgrades.md").tables("## Older names of the transports").stream()
                .flatMap(row -> code(row.get(2)).stream())
                .map(name -> name.replaceFirst("\\(.*", ""))
                .toList();
    }
}
