package io.raftqueue.internal.base.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class TextInputTest {
    private static final int MAX = 1 << 20;

    private static TextInput input(byte[] bytes, int bytesPerRead) throws IOException {
        InputStream in = new ByteArrayInputStream(bytes) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, bytesPerRead));
            }
        };
        return TextInput.open(in, UTF_8);
    }

    private static List<String> lines(TextInput in) throws IOException {
        var lines = new ArrayList<String>();
        for (byte[] line = in.readLine(MAX); line != null; line = in.readLine(MAX)) {
            lines.add(new String(line, UTF_8));
            assertThat(in.line()).isEqualTo(lines.size());
        }
        return lines;
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void resultDependsNeitherOnEncodingNorOnLineEndsNorOnReadSize(String encoding) throws IOException {
        for (int bytesPerRead : List.of(1, 3, 999, MAX)) {
            String longLine = "c".repeat(bytesPerRead < 10 ? 100 : 70_000);
            List<String> expected = List.of("Jörg \uD83D\uDE00", "", " b ", longLine);
            for (String end : List.of("\n", "\r\n", "\r")) {
                for (String last : List.of("", end)) {
                    byte[] bytes = ("\uFEFF" + String.join(end, expected) + last).getBytes(Charset.forName(encoding));
                    assertThat(lines(input(bytes, bytesPerRead))).isEqualTo(expected);
                }
            }
        }
    }

    @Test
    void crIsDataInLfInput() throws IOException {
        assertThat(lines(input("a\nb\rc\r\n\uFEFFd\r".getBytes(UTF_8), 1))).containsExactly("a", "b\rc", "d");
    }

    @Test
    void crInTheFirstLineIsDataOrIsReported() throws IOException {
        byte[] hl7 = "MSH\rPID\nMSH\rPID\n".getBytes(UTF_8);
        assertThat(lines(input(hl7, MAX))).containsExactly("MSH\rPID", "MSH\rPID");

        TextInput slow = input(hl7, 1);
        assertThat(lines(slow)).hasSize(4);
        assertThat(slow.hasMixedLineEnds()).isTrue();
    }

    @Test
    void bytesPassUnchanged() throws IOException {
        byte[] bytes = "\u00ef\u00bbJ\u00f6rg\0".getBytes(ISO_8859_1);
        assertThat(input(bytes, 1).readLine(MAX)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\n", "a\r\n", "a\r"})
    void lineOfOpenPipeIsReturnedAtOnce(String line) throws IOException {
        try (var out = new PipedOutputStream();
                var pipe = new PipedInputStream(out)) {
            out.write(line.getBytes(UTF_8));
            TextInput in = TextInput.open(pipe, UTF_8);

            assertThat(in.readLine(MAX)).asString(UTF_8).isEqualTo("a");
            assertThat(in.hasMore()).isFalse();
        }
    }

    @Test
    void invalidEncodingIsReportedAtItsLine() throws IOException {
        byte[] bytes = "\uFEFFa\nbc".getBytes(UTF_16LE);
        bytes[7] = (byte) 0xDC;
        TextInput in = input(bytes, MAX);

        assertThat(in.readLine(MAX)).asString(UTF_8).isEqualTo("a");
        assertThatIOException().isThrownBy(() -> in.readLine(MAX)).withMessage("line 2 is not valid UTF-16LE");
    }

    @Test
    void sizesAreLimited(@TempDir Path directory) throws IOException {
        assertThat(input(new byte[MAX], MAX).readLine(MAX)).hasSize(MAX);
        assertThatIOException()
                .isThrownBy(() -> input(new byte[MAX + 1], MAX).readLine(MAX))
                .withMessage("line 1 is longer than 1 MiB");
        Path file = Files.write(directory.resolve("large"), new byte[MAX + 1]);
        assertThatIOException().isThrownBy(() -> TextFile.read(file)).withMessage("it has over 1 MiB");
    }
}
