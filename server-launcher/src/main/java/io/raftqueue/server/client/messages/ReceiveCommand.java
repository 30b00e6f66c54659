package io.raftqueue.server.client.messages;

import io.raftqueue.Settlement;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Prints messages and then acks them, so that a message that could not be printed stays in the queue. */
@Command(
        name = "receive",
        sortOptions = false,
        customSynopsis = "queue receive QUEUE [--max=N] [--wait=TIME] [OPTIONS]",
        description = "Receive and print messages. Each is removed as soon as it is written, so output that the "
                + "reader of a pipe leaves unread is lost. To process messages, use \"queue work\".",
        footer = {"", "Exit codes: 0 if a message was received; 3 if none was; 1 on failure; 2 on a usage error."})
public final class ReceiveCommand extends SingleQueueCommand.WithLimit {
    private static final int BATCH_SIZE = 100;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "How long to wait for a message, up to 10m. Default: 0.")
    private String wait = "0";

    @Option(names = "--body", description = "Print only each message's body, followed by a newline.")
    private boolean bodyOnly;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    ReceiveCommand() {
        super(1);
    }

    @Override
    public @Nullable Integer call() throws InterruptedException {
        Duration maxWait = OptionValue.duration("--wait", wait, Duration.ZERO, TimeLimits.MAX_WAIT);
        checkMax(max, 1);
        ClusterClient.checkQueue(queue);
        try (QueueClient client = QueueClient.open(server.connect(), QueueClient.RETRY_TIMEOUT, "receive");
                BatchReader reader = BatchReader.open(client, queue)) {
            Output out = server.output();
            // The reader of a pipe may exit after any message, and the next one must then stay in the queue.
            int batchSize = Output.isPiped() ? 1 : BATCH_SIZE;
            if (!maxWait.isZero()) {
                noteIfTopic(client, out);
            }
            int received = 0;
            while (received < max) {
                List<Leased> batch =
                        reader.next(Math.min(batchSize, max - received), received == 0 ? maxWait : Duration.ZERO);
                if (batch.isEmpty()) {
                    break;
                }
                print(client, reader, out, batch, received == 0);
                received += batch.size();
            }
            if (received == 0 && maxWait.isZero() && reader.signalExitCode() == 0) {
                noteIfTopic(client, out);
            }
            return reader.signalExitCode() != 0
                    ? reader.signalExitCode()
                    : received == 0 ? CommandFailure.NOT_FOUND : 0;
        }
    }

    private void noteIfTopic(QueueClient client, Output out) throws InterruptedException {
        String hint = client.topicHint(queue);
        if (hint != null) {
            out.note(hint);
        }
    }

    /** Prints the messages and acks the printed ones, even if the disk fills up before the last one. */
    private void print(QueueClient client, BatchReader reader, Output out, List<Leased> batch, boolean first)
            throws InterruptedException {
        List<String> table = bodyOnly || out.isJson() ? List.of() : table(batch, first);
        int printed = 0;
        try {
            for (Leased leased : batch) {
                if (bodyOnly) {
                    out.bytes(leased.message().payload());
                } else {
                    out.line(table.isEmpty() ? leased.json() : table.get(printed));
                }
                printed++;
            }
        } finally {
            reader.release(batch.subList(printed, batch.size()));
            if (printed > 0) {
                ack(client, batch.subList(0, printed));
            }
        }
    }

    private void ack(QueueClient client, List<Leased> printed) throws InterruptedException {
        try {
            client.settle(queue, printed, Settlement.ack());
        } catch (CommandFailure e) {
            throw CommandFailure.runtime("the last printed messages may be redelivered: " + CommandFailure.oneLine(e));
        }
    }

    /** Returns one string per message; the first includes the table header. */
    private static List<String> table(List<Leased> batch, boolean first) {
        var rows = new ArrayList<List<String>>();
        rows.add(List.of("ID", "AGE", "BODY"));
        for (ReceivedMessage message :
                ReceivedMessage.parse(batch.stream().map(Leased::json).collect(Collectors.joining(",", "[", "]")))) {
            rows.add(List.of(message.id(), message.ago("sentAt"), message.displayText(true)));
        }
        List<String> lines = Output.table(rows);
        if (first) {
            lines.set(1, lines.get(0) + "\n" + lines.get(1));
        }
        return lines.subList(1, lines.size());
    }
}
