package io.raftqueue.internal.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeaderFilterUnionTest {
    private static HeaderFilter filter(String text) {
        return text.equals("all") ? HeaderFilter.ALL : FilterText.parseAll(FilterText.conditions(text));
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

        assertThat(FilterText.parseAll(most).union(filter("type=a"))).isNull();
        assertThat(FilterText.parseAll(most).cover(filter("type=a"))).isEqualTo(HeaderFilter.ALL);
    }
}
