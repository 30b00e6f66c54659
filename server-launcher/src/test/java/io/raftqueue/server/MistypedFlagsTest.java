package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.LoggedLines;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class MistypedFlagsTest {
    private static String usageError(Map<String, String> environment, String... arguments) {
        var err = new StringWriter();
        assertThat(SingleCommandLine.of(arguments, environment)
                        .setErr(new PrintWriter(err))
                        .execute(arguments))
                .isEqualTo(2);
        return err.toString().lines().findFirst().orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "-join=localhost:3001,-paddr",
        "--join,HTTP address",
        "-bootstrap,-leader",
        "-raft-address=a:1,-raddr",
        "-bind-address=:1,-rbind"
    })
    void anOptionOfTheLibraryIsAnsweredWithItsFlag(String typed, String advice) {
        assertThat(usageError(Map.of(), typed)).contains("unknown flag " + typed, advice);
    }

    @Test
    void aVariableOfTheStarterIsAnsweredWithTheServers() {
        try (var log = new LoggedLines(ServeCommand.class)) {
            assertThat(usageError(Map.of("RAFTQUEUE_JOIN", "localhost:3001"))).startsWith("-id is missing");
            assertThat(log.drain())
                    .singleElement()
                    .asString()
                    .contains("RAFTQUEUE_JOIN", "RAFTQUEUE_PADDR", "HTTP address");
        }
    }

    @Test
    void theLastOfTwoListsCountsWithAWarning() {
        try (var log = new LoggedLines(ServeCommand.class)) {
            assertThat(usageError(
                            Map.of(),
                            "-id=x",
                            "-id=a",
                            "-host=h",
                            "-host=h",
                            "-members=a=localhost:1",
                            "--members",
                            "b=localhost:2"))
                    .startsWith("-members does not include a");
            assertThat(log.drain())
                    .containsExactly(
                            "WARN -members is given 2 times, and only the last value is used, b=localhost:2: to use all, give it once, with commas between them");
        }
    }
}
