package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.engine.queue.TestCommands.several;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With long backlogs of mixed sizes, a replica that restores snapshots agrees with one that only applies the log. */
@Tag("slow")
class RestoredSizesTest {
    private static final int STEPS = 400;
    private static final int FETCH_BYTES = 1 << 20;
    private static final List<MessageBody> BODIES = List.of(
            body("", 0),
            body("", 100),
            body("", BacklogBucket.LARGE_BYTES - 1),
            body("", BacklogBucket.LARGE_BYTES),
            body("", 300_000),
            body("", 10).withHeaders(Map.of("h", "x".repeat(60))),
            body("", 10).withHeaders(Map.of("h", "x".repeat(BacklogBucket.LARGE_BYTES))));

    private final StateWithLog replaying = new StateWithLog();
    private final StateWithLog restoring = new StateWithLog();

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 0", "3, 40", "4, 120", "5, 200"})
    void bothReachTheSameState(int seed, int stepsAtLevel8) {
        var random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
            replaying.level = step < stepsAtLevel8 ? CommandCodec.LEVEL_8 : CommandCodec.LEVEL_9;
            restoring.level = replaying.level;
            String queue = random.nextInt(4) == 0 ? "other" : "q";
            int max = 1 + random.nextInt(300);
            switch (replaying.state.stats(queue) == null ? 0 : random.nextInt(12)) {
                case 0, 1, 2, 3 ->
                    apply(new Command.SendAll(
                            queue, several(3 * max, () -> BODIES.get(random.nextInt(BODIES.size())))));
                case 4, 5, 6, 7 -> leaseAndSettle(queue, max, random, stepsAtLevel8 == 0);
                case 8 -> apply(new Command.Take(queue, max, FETCH_BYTES, true));
                case 9 -> apply(new DeliveryCommand.Requeue(queue, 0, max));
                case 10 ->
                    apply(new DeliveryCommand.Delete(
                            queue, replaying.state.stats(queue).headId() + 10L * max, false));
                default -> apply(new Command.Configure("other", Map.of(Setting.MAX_BYTES, (max % 2L) << 40)));
            }
            if (step % 10 == 9) {
                assertThat(Arrays.mismatch(restoring.state.snapshot(), replaying.state.snapshot()))
                        .as("first difference after step %d", step)
                        .isEqualTo(-1);
                restoring.restart();
            }
        }
    }

    private Result apply(Command command) {
        Result result = replaying.apply(command);
        assertThat(restoring.apply(command)).isEqualTo(result);
        return result;
    }

    private void leaseAndSettle(String queue, int max, Random random, boolean knowsAllSizes) {
        Result result = apply(new DeliveryCommand.Lease(queue, max, FETCH_BYTES, 0, 7, null, true, 0));
        long bytes = 0;
        for (Result part : result.parts()) {
            var run = (Result.Leased) part;
            for (int i = 0; i < run.count(); i++) {
                bytes += replaying.read(run.bodyQueue(), run.firstBody() + i).size();
            }
        }
        assertThat(bytes).isLessThanOrEqualTo(knowsAllSizes ? FETCH_BYTES : Long.MAX_VALUE);
        long uid = replaying.uid(queue);
        for (Delivery delivery : deliveries(result)) {
            NackType type = random.nextBoolean() ? NackType.REJECT : NackType.RELEASE;
            apply(
                    random.nextBoolean()
                            ? new DeliveryCommand.Ack(queue, uid, List.of(delivery))
                            : new DeliveryCommand.Nack(queue, uid, List.of(delivery), type, -1, null));
        }
    }
}
