package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A pipelined worker with one handler gets the interleaved runs of several tenants. */
@Tag("deterministic")
class TenantRunsTest {
    /** @param tenants one letter for each message, whose ids start at 1 */
    private static ScriptedWorker receiving(int batchSize, String tenants) {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(20), batchSize);
        List<Message> messages = worker.messages(1, tenants.length());
        for (Message message : messages) {
            message.tenant = tenants.substring((int) message.id - 1, (int) message.id);
            message.runEnd = tenants.lastIndexOf(message.tenant) + 1L;
        }
        worker.receive(messages);
        return worker;
    }

    @Test
    void aFailureReturnsOnlyTheRunOfItsTenant() {
        ScriptedWorker worker = receiving(1, "aabbab");

        worker.fail(worker.startTask());

        assertThat(worker.actions()).containsExactly("cancel", "nack 1", "release 2 5");
    }

    /** The batch 3 4 returns for tenant a, so message 6 of tenant c must not overtake message 4. */
    @Test
    void aReturnedBatchTakesTheRunsOfAllItsTenantsWithIt() {
        ScriptedWorker worker = receiving(2, "abacdcef");

        worker.fail(worker.startTask());

        assertThat(worker.actions()).containsExactly("cancel", "nack 1 2", "release 3 4 5 6");
    }

    @Test
    void aSlowHandlerWaitsForItsAckAlthoughAnotherTenantIsNext() {
        ScriptedWorker worker = receiving(1, "abab");
        Task<Message> task = worker.startTask();
        worker.pass(Duration.ofMillis(100));

        worker.succeed(task);
        assertThat(handled(task)).isEmpty();

        worker.confirm();
        assertThat(handled(worker.startTask())).containsExactly(2L);
    }
}
