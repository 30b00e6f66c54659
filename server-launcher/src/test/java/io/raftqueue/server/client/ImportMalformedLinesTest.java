package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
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

    @Test
    void misspelledFieldIsReportedOnce() {
        String line = "{\"queue\":\"" + name
                + "\",\"state\":\"ready\",\"id\":\"%d\",\"payload\":1,\"Tenant\":\"a\",\"note\":null}";

        CommandRun imported = runWithStdin(List.of(line.formatted(1), line.formatted(2)), "import");

        assertThat(imported.err()).contains("\"Tenant\" is ignored, in line 1").hasLineCount(1);
        assertThat(imported.code()).isZero();
        assertThat(stored()).containsExactly("1", "1");
    }

    @Test
    void wholeNumberInSettingsMayHaveAFractionOfZero() {
        String line = "{\"queue\":\"" + name + "\",\"queueSettings\":{\"maxDeliveries\":%s}}";

        CommandRun imported =
                runWithStdin(List.of(line.formatted("4.0"), line.formatted("5.5")), "import", "--settings");

        assertThat(imported.err()).startsWith("line 2 was not imported").hasLineCount(1);
        assertThat(queue.settings()).containsEntry("maxDeliveries", "4");
    }
}
