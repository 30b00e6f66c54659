package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Finds messages in any state without consuming them. */
@Command(
        name = "search",
        sortOptions = false,
        customSynopsis = {
            "queue search QUEUE [TEXT] [--key=KEY] [--group=GROUP] [--header=NAME=VALUE] [OPTIONS]",
            "       queue search QUEUE --id=ID [OPTIONS]"
        },
        description = "Find messages in any state, dead letters included. The node throttles the search; Ctrl-C "
                + "stops it.",
        footer = {"", "Exit codes: 0 if a message matches; 3 if none does; 1 on failure; 2 on a usage error."})
public final class SearchCommand extends SingleQueueCommand.WithLimit {
    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "TEXT",
            description = "Text in the body, key, group, header values or error, ignoring case.")
    private @Nullable String text;

    @Option(names = "--id", paramLabel = "ID", description = "Show this message in full.")
    private @Nullable Long id;

    @Option(names = "--key", paramLabel = "KEY", description = "The exact idempotency key.")
    private @Nullable String key;

    @Option(names = "--group", paramLabel = "GROUP", description = "The exact group.")
    private @Nullable String group;

    @Option(names = "--tenant", paramLabel = "NAME", description = "The exact tenant.")
    private @Nullable String tenant;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The exact name. Unlike \"queue find\", this includes dead letters.")
    private @Nullable String name;

    @Option(names = "--header", paramLabel = "NAME=VALUE", description = "A header with this value, or only NAME.")
    private @Nullable String header;

    @Option(names = "--error", paramLabel = "ERROR", description = "An error id, as shown by \"queue errors\".")
    private @Nullable String error;

    @Option(names = "--state", paramLabel = "STATE", description = "ready, leased, delayed or dead. Default: all.")
    private @Nullable String state;

    @Mixin
    private final MovedOption moved = new MovedOption();

    @Mixin
    private final ServerOptions server = new ServerOptions();

    SearchCommand() {
        super(100);
    }

    @Override
    public @Nullable Integer call() throws InterruptedException {
        checkMax(max, 1);
        String criteria = parameter("text", text)
                + parameter("key", key)
                + parameter("group", group)
                + parameter("tenant", tenant)
                + parameter("name", name)
                + parameter("header", header)
                + parameter("error", error)
                + parameter("state", state);
        if ((id == null) == criteria.isEmpty()) {
            throw CommandFailure.usage(
                    "specify either --id, or what to search for: TEXT, --key, --group, --tenant, --name or --header");
        }
        if (id != null && moved.isSet()) {
            throw CommandFailure.usage(
                    "an id of the dead-letter queue is looked up there: name that queue, and omit --moved");
        }
        return id != null ? show(server, ClusterClient.queue(queue) + "/messages/" + id) : search(criteria);
    }

    private static String parameter(String name, @Nullable String value) {
        return value == null ? "" : "&" + name + "=" + ClusterClient.encoded(value);
    }

    private static int show(ServerOptions server, String path) throws InterruptedException {
        String json = Scan.successful(server.connect().get(path)).body();
        ReceivedMessage message = ReceivedMessage.parse("[" + json + "]").get(0);
        Output out = server.output();
        if (out.isJson()) {
            out.line(message.json());
            return 0;
        }
        var rows = new ArrayList<List<String>>();
        for (var field : message.fields().properties()) {
            if (!field.getKey().equals("payloadBase64")) {
                String name = field.getKey();
                String value = field.getValue().isValueNode()
                        ? field.getValue().asText()
                        : field.getValue().toString();
                for (String line : value.replace("\t", "    ").lines().toList()) {
                    rows.add(List.of(name, Output.escapeControls(line)));
                    name = "";
                }
            }
        }
        rows.add(List.of("body", message.displayText(true)));
        out.lines(Output.table(rows));
        return 0;
    }

    private int search(String criteria) throws InterruptedException {
        ClusterClient client = server.connect();
        Output out = server.output();
        String path = ClusterClient.queue(queue) + "/messages:search?" + criteria.substring(1);
        String movedPath = path + "&" + MovedOption.PARAMETER;
        var scan = new Scan(client, moved.isSet() ? movedPath : path);
        int shown = printMatches(scan, out);
        long scanned = scan.scanned();
        boolean includesDead = state == null || state.contains("dead");
        String holder = !moved.isSet() && includesDead ? MovedOption.holder(client, queue, out) : null;
        if (holder != null) {
            out.note(MovedOption.hint(queue, holder));
            if (!out.isJson()) {
                var movedScan = new Scan(client, movedPath);
                shown += printMatches(movedScan, out);
                scanned += movedScan.scanned();
            }
        }
        if (shown == 0) {
            throw CommandFailure.notFound("none of the " + scanned + " messages searched in " + queue
                    + " matches; consumed messages are not kept");
        }
        return 0;
    }

    private int printMatches(Scan scan, Output out) throws InterruptedException {
        var table = new MessageTable(List.of("ID", "AGE", "STATE", "KEY", "GROUP", "BODY"), SearchCommand::row);
        int shown = scan.forEachPage(max, page -> table.print(out, page));
        if (scan.hasNext()) {
            out.note("stopped after " + shown + " matches, and there may be more: raise --max");
        }
        return shown;
    }

    private static List<String> row(ReceivedMessage message) {
        return List.of(
                message.id(),
                message.ago("sentAt"),
                message.state(),
                Output.orDash(Output.escapeControls(message.text("key"))),
                Output.orDash(Output.escapeControls(message.text("group"))),
                message.displayText(false));
    }

    /** Looks up a name in the queue's index, without a scan. */
    @Command(
            name = "find",
            customSynopsis = "queue find QUEUE NAME [OPTIONS]",
            description = "Show the ready or delayed message with this name, or else a leased one.",
            footer = {"", "Exit codes: 0 if there is such a message; 3 if not; 1 on failure; 2 on a usage error."})
    public static final class Find extends SingleQueueCommand {
        @Parameters(index = "1", paramLabel = "NAME", description = "The name given to \"queue send --name\".")
        private String name = "";

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            return show(server, ClusterClient.queue(queue) + "/messages:find?name=" + ClusterClient.encoded(name));
        }
    }
}
