package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.Main;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** As in {@code set -o pipefail; queue import 2>&1 | head -1}. */
class UnreadImportTest extends BehindProxy {
    @Test
    void anImportThatLeftOutALineEndsWithOneThoughNobodyReads() throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var line = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp"));
        line.addAll(List.of(System.getProperty("java.class.path"), Main.class.getName()));
        line.addAll(List.of("import", "--to=" + name, "--server=" + address()));
        Process command = new ProcessBuilder(line).start();
        command.getInputStream().close();
        try (var stdin = command.getOutputStream()) {
            stdin.write("no JSON\n1\n".getBytes(StandardCharsets.UTF_8));
        }

        assertThat(command.waitFor()).isEqualTo(1);
    }
}
