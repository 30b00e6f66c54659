package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.text.ErrorPattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ErrorCountsTest {
    private final ErrorCounts counts = new ErrorCounts();

    /** Returns a word without digits, which a pattern would mask. */
    private static String word(int number) {
        return (number < 10 ? "" : word(number / 10)) + (char) ('p' + number % 10);
    }

    @Test
    void aLargeFamilyBecomesOneGroup() {
        for (int i = 0; i < ErrorPattern.MAX_GROUPS_OF_FAMILY; i++) {
            counts.add("KeyError: '" + word(i) + "'");
        }
        assertThat(counts.table()).hasSize(1 + ErrorPattern.MAX_GROUPS_OF_FAMILY);

        counts.add("KeyError: 'one more'");
        counts.add("KeyError: 'another'");

        assertThat(counts.table())
                .containsExactly(
                        "ERROR         COUNT  TEXT",
                        ErrorPattern.of("KeyError: 'x'").family().id() + "     22  KeyError: '***'");
    }

    @Test
    void uniqueErrorsDoNotHideAFrequentOneThatStartsLater() {
        for (int i = 0; i < 3 * ErrorCounts.MAX_GROUPS; i++) {
            counts.add("no " + word(i));
        }
        counts.add("timeout");
        counts.add("timeout");

        assertThat(counts.table())
                .hasSize(ErrorCounts.MAX_GROUPS + 2)
                .element(1)
                .asString()
                .endsWith(" 2  timeout");
        assertThat(counts.table()).last().asString().endsWith(" 2001  rarer errors");
    }
}
