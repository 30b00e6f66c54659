package io.raftqueue.server.client.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
@DisabledOnOs(OS.WINDOWS)
class ChildProcessesTest {
    private static Process sleeping(ChildProcesses children) throws IOException {
        return children.start(new ProcessBuilder(children.inOwnSession(List.of("sleep", "100"))));
    }

    /** A worker that runs for months sees every PID reused. */
    @Test
    void pidOfExitedCommandIsNotSignalled() throws IOException {
        try (var children = new ChildProcesses()) {
            Process other = sleeping(children);
            Process command = sleeping(children);
            children.onExit(other);

            await().atMost(Duration.ofSeconds(30))
                    .until(
                            () -> { // the process group cannot be signalled until the session exists
                                children.signal(other, false);
                                children.signal(command, false);
                                return !command.isAlive();
                            });

            assertThat(other.isAlive()).isTrue();
            other.destroy();
        }
    }
}
