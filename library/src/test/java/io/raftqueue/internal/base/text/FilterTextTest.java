package io.raftqueue.internal.base.text;

import static io.raftqueue.internal.base.text.FilterText.parseAll;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HeaderFilter.Match;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Header filters: their text form, what they match, and how two of them combine. */
@Tag("deterministic")
class FilterTextTest {
    @Test
    void everyNamedHeaderMustMeetOneOfItsConditions() {
        HeaderFilter filter = parseAll(List.of(" type = paid , refunded ", "region=eu-*", "!region", "! test"));
        assertThat(List.of(Map.of("type", "paid"), Map.of("type", "refunded", "region", "eu-", "other", "x")))
                .allMatch(filter::matches);
        assertThat(List.<Map<String, String>>of(
                        Map.of(),
                        Map.of("type", "Paid"),
                        Map.of("type", "paid "),
                        Map.of("type", "paid", "region", "us"),
                        Map.of("type", "paid", "test", "")))
                .noneMatch(filter::matches);
        assertThat(FilterText.format(filter)).containsExactly("region=eu-*", "!region", "!test", "type=paid,refunded");
    }

    @Test
    void aStarAloneRequiresOnlyThatTheHeaderExists() {
        assertThat(parseAll(List.of("h=*")).matches(Map.of("h", ""))).isTrue();
        assertThat(parseAll(List.of("h=*")).matches(Map.of())).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "type",
                "=a",
                "type=",
                "type=a,",
                "a=b=c",
                "type=*a",
                "type=a**",
                "!",
                "!a=b",
                "a=b\\",
                "a!=b"
            })
    void malformedConditionIsRefusedWithTheForms(String condition) {
        assertThatThrownBy(() -> FilterText.parse(condition))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll('"' + condition + '"', "type=paid,refunded");
    }

    @Test
    void filtersAreBounded() {
        List<String> most = IntStream.range(0, HeaderFilter.MAX_TERMS)
                .mapToObj(i -> "h=" + i)
                .toList();
        assertThatThrownBy(() -> parseAll(most).with(FilterText.parse("!h"))).hasMessageContaining("not 101");
        assertThat(parseAll(most).with(FilterText.parse("h=7"))).isEqualTo(parseAll(most));
        assertThat(parseAll(List.of("h=" + "x".repeat(HeaderFilter.MAX_LENGTH - 1)))
                        .length())
                .isEqualTo(HeaderFilter.MAX_LENGTH);
        assertThatThrownBy(() -> parseAll(List.of("h=" + "x".repeat(HeaderFilter.MAX_LENGTH))))
                .hasMessageContaining("8193");
        assertThatThrownBy(() -> FilterText.parse("h=\ud83d")).hasMessageContaining("unpaired surrogate");
    }

    @Test
    void everyFilterHasATextForm() {
        var random = new Random(1);
        for (int round = 0; round < 2_000; round++) {
            List<Term> terms = new ArrayList<>();
            for (int left = random.nextInt(5); left > 0; left--) {
                Match match = Match.values()[random.nextInt(3)];
                String value = match == Match.ABSENT ? "" : text(random, match == Match.PREFIX ? 0 : 1);
                terms.add(new Term(random.nextBoolean() ? "h" : text(random, 1), match, value));
            }
            var filter = new HeaderFilter(terms);
            assertThat(parseAll(FilterText.format(filter))).isEqualTo(filter);
        }
    }

    private static String text(Random random, int minLength) {
        List<String> parts = List.of("a", " ", "\t", "\n", "\\", "=", ",", "*", "!", "ä", "😀");
        return random.ints(minLength + random.nextLong(4), 0, parts.size())
                .mapToObj(parts::get)
                .collect(Collectors.joining());
    }

    private static HeaderFilter filter(String text) {
        return text.equals("all") ? HeaderFilter.ALL : parseAll(FilterText.conditions(text));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            type=a           | type=b           | type=a,b
            type=a           | all              | all
            type=a           | !type            | type=a;!type
            type=a;!test     | type=b*;!test    | type=a,b*;!test
            type=a;region=eu | type=a,b         | type=a,b
            type=a           | region=eu        |
            type=a;!test     | type=b           |
            type=a;region=eu | type=b;region=us |
            """)
    void aUnionIsExactOrAbsent(String one, String other, String union) {
        HeaderFilter expected = union == null ? null : filter(union);

        assertThat(filter(one).union(filter(other))).isEqualTo(expected);
        assertThat(filter(other).union(filter(one))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            type=a;region=eu | type=a,b         | type=a,b
            type=a           | region=eu        | all
            type=a;!test     | type=b           | type=a,b
            type=a;region=eu | type=b;region=us | type=a,b;region=eu,us
            """)
    void aCoverKeepsTheHeadersThatBothName(String one, String other, String cover) {
        assertThat(filter(one).cover(filter(other))).isEqualTo(filter(cover));
    }

    @Test
    void aUnionWithTooManyTermsIsAbsent() {
        List<String> most = IntStream.range(0, HeaderFilter.MAX_TERMS)
                .mapToObj(value -> "type=" + value)
                .toList();

        assertThat(parseAll(most).union(filter("type=a"))).isNull();
        assertThat(parseAll(most).cover(filter("type=a"))).isEqualTo(HeaderFilter.ALL);
    }
}
