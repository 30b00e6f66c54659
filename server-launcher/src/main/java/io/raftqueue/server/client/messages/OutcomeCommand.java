package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows what has become of a message. */
@Command(
        name = "outcome",
        sortOptions = false,
        customSynopsis = "queue outcome QUEUE ID|--key=KEY [--wait[=TIME]] [--result] [OPTIONS]",
        description =
                "Show what has become of a message, with its progress, result or error. Only progress works without the setting keepOutcomes.",
        footer = {
            "",
            "Exit codes: 0 if the message is done; 1 on failure; 2 on a usage error;",
            OutcomeLookups.EXIT_CODES
        })
public final class OutcomeCommand extends SingleQueueCommand {
    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "ID",
            description = "Message id, as printed by \"queue send\".")
    private @Nullable Long id;

    @Option(names = "--key", paramLabel = "KEY", description = "The idempotency key of the send, instead of the id.")
    private @Nullable String key;

    @Mixin
    private final WaitOption wait = new WaitOption();

    @Option(names = "--result", description = "Print only the result, byte for byte.")
    private boolean resultOnly;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException {
        if ((id == null) == (key == null) || "".equals(key)) {
            throw CommandFailure.usage("specify the message by either its id or --key");
        } else if (id != null && id < 1) {
            throw CommandFailure.usage(id + " is not a valid message id: \"queue send\" prints the id");
        }
        Duration maxWait = wait.duration();
        ClusterClient.checkQueue(queue);
        Output out = server.output();
        var outcomes = new OutcomeLookups(server.connect(), queue, out.isJson() && !resultOnly);
        OutcomeLookups.Outcome outcome =
                id != null ? outcomes.byId(id, maxWait) : outcomes.byKey(Objects.requireNonNull(key), maxWait);
        if (!out.isJson() && !resultOnly) {
            out.printResult(outcome.summary());
            if (outcome.exitCode() != 0) {
                return outcome.exitCode();
            }
        }
        return outcomes.print(outcome, out, resultOnly ? out::exactly : out::untrusted);
    }
}
