package io.raftqueue.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A program written against a release still compiles and runs. */
@Tag("deterministic")
class ReleasedApiTest {
    private static final String ABSTRACT_METHOD = " is implemented with ";

    /** Removed on purpose; the changelog names the replacement. */
    private static final Set<String> REMOVED = Set.of(
            // A static key() and a key() of given options cannot both exist.
            "io.raftqueue.SendOptions static io.raftqueue.SendOptions key(java.lang.String)");

    private static List<String> recorded(String release) throws IOException {
        String name = "/released/" + release + "-api.txt";
        try (InputStream in = Objects.requireNonNull(ReleasedApiTest.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static SortedSet<String> current() throws IOException, URISyntaxException, ClassNotFoundException {
        Path classes = Path.of(RaftQueue.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        return PublicApi.of(RaftQueue.class.getClassLoader(), PublicApi.namesIn(classes));
    }

    @ParameterizedTest
    @ValueSource(strings = {"363b94c", "97e8cd0", "2d4fa509"})
    void releasedApiStillExists(String release) throws Exception {
        SortedSet<String> missing = new TreeSet<>(recorded(release));
        missing.removeIf(line -> line.contains(ABSTRACT_METHOD));
        missing.removeAll(current());
        missing.removeAll(REMOVED);
        assertThat(missing)
                .as("API of release %s that is missing: restore it, deprecated if it has a successor", release)
                .isEmpty();
    }

    /** Applications implement the interfaces in their tests. */
    @ParameterizedTest
    @ValueSource(strings = {"363b94c", "97e8cd0", "2d4fa509"})
    void releasedInterfacesGainNoAbstractMethod(String release) throws Exception {
        List<String> before = recorded(release);
        SortedSet<String> added = new TreeSet<>(current());
        added.removeIf(line -> !line.contains(ABSTRACT_METHOD)
                || line.contains("MXBean")
                || !before.contains(line.substring(0, line.indexOf(ABSTRACT_METHOD)) + " is an interface"));
        added.removeAll(before);
        assertThat(added)
                .as("abstract methods added since release %s: make them default methods", release)
                .isEmpty();
    }
}
