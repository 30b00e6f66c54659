package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The classes, tests, properties, packages, messages and labels that the pages name exist. */
@Tag("deterministic")
class NamesTest {
    private static final Pattern TESTS = Pattern.compile("\\.ci/test ([A-Za-z][\\w,#]+)");
    private static final Pattern PROPERTIES = Pattern.compile("-D([a-z][a-z.]+)(?:=|\\b)");

    /** CamelCase with two or more words, or a single word in backticks or at the left edge of a diagram. */
    private static final Pattern CLASSES = Pattern.compile("(?<![\\w.])((?:[A-Z][a-z]+){2,})(?![\\w.])"
            + "|(?<=`)([A-Z]\\w*[a-z]\\w*)(?=`)"
            + "|(?<=^ {8})([A-Z][a-z]\\w+)(?= {2,})");

    private static final Pattern CODE_IN_JAVADOC = Pattern.compile("\\{@code\\s+([A-Z]\\w*[a-z]\\w*)}");
    private static final List<String> THIRD_PARTY_PACKAGES = List.of(
            "org.jgroups.",
            "org.jgroups.fork.",
            "org.jgroups.raft.",
            "org.jgroups.raft.blocks.",
            "org.jgroups.protocols.raft.");

    /** The text of each source file, by the name of its class. */
    private static final Map<String, String> SOURCES = new HashMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        for (String module : List.of(
                "library",
                "library/spring-boot-starter",
                "examples",
                "server-launcher",
                "server-launcher/system-tests",
                "server-launcher/benchmarks")) {
            for (Path file : TestFiles.below(Page.ROOT.resolve(module).resolve("src"), ".java")) {
                SOURCES.merge(
                        file.getFileName().toString().replace(".java", ""), Files.readString(file), String::concat);
            }
        }
    }

    /** Returns each match with its location. */
    private static Map<String, String> matches(Pattern pattern, List<Page> pages) {
        Map<String, String> found = new HashMap<>();
        for (Page page : pages) {
            for (int i = 0; i < page.lines().size(); i++) {
                for (MatchResult each :
                        pattern.matcher(page.lines().get(i)).results().toList()) {
                    for (int group = 1; group <= each.groupCount(); group++) {
                        if (each.group(group) != null) {
                            found.put(each.group(group), page + ":" + (i + 1));
                        }
                    }
                }
            }
        }
        assertThat(found).isNotEmpty();
        return found;
    }

    private static boolean isClass(String name) {
        if (SOURCES.containsKey(name)) {
            return true;
        }
        return THIRD_PARTY_PACKAGES.stream().anyMatch(prefix -> {
            try {
                Class.forName(prefix + name, false, NamesTest.class.getClassLoader());
                return true;
            } catch (ClassNotFoundException e) {
                return false;
            }
        });
    }

    @Test
    void everyClassOfTheDesignExists() throws Exception {
        Map<String, String> classes = matches(
                CLASSES,
                List.of(
                        Page.of("library/docs/design.md"),
                        Page.of("library/docs/design-replication.md"),
                        Page.of("library/docs/design-storage.md"),
                        Page.of("library/docs/design-repair.md"),
                        Page.of("library/docs/design-membership.md"),
                        Page.of("library/docs/design-capacity.md"),
                        Page.of(".github/CODE-MAP.md"),
                        Page.of("library/docs/benchmarks.md"),
                        Page.of("library/docs/jgroups-raft.md")));
        assertThat(classes).containsKeys("ClientSession", "Consensus", "Applier");
        classes.remove("JetStream"); // a product
        classes.keySet().removeIf(NamesTest::isClass);
        assertThat(classes).isEmpty();
    }

    @Test
    void everyClassInPackageInfoExists() throws Exception {
        List<Page> descriptions = new ArrayList<>();
        for (Path file : TestFiles.below(Page.ROOT.resolve("library/src/main/java"), "package-info.java")) {
            descriptions.add(Page.of(Page.ROOT.relativize(file).toString()));
        }
        Map<String, String> classes = matches(CODE_IN_JAVADOC, descriptions);
        classes.keySet().removeIf(NamesTest::isClass);
        assertThat(classes).isEmpty();
    }

    @Test
    void packageMapListsEveryPackage() throws Exception {
        List<String> packages = new ArrayList<>();
        for (List<String> row : Page.of(".github/CODE-MAP.md").tables("## Package map")) {
            packages.addAll(Page.code(row.get(0)));
        }
        List<String> actual = new ArrayList<>();
        for (String module : List.of("library", "library/spring-boot-starter", "server-launcher")) {
            Path root = Page.ROOT.resolve(module).resolve("src/main/java");
            TestFiles.below(root, "package-info.java").stream()
                    .map(file -> root.relativize(file.getParent()).toString())
                    .map(folder -> folder.replaceAll("[/\\\\]", "."))
                    .map(name -> name.replaceFirst("^io\\.raftqueue\\.(?=internal|server|spring)", ""))
                    .forEach(actual::add);
        }
        assertThat(packages).containsExactlyInAnyOrderElementsOf(actual);
    }

    @Test
    void everyTestExists() throws Exception {
        List<String> missing = new ArrayList<>();
        matches(TESTS, Page.all()).forEach((names, where) -> {
            String method = names.contains("#") ? names.substring(names.indexOf('#') + 1) : "";
            for (String name : names.replaceFirst("#.*", "").split(",")) {
                if (!SOURCES.getOrDefault(name, "").contains(method.isEmpty() ? "class " + name : "void " + method)) {
                    missing.add(where + " " + names);
                }
            }
        });
        assertThat(missing).isEmpty();
    }

    @Test
    void everyPropertyIsRead() throws Exception {
        String known = String.join("\n", SOURCES.values())
                + Files.readString(Page.ROOT.resolve("pom.xml"))
                + Files.readString(Page.ROOT.resolve("library/pom.xml"))
                + " jdk.serialFilter logback.configurationFile java.rmi.server.hostname";
        Map<String, String> properties = matches(PROPERTIES, Page.all());
        properties.keySet().removeIf(name -> name.startsWith("com.sun.management.") || known.contains(name));
        assertThat(properties).isEmpty();
    }

    /** Returns the text of the library's main sources and resources, with adjacent string literals joined. */
    private static String sources(String suffix) throws IOException {
        var text = new StringBuilder();
        for (Path file : TestFiles.below(Page.ROOT.resolve("library/src/main"), suffix)) {
            text.append(Files.readString(file).replaceAll("\"\\s*\\+\\s*\"", ""));
        }
        return text.toString();
    }

    /** Operators search the manual for the text that they see, so the messages and labels that it quotes must exist. */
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
