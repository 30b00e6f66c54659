package io.raftqueue.internal.model.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class FeatureTest {
    /** Reads the sources, because the compiler inlines these constants. */
    @Test
    void onlyTheCommandsAndTheStateNameTheLevelsOfReleases() throws IOException {
        Pattern level = Pattern.compile("\\bLEVEL_[0-9]");
        Set<String> packages = new TreeSet<>();
        for (String module : List.of(".", "spring-boot-starter", "../server-launcher")) {
            for (Path file : TestFiles.below(Path.of(module, "src/main/java"), "")) {
                if (level.matcher(Files.readString(file)).find()) {
                    packages.add(file.getParent().getFileName().toString());
                }
            }
        }
        assertThat(packages)
                .as("packages that name a level instead of a Feature")
                .containsExactly("command", "queue");
    }

    @ParameterizedTest
    @CsvSource({
        "5, SINGLE_SETTINGS",
        "6, JAVA_CLIENTS REPLICATED_VALIDATION CLUSTER_WALL_CLOCK",
        "7, OPTIONAL_PARTS CONFIGURE_OPTIONS SEND_STATUS SQS RESTORE_TIME",
        "8, LEASE_OPTIONS LATE_SETTLEMENTS REDRIVES TTL_FROM_QUEUE AMAZON_REQUEST_TRACE RESOLVED_REQUESTS",
        "9, TENANTS TOPICS OUTCOMES DELAYED_RELEASES RECORDED_SIZES HIDDEN_REQUEST_TRACE",
        "10, DEMANDS SOURCES LONG_JOBS RECLAIMING_HEAP SQS_BATCHES_BY_TENANT ERROR_CAUSES"
    })
    void aReleasedFeatureKeepsItsLevel(int level, String features) {
        assertThat(Stream.of(features.split(" ")).map(Feature::valueOf))
                .allMatch(feature -> feature.isIn(level) && !feature.isIn(level - 1));
    }
}
