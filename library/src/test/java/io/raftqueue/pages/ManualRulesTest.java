package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules that keep the links of the manual intact, and keep it from contradicting itself or the product. */
@Tag("deterministic")
class ManualRulesTest {
    private static final List<String> ABOUT_RELEASES =
            List.of("server-launcher/docs/upgrades.md", ".github/CHANGELOG.md", ".github/CONTRIBUTING.md");

    /** Examples may name no time that was too far ahead on this day. It is fixed, because they only get closer. */
    private static final Instant PUBLISHED = Instant.parse("2026-12-28T00:00:00Z");

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    private static String text(Page page) {
        return String.join("\n", page.lines());
    }

    @Test
    void onlyTheUpgradePageNamesEarlierReleases() throws IOException {
        String current = find("(?<=<version>)[^<]+", Files.readString(Page.ROOT.resolve("pom.xml")))
                .get(0);
        List<String> caveats = new ArrayList<>();
        for (Page page : Page.all()) {
            if (!ABOUT_RELEASES.contains(page.toString())) {
                find("(?<![\\d.])0\\.\\d+\\.\\d+(?!\\.?\\d)|(?:earlier|older) releases(?! \\|)", text(page)).stream()
                        .filter(release -> !release.equals(current))
                        .forEach(release -> caveats.add(page + ": " + release));
            }
        }
        assertThat(caveats).isEmpty();
    }

    @Test
    void theReadmeRepeatsItsFiguresFromTheBenchmarks() throws IOException {
        String figure = "\\d+(?:[.,]\\d+)*";
        String section = find("(?s)## Guarantees and performance.*?\n## ", text(Page.of("README.md")))
                .get(0);
        assertThat(find(figure, section))
                .isNotEmpty()
                .isSubsetOf(find(figure, text(Page.of("library/docs/benchmarks.md"))));
    }

    @Test
    void everyBenchmarkResultNamesItsTest() throws IOException {
        List<List<String>> rows = Page.of("library/docs/benchmarks.md")
                .tables("## Throughput and latency", "## Backlog and footprint", "## Failover");
        assertThat(rows).isNotEmpty().allSatisfy(row -> assertThat(row.get(2)).matches("`\\w+(,\\w+)*`(, `\\w+`)*"));
    }

    /** Removing one line of a wrapped paragraph leaves half a sentence behind. */
    @Test
    void paragraphsAndListItemsEndTheirLastSentence() throws IOException {
        List<String> unfinished = new ArrayList<>();
        for (Page page : Page.all()) {
            String prose = text(page).replaceAll("(?ms)^ *```.*?^ *```", "").replaceAll("(?m)^[#|!].*", "");
            Pattern.compile("\n\\s*\n|\n(?= *(?:-|\\d+\\.) )")
                    .splitAsStream(prose)
                    .filter(paragraph -> !paragraph.isBlank() && !paragraph.matches("(?s).*[.:;?][*)`\"]*\\s*"))
                    .forEach(paragraph -> unfinished.add(page + ": " + paragraph));
        }
        assertThat(unfinished).isEmpty();
    }

    @Test
    void exampleTimesAreAccepted() throws IOException {
        List<String> times = new ArrayList<>();
        for (Page page : Page.all()) {
            times.addAll(find("(?<=\\bat=)\\d{4}-[\\dT:+Z-]+", text(page)));
        }
        assertThat(times)
                .isNotEmpty()
                .allSatisfy(time -> assertThat(OffsetDateTime.parse(time).toInstant())
                        .isBefore(PUBLISHED.plus(366, ChronoUnit.DAYS)));
    }

    /** An embedded node opens its Raft port on any address, so an example must not leave that port unprotected. */
    @Test
    void examplesUseTlsBeyondLoopback() throws IOException {
        List<Page.Block> exposed = new ArrayList<>();
        for (Page page : Page.all()) {
            page.blocks("java").stream()
                    .filter(block -> !find("(?:members\\(\"\\w+=|raftAddress\\(\")(?!localhost:)", block.text())
                            .isEmpty())
                    .forEach(exposed::add);
        }
        assertThat(exposed).isNotEmpty().allMatch(block -> block.text().contains(".tls("));
    }

    @Test
    void everyLinkResolves() throws Exception {
        List<String> dead = new ArrayList<>();
        int links = 0;
        for (Page page : Page.all()) {
            for (Page.Link link : page.links()) {
                links++;
                if (!link.target().startsWith("https://") && !resolves(page, URI.create(link.target()))) {
                    dead.add(page + ":" + link.line() + " " + link.target());
                }
            }
        }
        assertThat(dead).isEmpty();
        assertThat(links).isGreaterThan(50);
    }

    private static boolean resolves(Page page, URI link) throws IOException {
        Path file = link.getPath().isEmpty()
                ? page.file()
                : page.file().resolveSibling(link.getPath()).normalize();
        return file.startsWith(Page.ROOT)
                && Files.exists(file)
                && (link.getFragment() == null
                        || Page.of(Page.ROOT.relativize(file).toString())
                                .anchors()
                                .contains(link.getFragment()));
    }

    @Test
    void readmeIsShort() throws Exception {
        assertThat(Page.of("README.md").lines()).hasSizeLessThanOrEqualTo(200);
    }

    @Test
    void indexLinksEveryPage() throws Exception {
        Page index = Page.of("library/docs/README.md");

        assertThat(index.links())
                .map(link -> index.file()
                        .resolveSibling(link.target().replaceFirst("#.*", ""))
                        .normalize())
                .containsAll(Page.all().stream()
                        .map(Page::file)
                        .filter(page -> !page.equals(index.file()) && !page.equals(Page.ROOT.resolve("README.md")))
                        .toList());
    }
}
