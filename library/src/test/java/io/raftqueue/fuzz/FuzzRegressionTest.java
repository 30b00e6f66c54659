package io.raftqueue.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Mutations;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every target on its seeds, on a hundred seeded mutations of them, and on all past findings in
 * {@code src/test/resources/fuzz/<target>}. {@link FuzzCampaignTest} searches for new ones.
 */
@Tag("deterministic")
class FuzzRegressionTest {
    private static final int MUTATIONS = Integer.getInteger("fuzz.mutations", 100);

    static Stream<String> names() {
        return FuzzTargets.all().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("names")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD, unit = TimeUnit.SECONDS)
    void handlesAllKnownInputs(String name) throws IOException, URISyntaxException {
        FuzzTarget target = FuzzTargets.named(name);
        List<byte[]> known = new ArrayList<>(target.seeds());
        assertThat(known).as("seeds of %s", name).isNotEmpty();
        for (byte[] seed : known) {
            target.accepts(seed); // loads classes before allocation is measured
            assertThat(Fuzzer.read(name, target, seed))
                    .as("a seed of %s is accepted", name)
                    .isTrue();
        }
        for (byte[] found : found(name)) {
            Fuzzer.read(name, target, found);
            known.add(found);
        }
        Random random = new Random(name.hashCode());
        for (int i = 0; i < MUTATIONS; i++) {
            Fuzzer.read(name, target, Mutations.mutated(known.get(random.nextInt(known.size())), random));
        }
    }

    private static List<byte[]> found(String name) throws IOException, URISyntaxException {
        URL directory = FuzzRegressionTest.class.getResource("/fuzz/" + name);
        if (directory == null) {
            return List.of();
        }
        List<byte[]> found = new ArrayList<>();
        for (Path file : TestFiles.list(Path.of(directory.toURI()))) {
            found.add(Files.readAllBytes(file));
        }
        return found;
    }
}
