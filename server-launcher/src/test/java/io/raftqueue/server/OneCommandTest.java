package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class OneCommandTest {
    @Test
    void nodeLoadsNoSubcommandsAndReadsFlagsFromFile(@TempDir Path directory) throws IOException {
        String[] typed = {"@" + Files.writeString(directory.resolve("node01.flags"), "-leader\n-id=node01\n")};
        String[] arguments = FlagFiles.expand(typed, warning -> {});

        CommandLine queue = SingleCommandLine.of(arguments, Map.of());

        assertThat(queue.getSubcommands()).isEmpty();
        assertThat(queue.parseArgs(arguments).matchedOption("-id").stringValues())
                .containsExactly("node01");
    }
}
