package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A worker may belong to another team, so its result must not control the terminal of whoever looks it up. */
@Tag("gate")
class OutcomeOnTerminalIT extends ProcessFixture {

    @Test
    void escapeSequencesReachATerminalOnlyWithTheOptionResult() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            jobs.changeSettings(Map.of("keepOutcomes", "1h"));
            jobs.send("job");
            Delivery<String> job = jobs.lease();
            job.setResult("a\tb\r\n\033[2Kc\n", PayloadCodec.string());
            job.ack();
            String command = "outcome jobs 1 --server=" + http.address();

            assertThat(onTerminal(command)).containsExactly("message 1 is done", "a\tb", "\\u001b[2Kc");
            assertThat(onTerminal(command + " --result")).contains("\033[2Kc");
        }
    }

    private List<String> onTerminal(String command) throws InterruptedException {
        NodeProcess process = processes.start(command, Launch.plain().onTerminal());
        process.awaitExit();
        return process.out();
    }
}
