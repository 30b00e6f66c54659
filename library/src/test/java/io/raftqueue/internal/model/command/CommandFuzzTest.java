package io.raftqueue.internal.model.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random commands and results survive encoding. {@link CommandFuzzTargets} has the properties of arbitrary bytes. */
@Tag("slow")
class CommandFuzzTest {
    @Test
    void randomBatchesRoundTrip() {
        for (long seed = 0; seed < 3_000; seed++) {
            CommandBatch batch = batch(new Random(seed));
            byte[] bytes = CommandCodec.encode(batch);
            assertThat(CommandCodec.decode(bytes)).as("seed %d", seed).isEqualTo(batch);
            assertThat(CommandCodec.size(batch)).as("seed %d", seed).isEqualTo(bytes.length);
            List<Result> results = results(new Random(seed));
            assertThat(ResultCodec.decode(ResultCodec.encode(results)))
                    .as("seed %d", seed)
                    .isEqualTo(results);
        }
    }

    private static CommandBatch batch(Random random) {
        List<Command> commands = new ArrayList<>();
        for (int i = random.nextInt(6); i >= 0; i--) {
            commands.add(command(random));
        }
        return new CommandBatch(
                new UUID(random.nextLong(), random.nextLong()),
                random.nextLong() >>> (1 + random.nextInt(60)),
                (random.nextLong() >>> (2 + random.nextInt(60))) + 1,
                commands);
    }

    private static Command command(Random random) {
        String queue = random.nextInt(3) == 0 ? "n".repeat(1 + random.nextInt(128)) : "q" + random.nextInt(2);
        return switch (random.nextInt(11)) {
            case 0 -> new Command.Send(queue, message(random));
            case 1 -> {
                List<MessageBody> messages = new ArrayList<>();
                for (int i = random.nextInt(5); i >= 0; i--) {
                    messages.add(message(random));
                }
                yield new Command.SendAll(queue, messages);
            }
            case 2 ->
                new Command.Take(
                        queue,
                        1 + (random.nextInt(Integer.MAX_VALUE) >>> random.nextInt(31)),
                        random.nextBoolean() ? 0 : number(random));
            case 3 -> new Command.Purge(queue);
            case 4 ->
                new Command.Configure(
                        queue,
                        random.nextInt(4) == 0 ? null : number(random),
                        random.nextInt(4) == 0 ? null : number(random));
            case 5 -> {
                List<Command.Returned> messages = new ArrayList<>();
                long id = 1 + (number(random) >>> 1);
                for (int i = random.nextInt(5); i >= 0; i--) {
                    messages.add(new Command.Returned(id, message(random)));
                    id += 1 + random.nextInt(300);
                }
                yield new Command.PutBack(queue, 1 + (number(random) >>> 1), messages);
            }
            case 6 ->
                Subscriptions.subscribe(
                        queue,
                        Subscriptions.subscriber("a", random.nextBoolean(), "h=v" + text(random) + ",p*", "!x"),
                        Subscriptions.subscriber("b", random.nextBoolean()));
            case 7 -> new Unsubscribe(queue, "a");
            case 8 ->
                new AckWithResults(
                        new DeliveryCommand.Ack(
                                queue,
                                5,
                                List.of(new DeliveryCommand.Delivery(300, 7), new DeliveryCommand.Delivery(8, 9))),
                        List.of(random.nextInt(2)),
                        random.nextBoolean() ? List.of(message(random)) : List.of());
            case 9 -> new LimitOutcomes(queue, 1 + (number(random) >>> 1));
            default -> new Command.DeleteQueue(queue);
        };
    }

    private static long number(Random random) {
        return random.nextLong() >>> (1 + random.nextInt(60));
    }

    private static MessageBody message(Random random) {
        byte[] payload = new byte[random.nextInt(5) == 0 ? random.nextInt(300) : random.nextInt(5)];
        random.nextBytes(payload);
        Map<String, String> headers = new TreeMap<>();
        for (int i = random.nextInt(5) - 2; i > 0; i--) {
            headers.put(text(random), text(random));
        }
        String[] types = {"application/json", "text/plain", "application/octet-stream", text(random)};
        return new MessageBody(
                payload,
                types[random.nextInt(types.length)],
                headers,
                random.nextLong() >> random.nextInt(64),
                random.nextInt(3) == 0 ? text(random) : null);
    }

    private static String text(Random random) {
        String[] fragments = {"a", "Z", "0", " ", "ä", "€", "\uFFFD", "😀", "\u0000", "\n"};
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.append(fragments[random.nextInt(fragments.length)]);
        }
        return text.toString();
    }

    private static List<Result> results(Random random) {
        List<Result> results = new ArrayList<>();
        for (int i = random.nextInt(8); i >= 0; i--) {
            results.add(
                    switch (random.nextInt(8)) {
                        case 0 -> new Result.Sent(random.nextInt(3), random.nextInt(3));
                        case 1 -> new Result.Taken(random.nextInt(2), random.nextInt(3), random.nextInt(3));
                        case 2 -> new Result.Purged(random.nextLong() >>> (1 + random.nextInt(60)));
                        case 3 -> new Result.Configured();
                        case 4 -> new Result.Deleted(random.nextBoolean());
                        case 5 ->
                            new Result.Taken(
                                    random.nextInt(2),
                                    random.nextInt(3),
                                    random.nextInt(3),
                                    random.nextInt(2),
                                    random.nextInt(3));
                        case 6 -> new Result.PutBack(random.nextInt(3));
                        default -> new Result.Refused(Result.Refusal.values()[random.nextInt(3)]);
                    });
        }
        return results;
    }
}
