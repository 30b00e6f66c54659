package io.raftqueue.system.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which takes can explain a message that was never delivered. */
@Tag("deterministic")
class HistoryTest {
    @TempDir
    Path directory;

    private List<String> violations(String... lines) throws IOException {
        Path file = directory.resolve("member");
        Files.write(file, List.of(lines));
        return History.of(List.of(file)).violations(true);
    }

    /** The process was killed before it saw that the message had been requeued. */
    @Test
    void incompleteTakeMayExplainMissingMessage() throws IOException {
        assertThat(violations("S 7 1000 .", "s 7 a 2000 .", "T 1 3000 .", "t 1 n 40"))
                .isEmpty();
    }

    @Test
    void sendWithUnknownOutcomeMayOvertakeRequeuedMessage() throws IOException {
        String sends = "S 1 1 .\ns 1 a 2 .\nS 2 3 .\ns 2 u 4 .";
        String reversedTakes = "T 2 6 .\nt 2 =2 7 .\nT 3 9 .\nt 3 =1 10 .";
        assertThat(violations(sends, reversedTakes)).anyMatch(violation -> violation.startsWith("order"));
        assertThat(violations(sends, reversedTakes, "T 1 5 .", "t 1 n 8 .")).isEmpty();
    }

    @Test
    void notAppliedTakeExplainsNothing() throws IOException {
        assertThat(violations("S 7 1000 .", "s 7 a 2000 .", "T 1 3000 .", "t 1 n 4000 ."))
                .anyMatch(violation -> violation.contains("unexplained: [7]"));
    }
}
