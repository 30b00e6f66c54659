package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A line of invalid JSON is reported, and the other lines are stored. */
class ImportMalformedLinesTest extends ProxiedNodeFixture {
    /**
     * Two values, as when a file without a final newline is concatenated with another; NUL bytes, as after a crash;
     * UTF-16.
     */
    @ParameterizedTest
    @ValueSource(strings = {"{\"a\":2}{\"a\":3}", "12 13", "\0\0\0\0\0\0\0{\"a\":2}", "{\0\"\0a\0\"\0:\0002\0}\0"})
    void malformedLineDoesNotAbortImport(String malformed) {
        CommandRun imported = runWithStdin(List.of("1", malformed, "3"), "import", "--to=" + name);

        assertThat(imported.err()).startsWith("line 2 was not imported").hasLineCount(1);
        assertThat(stored()).containsExactly("1", "3");
    }
}
