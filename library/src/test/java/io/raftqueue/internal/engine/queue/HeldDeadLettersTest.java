package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.deadLetterQueue;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Dead letters that cannot move to the dead-letter queue yet, and the rest of their groups. */
@Tag("deterministic")
class HeldDeadLettersTest {
    private QueueState state = new QueueState();
    private int level = CommandCodec.LEVEL;

    @Test
    @Tag("heavy")
    void aResumedSearchFindsTheSameAsANewOne() {
        for (int seed = 0; seed < 30; seed++) {
            var random = new Random(seed);
            state = new QueueState();
            setTarget("dead0", 100);
            for (int step = 0; step < 200; step++) {
                change(random);
                if (random.nextBoolean()) {
                    assertThat(search(state))
                            .as("seed %d, step %d", seed, step)
                            .isEqualTo(search(QueueState.restore(state.snapshot())));
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"redrive, 8, 2", "rewrite, 8, 2", "new failure, 8, 2", "deletion, 8, 0", "rewrite, 7, 1"})
    void aGroupWaitsForADeadLetterThatChangedAfterTheSearch(String change, int level, long staying) {
        this.level = level;
        setTarget("dead0", 0);
        for (String group : List.of("g", "g", "other")) {
            send(body(1, group));
            rejectNext();
        }
        MoveDeadLetters move = prepare(search(state));
        switch (change) {
            case "redrive" -> startRedrive(1);
            case "rewrite" -> {
                Rewritten first = move.moved().get(0);
                var same = new Rewritten(1, first.bodyQueue(), first.body(), body(1, "g"));
                apply(new Rewrite("q", move.queueUid(), List.of(same)));
            }
            case "new failure" -> {
                apply(new DeliveryCommand.Requeue("q", 1, 1));
                rejectNext();
            }
            default -> apply(new DeliveryCommand.Delete("q", 1));
        }

        apply(move);

        assertThat(state.stats("q").deliveries().dead()).isEqualTo(staying);
    }

    private void change(Random random) {
        long id = 1 + random.nextLong(state.stats("q").nextId());
        String target = "dead" + random.nextInt(2);
        switch (random.nextInt(20)) {
            case 0 -> apply(new DeliveryCommand.Requeue("q", id, 1));
            case 1 -> apply(new DeliveryCommand.RequeueEdited("q", id, body(1, "")));
            case 2, 3 -> apply(new DeliveryCommand.Delete("q", id));
            case 4 -> apply(random.nextInt(4) == 0 ? new DeliveryCommand.PurgeDead("q") : new Command.Purge("q"));
            case 5 -> startRedrive(id);
            case 6 -> apply(new CancelRedrive("q", 1 + random.nextInt(5)));
            case 7 -> setTarget(target, 100L * random.nextInt(3));
            case 8 -> apply(random.nextInt(4) == 0 ? new Command.DeleteQueue(target) : new Command.Purge(target));
            case 9, 10 -> {
                DeadLetterMoves.Candidates found = search(state);
                if (found != null) {
                    apply(prepare(found));
                }
            }
            case 11, 12, 13, 14 ->
                send(body(List.of(1, 1, 150, 250).get(random.nextInt(4)), "g".repeat(random.nextInt(4))));
            default -> rejectNext();
        }
    }

    private static DeadLetterMoves.Candidates search(QueueState state) {
        return state.findMovableDeadLetters("", 3);
    }

    private static MoveDeadLetters prepare(DeadLetterMoves.Candidates found) {
        return found.command(found.messages().stream()
                .map(message -> found.prepare(message, body(1, ""), null))
                .toList());
    }

    private void setTarget(String target, long maxBytes) {
        apply(new Command.Configure(target, Map.of(Setting.MAX_BYTES, maxBytes)));
        apply(deadLetterQueue("q", target));
    }

    private void startRedrive(long id) {
        apply(new StartRedrive("q", true, null, true, List.of("q"), List.of(id), null, 1, 0));
    }

    private static MessageBody body(int size, String group) {
        Map<String, String> headers = group.isEmpty() ? Map.of() : Map.of(ReservedHeaders.GROUP, group);
        return new MessageBody(new byte[size], "text/plain", headers, 0, null);
    }

    private void send(MessageBody body) {
        apply(new SendingCommand.SendEach("q", List.of(new OutgoingMessage(body, -1, -1))));
    }

    private void rejectNext() {
        if (apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7)) instanceof Result.Leased leased && leased.count() > 0) {
            apply(nackOf("q", leased, NackType.REJECT, 0, body(1, "")));
        }
    }

    private Result apply(Command command) {
        return applyNext(state, 0, command, level, Changes.NONE);
    }
}
