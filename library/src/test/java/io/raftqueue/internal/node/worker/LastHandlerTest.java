package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class LastHandlerTest {
    private final ScriptedWorker worker = new ScriptedWorker(WorkerOptions.of(2).prefetch(0), 1);
    private long lastId;

    @ParameterizedTest
    @CsvSource({"quick, 3, true", "quick, 2, false", "slow, 3, false"})
    void aTenantThatOthersOvertakeGetsTheLastHandlerOnlyAtTheSecondOffer(String overtaker, int jobs, boolean refused) {
        receive("slow");
        worker.startTask();
        for (int i = 0; i < jobs; i++) {
            worker.pass(Duration.ofMillis(1));
            receive(overtaker);
            worker.succeed(worker.startTask());
            worker.confirm();
        }
        worker.actions();

        receive("slow");
        assertThat(worker.actions().contains("release " + lastId)).isEqualTo(refused);
        if (refused) {
            worker.confirm();
            receive("slow");
        }
        assertThat(ScriptedWorker.handled(worker.startTask())).containsExactly(lastId);
    }

    private void receive(String tenant) {
        lastId++;
        List<Message> messages = worker.messages(lastId, lastId);
        messages.get(0).tenant = tenant;
        worker.receive(messages);
    }
}
