package io.raftqueue.internal.model.command;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The released levels are closed. A release stops at a command or setting that it does not know.
 * {@code ReleasedRulesTest} and {@code ReleasedHistoriesTest} pin what the commands do.
 */
@Tag("deterministic")
public class ReleasedLevelsTest {
    public static final int RELEASED = CommandCodec.LEVEL_11;
    public static final String ADVICE =
            "levels up to " + RELEASED + " are released: anything new or changed belongs to level " + (RELEASED + 1);

    @Test
    void commandsAreFrozen() {
        Map<Integer, String> tagsByLevel = Stream.of(CommandTag.values())
                .filter(tag -> tag.level <= RELEASED)
                .collect(Collectors.groupingBy(
                        tag -> tag.level,
                        Collectors.mapping(tag -> Integer.toString(tag.number), Collectors.joining(" "))));
        assertThat(tagsByLevel)
                .as(ADVICE)
                .containsOnly(
                        entry(1, "1 2 3 4 5 6"),
                        entry(5, "7 8 9 10 11 12 13 14 15 16 17 18 19 20 21"),
                        entry(6, "22 23 24"),
                        entry(7, "25 26 27 28 29 30 31 32 33 34 35"),
                        entry(8, "36 37 38 39 40 41 42 43 44"),
                        entry(9, "45 46 47 48 49 50"),
                        entry(10, "51 52 53 54"));
    }

    @Test
    void settingsAreFrozen() {
        assertThat(Stream.of(Setting.values())
                        .filter(setting -> setting.level() <= RELEASED)
                        .map(setting -> "%s at level %s: %s to %s, initially %s"
                                .formatted(
                                        setting.number(),
                                        setting.level(),
                                        setting.min(),
                                        setting.max(),
                                        setting.initial())))
                .as(ADVICE)
                .containsExactly(
                        "1 at level 1: 0 to 9223372036854775807, initially 0",
                        "2 at level 1: 0 to 9223372036854775807, initially 0",
                        "3 at level 5: 0 to 1000000, initially 20",
                        "4 at level 5: 1000 to 43200000, initially 30000",
                        "5 at level 5: 0 to 31622400000, initially 1000",
                        "6 at level 5: 0 to 31622400000, initially 300000",
                        "7 at level 5: 0 to 1, initially 0",
                        "8 at level 5: 0 to 31622400000, initially 0",
                        "9 at level 5: 0 to 31622400000, initially 0",
                        "10 at level 5: 0 to 1, initially 0",
                        "11 at level 5: 0 to 604800000, initially 600000",
                        "12 at level 7: 0 to 100000, initially 0",
                        "13 at level 7: 0 to 1000000, initially 0",
                        "14 at level 7: 1 to 86400000, initially 1000",
                        "15 at level 7: 0 to 2147483647, initially 0",
                        "16 at level 7: 0 to 1, initially 0",
                        "17 at level 8: 0 to 1, initially 0",
                        "18 at level 9: 0 to 100000, initially 0",
                        "19 at level 9: 0 to 1000000, initially 0",
                        "20 at level 9: 1 to 86400000, initially 1000",
                        "21 at level 9: 0 to 9223372036854775807, initially 0",
                        "22 at level 9: 0 to 1, initially 0",
                        "23 at level 9: 0 to 31622400000, initially 0");
    }
}
