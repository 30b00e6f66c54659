package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Message;
import io.raftqueue.codec.PayloadCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as editors, shells and other commands save them, through {@code send} and {@code import} and as contexts. */
@Tag("slow")
class SavedFilesTest extends ProxiedNodeFixture {
    private static final String FIRST = "{\"n\":\"Jörg [\",\"tags\":[\"express\"]}";
    private static final String SECOND = "{\"n\":1.50}";
    private static final String INDENTED = "{\n  \"n\": \"Jörg [\",\n  \"tags\": [\n    \"express\"\n  ]\n}";

    @TempDir
    Path directory;

    private CommandRun run(byte[] stdin, String... arguments) {
        return runWithStdin(new ByteArrayInputStream(stdin), arguments);
    }

    private CommandRun imported(String text) {
        return run(text.getBytes(UTF_8), "import", "--to=" + name);
    }

    private String target(String command) {
        return command.equals("send") ? name : "--to=" + name;
    }

    @ParameterizedTest
    @CsvSource({"send, UTF-16LE", "send, UTF-16BE", "send, UTF-8", "import, UTF-16LE", "import, UTF-8"})
    void byteOrderMarkSelectsTheEncoding(String command, String encoding) throws IOException {
        CommandRun result =
                run(("\uFEFF" + FIRST + "\r\r" + SECOND).getBytes(Charset.forName(encoding)), command, target(command));

        assertThat(stored()).containsExactly(FIRST, SECOND);
        assertThat(result.err()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"send", "import"})
    void otherEncodingNeedsTheOption(String command) {
        byte[] latin1 = FIRST.getBytes(ISO_8859_1);

        assertThat(run(latin1, command, target(command)).err()).contains("line 1", "not UTF-8", "--encoding");
        assertThat(node.queue(name, PayloadCodec.bytes()).browse(9))
                .extracting(message -> new String(message.payload(), ISO_8859_1))
                .isEqualTo(command.equals("send") ? List.of(FIRST) : List.of());
        queue.purge();
        assertThat(run(latin1, command, target(command), "--encoding=windows-1252")
                        .err())
                .isEmpty();
        assertThat(stored()).containsExactly(FIRST);
    }

    @Test
    void wholeIsNeverDecoded() throws IOException {
        byte[] utf16 = "\uFEFFa\r\n".getBytes(StandardCharsets.UTF_16LE);

        run(utf16, "send", name, "--whole", "--encoding=UTF-16").exitedWith(2);
        assertThat(run(utf16, "send", name, "--whole").err()).contains("UTF-16LE");
        assertThat(node.queue(name, PayloadCodec.bytes()).browse(9))
                .extracting(Message::payload)
                .containsExactly(utf16);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a/ \t /b | 2 | line 2 has only white space",
                "{\"a\":1}/{\"a\":2},/{\"a\":3}, | 3 | line 2 is not a complete JSON value",
                "{/ \"a\": 1/} | 3 | line 1 is not a complete JSON value",
                "1/two/three | 3 | line 2 is sent as text, but the first line as JSON",
                "[1,2] | 1 | --split",
                "a,b/1,\"x/y\" | 3 | line 2 ends inside a quoted field",
            })
    void sendWarnsOnce(String lines, int messages, String warning) {
        CommandRun sent = run(lines.replace('/', '\n').getBytes(UTF_8), "send", name);

        assertThat(sent.err()).contains(warning).hasLineCount(1);
        assertThat(sent.code()).isZero();
        assertThat(stored()).hasSize(messages);
    }

    @Test
    void sendWarnsIfTheMessageNamesAFile() throws IOException {
        String file = Files.writeString(directory.resolve("orders.jsonl"), "1").toString();

        assertThat(run("send", name, file).err()).contains("< " + file);
        assertThat(stored()).containsExactly(file);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                INDENTED + "\n" + SECOND,
                "[\n" + INDENTED + ",\n" + SECOND + "\n]\n",
                "[" + FIRST + ",\n" + SECOND + "]",
            })
    void importReadsIndentedValuesAndArrays(String text) {
        assertThat(imported(text).err()).isEmpty();
        assertThat(stored()).containsExactly(FIRST, SECOND);
    }

    @Test
    void arrayOnOneLineIsSplitOnRequest() {
        String array = "[" + FIRST + ", " + SECOND + "]";

        assertThat(imported(array).err()).contains("--split");
        assertThat(run(array.getBytes(UTF_8), "import", "--to=" + name, "--split")
                        .err())
                .isEmpty();
        assertThat(stored()).containsExactly(array, FIRST, SECOND);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[\n  1,\n  2\n",
                "[\n1,\n2\n,]",
                "{\n  \"a\": 1\n  ],\n  \"b\": [\n    2\n  ]\n}",
                "    \"gift\",\n    \"express\"\n  ]\n}",
                "[\n  1\n]\n[\n  2\n]",
                "{\"all\":[\n{\"a\":1},\n{\"a\":2}\n]}",
            })
    void importStoresNoFragment(String text) {
        imported(text).exitedWith(1);
        assertThat(stored()).isEmpty();
    }

    @Test
    void truncatedLineAffectsNoOther() {
        assertThat(imported("{\"a\":[\n" + SECOND + "\n{\"a\":1,\n" + FIRST).out())
                .contains("\"refused\":2");
        assertThat(stored()).containsExactly(SECOND, FIRST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"receive", "peek", "dead"})
    void importUnwrapsListings(String command) throws InterruptedException {
        run("send", name, "plain text", "--key=k", "--group=g", "--header=h=1");
        if (command.equals("dead")) {
            queue.lease().reject("bad");
        }
        String listing = run(command, name).out();
        queue.purge();

        assertThat(imported(listing).err()).isEmpty();
        assertThat(queue.browse(9)).singleElement().satisfies(message -> {
            assertThat(message.payload()).isEqualTo("plain text");
            assertThat(message.group()).isEqualTo("g");
            assertThat(message.headers()).containsEntry("h", "1");
        });
        run(listing.getBytes(UTF_8), "import", "--to=" + name, "--raw");
        assertThat(stored()).containsExactly("plain text", listing.strip());
    }

    @ParameterizedTest
    @ValueSource(strings = {"send", "import"})
    void endlessLineIsRefused(String command) {
        var endless = new InputStream() {
            @Override
            public int read() {
                return '1';
            }

            @Override
            public int read(byte[] into, int offset, int length) {
                Arrays.fill(into, offset, offset + length, (byte) '1');
                return length;
            }
        };
        var stdin = new SequenceInputStream(new ByteArrayInputStream("7\n".getBytes(UTF_8)), endless);

        assertThat(runWithStdin(stdin, command, target(command)).exitedWith(1).err())
                .contains("line 2 is longer than");
        assertThat(stored()).containsExactly("7");
    }

    private CommandRun sendWithContext(String json, String encoding) throws IOException {
        Path contexts = Files.createDirectories(directory.resolve("raftqueue/context"));
        Files.write(contexts.resolve("shop.json"), ("\uFEFF" + json).getBytes(Charset.forName(encoding)));
        Files.write(contexts.resolveSibling("context.txt"), "\uFEFFshop\r\n".getBytes(Charset.forName(encoding)));
        return CommandRun.queue(Map.of("XDG_CONFIG_HOME", directory.toString()), "send", name, "hello");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void contextWithByteOrderMark(String encoding) throws IOException {
        assertThat(sendWithContext("{\"server\":\"" + address() + "\"}", encoding)
                        .err())
                .isEmpty();
        assertThat(stored()).containsExactly("hello");
    }

    @Test
    void contextWithMisspelledFieldIsRefused() throws IOException {
        assertThat(sendWithContext("{\"server\":\"" + address() + "\",\"token_file\":\"t\"}", "UTF-8")
                        .err())
                .contains("must be spelled \"tokenFile\"");
    }
}
