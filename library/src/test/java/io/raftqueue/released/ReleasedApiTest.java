package io.raftqueue.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/** A program written against a release still compiles and runs. */
@Tag("deterministic")
class ReleasedApiTest {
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

    @ParameterizedTest
    @ReleasesSince("363b94c")
    void releasedApiStillExists(String release) throws Exception {
        SortedSet<String> missing = PublicApi.missing(recorded(release), PublicApi.ofModule(RaftQueue.class));
        missing.removeAll(REMOVED);
        assertThat(missing)
                .as("API of release %s that is missing: restore it, deprecated if it has a successor", release)
                .isEmpty();
    }

    /** Applications implement the interfaces in their tests. */
    @ParameterizedTest
    @ReleasesSince("363b94c")
    void releasedInterfacesGainNoAbstractMethod(String release) throws Exception {
        assertThat(PublicApi.newAbstractMethods(recorded(release), PublicApi.ofModule(RaftQueue.class)))
                .as("abstract methods added since release %s: make them default methods", release)
                .isEmpty();
    }

    /** A record pattern names every component, so it stops compiling when one is added. Pinned from 740f17c7 on. */
    @ParameterizedTest
    @ReleasesSince("363b94c")
    void releasedRecordsKeepTheirComponents(String release) throws Exception {
        assertThat(PublicApi.changedRecords(recorded(release), PublicApi.ofModule(RaftQueue.class)))
                .as("records of release %s that changed: offer the new value by name or through a view", release)
                .isEmpty();
    }
}
