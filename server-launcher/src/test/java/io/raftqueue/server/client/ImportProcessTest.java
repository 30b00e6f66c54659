package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.Main;
import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests an import that runs in a separate process. */
@Tag("slow")
class ImportProcessTest extends ProxiedNodeFixture {
    private Process startImport() throws IOException {
        return ChildJvm.of(Main.class, "import", "--to=" + name, "--server=" + address())
                .start();
    }

    @Test
    void signalledImportReportsProgress() throws IOException, InterruptedException {
        Process command = startImport();
        injectFaults(containing("1001000"), request -> {
            command.toHandle().destroy();
            return proxyResponse(502, "ended with " + command.waitFor());
        });
        try (var stdin = command.getOutputStream()) {
            stdin.write(String.join("\n", numbers(1_001)).getBytes(StandardCharsets.UTF_8));
        }
        assertThat(new String(command.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("may or may not be stored", "1000 messages are known to be stored");
        assertThat(command.waitFor()).isEqualTo(143);
    }

    /** As in {@code set -o pipefail; queue import 2>&1 | head -1}. */
    @Test
    void rejectedLineExitsWithOneEvenIfStdoutIsClosed() throws IOException, InterruptedException {
        Process command = startImport();
        command.getInputStream().close();
        try (var stdin = command.getOutputStream()) {
            stdin.write("no JSON\n1\n".getBytes(StandardCharsets.UTF_8));
        }

        assertThat(command.waitFor()).isEqualTo(1);
    }
}
