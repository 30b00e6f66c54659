package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SettingKey;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that the shutdown of {@code queue work} ends costs its message no delivery, unless it may run only once. */
@Tag("slow")
@DisabledOnOs(OS.WINDOWS)
class WorkShutdownIT extends ProcessFixture {

    /** @param signalsAll whether the command gets the signal too, as from systemd, instead of the worker getting a second one */
    @ParameterizedTest
    @CsvSource({"false, 2", "true, 2", "true, 1"})
    void aStoppedCommandIsNoFailure(boolean signalsAll, int maxDeliveries) throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> exports = node.queue("exports", String.class);
            exports.set(SettingKey.MAX_DELIVERIES.to(maxDeliveries));
            exports.send("January");
            Files.writeString(processes.directory().resolve("export.sh"), "echo pid $$\nexec sleep 1000\n");
            NodeProcess worker = processes.start("work exports --server=" + http.address() + " -- sh export.sh");
            String started =
                    eventually().until(worker::out, lines -> !lines.isEmpty()).get(0);

            ProcessHandle process = ProcessHandle.of(worker.pid()).orElseThrow();
            process.destroy();
            worker.awaitError("waiting for 1 running");
            if (signalsAll) {
                ProcessHandle.of(Long.parseLong(started.substring("pid ".length())))
                        .orElseThrow()
                        .destroy();
            } else {
                Thread.sleep(600); // an earlier signal would count as a repeat of the first
                process.destroy();
            }

            assertThat(worker.awaitExit()).isZero();
            QueueStats stats = node.queueStats("exports");
            assertThat(List.of(stats.depth(), stats.failed(), stats.dead()))
                    .isEqualTo(maxDeliveries == 1 ? List.of(0L, 1L, 1L) : List.of(1L, 0L, 0L));
        }
    }
}
