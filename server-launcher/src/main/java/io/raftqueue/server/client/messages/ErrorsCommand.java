package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.internal.model.deadletter.ErrorGroup;
import io.raftqueue.internal.model.deadletter.ErrorGroups;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Counts dead letters by error, and requeues or deletes those with one error. */
@Command(
        name = "errors",
        sortOptions = false,
        customSynopsis = "queue errors QUEUE [--state=STATE | --requeue=ERROR | --delete=ERROR] [OPTIONS]",
        description =
                "Count dead letters by error, the most frequent first, also those in the deadLetterQueue. Errors that differ only in numbers, ids "
                        + "or stack frames count as one.",
        footer = {
            "",
            "Exit codes: 0 on success; 3 if no message has an error, or this error; 1 on failure; 2 on a usage error."
        })
public final class ErrorsCommand extends SingleQueueCommand {
    @Option(
            names = "--state",
            paramLabel = "STATE",
            description = "Count the last errors of ready, leased or delayed messages instead. Separate several "
                    + "states with commas.")
    private @Nullable String state;

    @Option(names = "--requeue", paramLabel = "ERROR", description = "Requeue the dead letters with this error id.")
    private @Nullable String requeue;

    @Option(names = "--delete", paramLabel = "ERROR", description = "Delete the dead letters with this error id.")
    private @Nullable String delete;

    @Mixin
    private final Confirmation question = new Confirmation();

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException {
        if (requeue == null && delete == null) {
            return list();
        }
        if (state != null) {
            throw CommandFailure.usage("only dead letters can be requeued or deleted by error: omit --state");
        }
        return new DeadLetterChange(server, question, queue).byError(requeue, delete);
    }

    private int list() throws InterruptedException {
        String selected = state == null ? "dead" : state;
        ClusterClient client = server.connect();
        String path = ClusterClient.queue(queue) + "/errors?state=" + ClusterClient.encoded(selected);
        var tally = new ErrorGroups();
        count(new Scan(client, path), tally);
        if (selected.contains("dead") && MovedOption.holder(client, queue, server.output()) != null) {
            count(new Scan(client, path + "&" + MovedOption.PARAMETER), tally);
        }
        List<ObjectNode> groups =
                tally.mostFrequentFirst().stream().map(ErrorsCommand::toJson).toList();
        if (groups.isEmpty()) {
            throw CommandFailure.notFound(
                    state == null
                            ? queue
                                    + " has no dead letters; --state=ready,delayed shows the errors of messages that await a retry"
                            : "no " + state + " message of " + queue + " has an error");
        }
        print(groups);
        long omitted = tally.omitted();
        if (omitted > 0) {
            server.output()
                    .note(omitted + " more messages have other errors than these " + ErrorGroups.MAX_GROUPS + " kinds");
        }
        return 0;
    }

    private static void count(Scan scan, ErrorGroups tally) throws InterruptedException {
        try {
            while (scan.hasNext()) {
                JsonNode page = scan.get("").json();
                String holder = page.path("deadLetterQueue").textValue();
                page.path("errors").forEach(part -> tally.add(ErrorGroup.read(part, holder)));
                tally.compact();
            }
        } finally {
            scan.clearProgress();
        }
    }

    private static ObjectNode toJson(ErrorGroup group) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        group.fields().forEach(json::putPOJO);
        return json;
    }

    private void print(List<ObjectNode> groups) {
        Output out = server.output();
        var rows = new ArrayList<List<String>>();
        for (ObjectNode group : groups) {
            out.json(group);
            rows.add(List.of(
                    group.path("id").asText(),
                    group.path("count").asText(),
                    ReceivedMessage.since(group.path("firstDiedAt").asText("")),
                    ReceivedMessage.since(group.path("lastDiedAt").asText("")),
                    group.path("exampleId").asText()
                            + (group.has("exampleQueue")
                                    ? " in " + group.path("exampleQueue").asText()
                                    : ""),
                    Output.escapeControls(group.path("pattern").asText())));
        }
        out.table(List.of("ERROR", "COUNT", "FIRST DIED", "LAST DIED", "EXAMPLE", "TEXT"), rows);
        if (!out.isJson() && state == null) {
            out.note("fix the cause, then run \"queue errors " + queue + " --requeue=ERROR\", or --delete=ERROR");
        }
    }
}
