package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class LastHandlerTest {
    private ScriptedWorker worker = new ScriptedWorker(WorkerOptions.of(2).prefetch(0), 1);
    private long lastId;

    @ParameterizedTest
    @CsvSource({"quick, 3, true", "quick, 2, false", "slow, 3, false"})
    void aTenantThatOthersOvertakeGetsTheLastHandlerOnlyAtTheSecondOffer(String overtaker, int jobs, boolean refused) {
        receive("slow");
        worker.startTask();
        overtake(overtaker, jobs);

        receive("slow");
        assertThat(worker.actions().contains("release " + lastId)).isEqualTo(refused);
        if (refused) {
            worker.confirm();
            receive("slow");
        }
        assertThat(ScriptedWorker.handled(worker.startTask())).containsExactly(lastId);
    }

    @Test
    void theLastHandlerIsKeptFromEachOfSeveralSlowTenants() {
        worker = new ScriptedWorker(WorkerOptions.of(3).prefetch(0), 1);
        for (String tenant : List.of("slow", "slower")) {
            receive(tenant);
            worker.startTask();
        }
        overtake("quick", 3);

        receive("slow");

        assertThat(worker.actions()).contains("release " + lastId);
    }

    private void overtake(String tenant, int jobs) {
        for (int i = 0; i < jobs; i++) {
            worker.pass(Duration.ofMillis(1));
            receive(tenant);
            worker.succeed(worker.startTask());
            worker.confirm();
        }
        worker.actions();
    }

    private void receive(String tenant) {
        lastId++;
        List<Message> messages = worker.messages(lastId, lastId);
        messages.get(0).tenant = tenant;
        worker.receive(messages);
    }
}
