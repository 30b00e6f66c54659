package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class FlagFilesTest {
    private final List<String> warnings = new ArrayList<>();

    @TempDir
    Path directory;

    private String[] expand(String text) throws IOException {
        return expand(text.getBytes(StandardCharsets.UTF_8));
    }

    private String[] expand(byte[] bytes) throws IOException {
        return FlagFiles.expand(new String[] {"@" + Files.write(directory.resolve("flags"), bytes)}, warnings::add);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsEncodingsQuotesAndComments(String encoding) throws IOException {
        String text = "\uFEFF# node 1\r\n-leader#first\r\n-dir=\"my data\" \\\r\n-id=o'brien# who else\r"
                + "-tls 'C:\\node \\'1\\'' \"-ca=a#b\" # rest";

        assertThat(expand(text.getBytes(Charset.forName(encoding))))
                .containsExactly("-leader", "-dir=my data", "-id=o'brien", "-tls", "C:\\node '1'", "-ca=a#b");
        assertThat(warnings).isEmpty();
    }

    @Test
    void hashInValueIsKeptUnlessTheShorterPathExists() throws IOException {
        assertThat(expand("-id=node#1")).containsExactly("-id=node#1");
        assertThat(warnings).singleElement().asString().contains("line 1: # is read as part of node#1");
        assertThatThrownBy(() -> expand("-dir=" + directory + "#1")).hasMessageContaining("is ambiguous");
    }

    @Test
    void onlyCommentsMayBeInAnotherEncoding() throws IOException {
        assertThat(expand("-id=a # Köln".getBytes(StandardCharsets.ISO_8859_1))).containsExactly("-id=a");
        assertThatThrownBy(() -> expand("\n-dir=Köln".getBytes(StandardCharsets.ISO_8859_1)))
                .hasMessageContainingAll("line 2", "save the file as UTF-8");
    }

    @Test
    void includesOtherFilesButNotItself() throws IOException {
        Path shared = Files.writeString(directory.resolve("shared"), "-insecure");

        assertThat(expand("@" + shared + " @" + directory.resolve("flags") + " -id @home @@x"))
                .containsExactly("-insecure", "-id", "@home", "@x");
        assertThatThrownBy(() -> expand("@" + directory.resolve("none"))).hasMessageContaining("does not exist");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    @Tag("gate")
    void flagsFromAPipeReachTheParser() throws IOException, InterruptedException {
        Process queue = ChildJvm.of(Main.class, "@/dev/stdin")
                .directory(directory.toFile())
                .start();
        try (var stdin = queue.getOutputStream()) {
            stdin.write("-V\n".getBytes(StandardCharsets.UTF_8));
        }

        assertThat(queue.getInputStream().readAllBytes()).asString().startsWith("RaftQueue ");
        assertThat(queue.waitFor()).isZero();
    }

    @Test
    void nodeLoadsNoSubcommandsAndReadsFlagsFromFile() throws IOException {
        String[] arguments = expand("-leader\n-id=node01\n");

        CommandLine queue = SingleCommandLine.of(arguments, Map.of());

        assertThat(queue.getSubcommands()).isEmpty();
        assertThat(queue.parseArgs(arguments).matchedOption("-id").stringValues())
                .containsExactly("node01");
    }
}
