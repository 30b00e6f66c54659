package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the links in the manual. */
@Tag("deterministic")
class LinksTest {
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
