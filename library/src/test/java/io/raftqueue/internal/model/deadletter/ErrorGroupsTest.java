package io.raftqueue.internal.model.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.internal.base.text.ErrorPattern;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ErrorGroupsTest {
    private final ErrorGroups groups = new ErrorGroups();

    /** Returns a word without digits, which a pattern would mask. */
    private static String word(int number) {
        return (number < 10 ? "" : word(number / 10)) + (char) ('p' + number % 10);
    }

    private List<ErrorGroup> compacted() {
        groups.compact();
        return groups.mostFrequentFirst();
    }

    @Test
    void aLargeFamilyBecomesOneGroup() {
        for (int i = 1; i <= ErrorGroups.MAX_GROUPS_OF_FAMILY; i++) {
            groups.add("KeyError: '" + word(i) + "'", i, Instant.ofEpochSecond(i));
        }
        assertThat(compacted()).hasSize(ErrorGroups.MAX_GROUPS_OF_FAMILY);
        groups.add("KeyError: 'one more'", 21, Instant.EPOCH);
        assertThat(compacted()).hasSize(1);
        groups.add("KeyError: 'another'", 22, null);

        assertThat(compacted())
                .containsExactly(new ErrorGroup(
                        new ErrorGroup.Kind(
                                ErrorPattern.of("KeyError: 'x'").family().id(), "KeyError: '***'"),
                        null,
                        22,
                        new ErrorGroup.Example("KeyError: 'q'", 1, null),
                        Instant.EPOCH,
                        Instant.ofEpochSecond(20)));
    }

    @Test
    void uniqueErrorsDoNotHideAFrequentOneThatStartsLater() {
        for (int i = 0; i < 3 * ErrorGroups.MAX_GROUPS; i++) {
            groups.add("no " + word(i), i, null);
        }
        assertThat(groups.size()).isLessThanOrEqualTo(2 * ErrorGroups.MAX_GROUPS);
        groups.add("timeout", 1, null);
        groups.add("timeout", 2, null);

        assertThat(compacted())
                .hasSize(ErrorGroups.MAX_GROUPS)
                .map(group -> group.count() + " " + group.kind().text())
                .startsWith("2 timeout");
        assertThat(groups.omitted()).isEqualTo(2_001);
    }

    @Test
    void aGroupIsWrittenAsItWasRead() throws IOException {
        String fields =
                ("{'id':'a','pattern':'b','count':2,'familyId':'c','familyPattern':'d','example':'e','exampleId':'7',"
                                + "'firstDiedAt':'2026-01-01T00:00:00Z','lastDiedAt':'2026-01-02T00:00:00.100Z'")
                        .replace('\'', '"');
        var mapper = new ObjectMapper();
        ErrorGroup group = ErrorGroup.read(mapper.readTree(fields + "}"), "parked");

        assertThat(mapper.writeValueAsString(group.fields())).isEqualTo(fields + ",\"exampleQueue\":\"parked\"}");
    }

    @Test
    void theWebUiHasTheSameLimits() throws IOException {
        try (InputStream script = getClass().getResourceAsStream("/io/raftqueue/http/page/errors.js")) {
            assertThat(new String(script.readAllBytes(), StandardCharsets.UTF_8).replaceAll("_(?=\\d)", ""))
                    .contains(
                            "MAX_GROUPS = " + ErrorGroups.MAX_GROUPS + ";",
                            "MAX_GROUPS_OF_FAMILY = " + ErrorGroups.MAX_GROUPS_OF_FAMILY + ";");
        }
    }
}
