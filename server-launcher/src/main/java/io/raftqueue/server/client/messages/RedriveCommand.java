package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Starts, lists and cancels redrives. */
@Command(
        name = "redrive",
        sortOptions = false,
        customSynopsis = "queue redrive QUEUE [--error=ERROR | --ids=IDS | --list | --cancel=ID] [OPTIONS]",
        description =
                "Redrive dead letters, also those in the deadLetterQueue; by default all. The cluster does the work, "
                        + "and continues if this command or a node stops.",
        footer = {"", "Exit codes: 0 on success; 3 if nothing was found; 1 on failure; 2 on a usage error."})
public final class RedriveCommand extends SingleQueueCommand {
    @Option(names = "--error", paramLabel = "ERROR", description = "Only those with this id from \"queue errors\".")
    private @Nullable String error;

    @Option(names = "--ids", paramLabel = "IDS", description = "Only those with these ids, such as 12,17; up to 1,000.")
    private @Nullable String ids;

    @Option(
            names = "--moved",
            description = "Only those in the deadLetterQueue, by their ids there. --moved=false leaves them out.")
    private @Nullable Boolean moved;

    @Option(names = "--to", paramLabel = "QUEUE", description = "Move them to this queue instead of their own.")
    private @Nullable String to;

    @Option(names = "--rate", paramLabel = "N", description = "Maximum messages per second. Default: no limit.")
    private @Nullable String rate;

    @Option(names = "--detach", description = "Return once the redrive has started.")
    private boolean detach;

    @Option(names = "--list", description = "List the running and recent redrives instead.")
    private boolean list;

    @Option(names = "--cancel", paramLabel = "ID", description = "Cancel this redrive instead.")
    private @Nullable Long cancel;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException {
        boolean starts = error != null || ids != null || moved != null || to != null || rate != null || detach;
        if (Collections.frequency(List.of(starts, list, cancel != null), true) > 1) {
            throw CommandFailure.usage("--list and --cancel take no other option of this command");
        } else if (error != null && ids != null) {
            throw CommandFailure.usage("specify either --error or --ids");
        }
        Redrives redrives = Redrives.connect(server, queue);
        if (cancel != null) {
            print(redrives.cancel(cancel));
            return 0;
        }
        return list ? list(redrives) : start(redrives);
    }

    private int start(Redrives redrives) throws InterruptedException {
        JsonNode status = redrives.start(query());
        if (Redrives.isActive(status)) {
            server.output()
                    .note("the cluster runs this redrive by itself: "
                            + redrives.cancelHint(status.path("id").asText()));
        }
        if (!detach) {
            status = redrives.follow(status);
        }
        print(status);
        if (Redrives.isActive(status) || status.path("redriven").asLong() > 0) {
            return 0;
        }
        redrives.suggestSources();
        return CommandFailure.NOT_FOUND;
    }

    private String query() {
        String selection = error != null
                ? "error=" + ClusterClient.encoded(error)
                : ids != null ? "ids=" + ClusterClient.encoded(ids) : "all=true";
        return selection
                + (moved == null ? "" : "&moved=" + moved)
                + (to == null ? "" : "&to=" + ClusterClient.encoded(to))
                // 100/s is how the setting rateLimit is written.
                + (rate == null ? "" : "&rate=" + ClusterClient.encoded(rate.replaceFirst("/s$", "")));
    }

    private void print(JsonNode status) {
        server.output().printResult(status.toString(), Redrives.summary(status));
    }

    private int list(Redrives redrives) throws InterruptedException {
        JsonNode all = redrives.list();
        if (all.isEmpty()) {
            throw CommandFailure.notFound("queue " + queue + " has had no redrive");
        }
        Output out = server.output();
        var rows = new ArrayList<List<String>>();
        for (JsonNode status : all) {
            out.json(status);
            rows.add(List.of(
                    status.path("id").asText(),
                    status.path("state").asText(),
                    ReceivedMessage.since(status.path("startedAt").asText()),
                    Output.orDash(status.path("error").asText()),
                    Output.orDash(status.path("to").asText()),
                    status.path("rate").asInt() == 0 ? "-" : status.path("rate").asText() + "/s",
                    status.path("examined").asText() + "/"
                            + status.path("total").asText(),
                    status.path("redriven").asText(),
                    status.path("skipped").asText(),
                    status.path("reason").asText()));
        }
        out.table(
                List.of("ID", "STATE", "STARTED", "ERROR", "TO", "RATE", "EXAMINED", "REDRIVEN", "SKIPPED", ""), rows);
        return 0;
    }
}
