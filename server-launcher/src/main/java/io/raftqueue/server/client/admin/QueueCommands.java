package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.QueueSettings;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.OfQueue;
import io.raftqueue.server.client.RequestNumbers;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.messages.HeldLeases;
import io.raftqueue.server.client.messages.Payload;
import io.raftqueue.server.client.messages.Received;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import io.raftqueue.server.client.terminal.Question;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that operate on whole queues. */
public final class QueueCommands {
    private static final String CODES = "Exit codes: 0 on success; 1 on failure; 2 on a usage error;";

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private QueueCommands() {}

    private static void print(Output out, String done, String name, long number) {
        var json = JsonNodeFactory.instance.objectNode().put(name, number);
        out.done(out.isJson() ? json.toString() : number + " " + done);
    }

    /** Lists all queues with their stats. */
    @Command(
            name = "list",
            customSynopsis = "queue list [OPTIONS]",
            description = "List the queues and their stats.",
            footer = {"", CODES, "3 if there are no queues."})
    public static final class ListQueues implements Callable<Integer> {
        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            JsonNode queues = server.connect().get("/queues").json().path("queues");
            Output out = server.output();
            if (queues.isEmpty()) {
                throw CommandFailure.nothing("there is no queue yet: the first send creates one");
            }
            var rows = new ArrayList<List<String>>();
            for (JsonNode queue : queues) {
                out.json(queue);
                String age = queue.path("oldestAge").asText().replace("ms", "");
                rows.add(List.of(
                        queue.path("name").asText(),
                        queue.path("depth").asText(),
                        queue.path("leased").asText(),
                        queue.path("delayed").asText(),
                        queue.path("dead").asText(),
                        age.equals("0") ? "-" : Output.about(Long.parseLong(age)),
                        queue.path("settings").path("paused").asBoolean() ? "paused" : ""));
            }
            out.table(List.of("NAME", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", ""), rows);
            return 0;
        }
    }

    /** Shows and changes the settings of a queue. */
    @Command(
            name = "set",
            customSynopsis = "queue set QUEUE [NAME=VALUE ...] [OPTIONS]",
            description = "Change a queue's settings, such as maxDeliveries=5 or lease=5m, and show all settings.",
            footer = {"", CODES, "3 if the queue does not exist."})
    public static final class SetSettings implements Callable<Integer> {
        @Parameters(
                index = "0",
                paramLabel = "QUEUE",
                description = "Queue name. Changing a setting creates the queue if needed.")
        private String queue = "";

        @Parameters(
                index = "1..*",
                paramLabel = "NAME=VALUE",
                description = "Settings to change. Omit to show the current settings.")
        private List<String> changes = List.of();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            var json = JsonNodeFactory.instance.objectNode();
            for (String change : changes) {
                int equals = change.indexOf('=');
                if (equals < 1) {
                    throw CommandFailure.usage(
                            change + " is not a valid setting: write NAME=VALUE, such as maxDeliveries=5");
                }
                try {
                    QueueSetting setting = QueueSetting.named(change.substring(0, equals));
                    String text = change.substring(equals + 1).strip();
                    long value = setting.read(text);
                    var unused = setting.change().apply(QueueSettings.DEFAULTS, value); // validates the range
                    switch (setting.kind()) {
                        case COUNT -> json.put(setting.name(), value);
                        case FLAG -> json.put(setting.name(), value == 1);
                        case TIME -> json.put(setting.name(), text);
                    }
                } catch (IllegalArgumentException e) {
                    throw CommandFailure.usage(CommandFailure.oneLine(e));
                }
            }
            ClusterClient client = server.connect();
            if (!json.isEmpty()) {
                var unused = client.put(ClusterClient.queue(queue))
                        .body(json.toString())
                        .json();
            }
            JsonNode settings = client.get(ClusterClient.queue(queue)).json().path("settings");
            Output out = server.output();
            out.json(settings);
            var rows = new ArrayList<List<String>>();
            settings.properties()
                    .forEach(each ->
                            rows.add(List.of(each.getKey(), each.getValue().asText())));
            out.table(List.of("SETTING", "VALUE"), rows);
            return 0;
        }
    }

    /** Requeues dead letters. */
    @Command(
            name = "requeue",
            customSynopsis = "queue requeue QUEUE [ID] [OPTIONS]",
            description = "Requeue one or all dead letters for delivery.",
            footer = {"", CODES, "3 if there is nothing to requeue."})
    public static final class Requeue extends OfQueue {
        private static final int AT_ONCE = 1_000;

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "ID",
                description = "Message id, as shown by \"queue dead\". Default: all.")
        private @Nullable Long id;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (id != null && id < 1) {
                throw CommandFailure.usage(
                        id + " is not a valid message id: \"queue dead " + queue + "\" lists the ids");
            }
            ClusterClient client = server.connect().patient(PATIENCE);
            var session = new RequestNumbers();
            // Messages that fail again are dead-lettered again and requeued first, so without a bound this might never
            // end.
            long atStart = id != null
                    ? 1
                    : client.get(ClusterClient.queue(queue)).json().path("dead").asLong();
            long all = 0;
            long some;
            do {
                if (all > 2 * atStart + AT_ONCE) {
                    throw CommandFailure.runtime(all
                            + " messages were requeued, but they fail again immediately, and newer ones may still "
                            + "be dead-lettered: run \"queue set " + queue + " paused=true\" first, then retry");
                }
                try {
                    some = client.post(ClusterClient.queue(queue) + "/messages:requeue?"
                                    + (id == null ? "max=" + AT_ONCE : "id=" + id))
                            .in(session)
                            .json()
                            .path("requeued")
                            .asLong();
                } catch (CommandFailure e) {
                    throw stopped(e, all);
                }
                all += some;
            } while (some == AT_ONCE);
            print(server.output(), "messages are ready again", "requeued", all);
            return all == 0 ? CommandFailure.NOTHING : 0;
        }

        private static CommandFailure stopped(CommandFailure cause, long done) {
            // "No such queue" applies to all attempts with this number.
            boolean inDoubt = cause.isInDoubt() && cause.exitCode() != CommandFailure.NOTHING;
            if (done == 0 && !inDoubt) {
                return cause;
            }
            String howFar = done == 0
                    ? "messages may or may not have been requeued"
                    : done + " messages were requeued" + (inDoubt ? ", and possibly more" : "");
            return CommandFailure.runtime(howFar + ": " + CommandFailure.oneLine(cause));
        }
    }

    /** Removes the messages of a queue. */
    @Command(
            name = "purge",
            customSynopsis = "queue purge QUEUE [--dead] [--yes] [OPTIONS]",
            description = "Delete all ready and delayed messages. Leased messages are kept.",
            footer = {"", CODES, "3 if there was nothing to delete."})
    public static final class Purge extends OfQueue {
        @Option(names = "--dead", description = "Delete the dead letters instead.")
        private boolean dead;

        @Mixin
        private final Question question = new Question();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode figures = client.get(ClusterClient.queue(queue)).json();
            long count = dead
                    ? figures.path("dead").asLong()
                    : figures.path("depth").asLong() + figures.path("delayed").asLong();
            if (count > 0) {
                question.ask("remove " + count + (dead ? " dead" : "") + " messages from " + queue + "?");
            }
            long purged = client.delete(ClusterClient.queue(queue) + "/messages" + (dead ? "?state=dead" : ""))
                    .json()
                    .path("purged")
                    .asLong();
            print(server.output(), "messages removed", "purged", purged);
            return purged == 0 ? CommandFailure.NOTHING : 0;
        }
    }

    /** Removes a queue. */
    @Command(
            name = "delete",
            customSynopsis = "queue delete QUEUE [--yes] [OPTIONS]",
            description = "Delete a queue with all its messages and settings.",
            footer = {"", CODES, "3 if the queue does not exist."})
    public static final class Delete extends OfQueue {
        @Mixin
        private final Question question = new Question();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode figures = client.get(ClusterClient.queue(queue)).json();
            long count = figures.path("depth").asLong()
                    + figures.path("leased").asLong()
                    + figures.path("delayed").asLong()
                    + figures.path("dead").asLong();
            question.ask("remove queue " + queue + " with " + count + " messages?");
            var unused = client.delete(ClusterClient.queue(queue)).json();
            return 0;
        }
    }

    /** Moves ready messages to another queue. */
    @Command(
            name = "move",
            customSynopsis = "queue move FROM TO [--max=N] [OPTIONS]",
            description = "Move ready messages to another queue, in order. Each message moves atomically, so "
                    + "none is lost or duplicated.",
            footer = {"", CODES, "3 if there was nothing to move."})
    public static final class Move implements Callable<Integer> {
        private static final int AT_ONCE = 100;

        @Parameters(index = "0", paramLabel = "FROM", description = "Source queue.")
        private String from = "";

        @Parameters(index = "1", paramLabel = "TO", description = "Destination queue.")
        private String to = "";

        @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "Maximum number of messages. Default: all.")
        private long max = Long.MAX_VALUE;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (from.equals(to)) {
                throw CommandFailure.usage(
                        "source and destination are both " + from + ": specify a different destination");
            }
            OfQueue.checkMax(max, 1);
            var leases = new HeldLeases(server.connect(), from, HeldLeases.USUAL, PATIENCE);
            leases.endOnSignal();
            var progress = new Progress("messages");
            long moved = 0;
            while (moved < max) {
                List<Received> some = List.of();
                int done = 0;
                try {
                    some = leases.leaseInOrder((int) Math.min(AT_ONCE, max - moved));
                    if (some.isEmpty()) {
                        break;
                    }
                    while (done < some.size() && leases.ending() == 0) {
                        moved += leases.settle(some.get(done), "ack", sends(some.get(done))) ? 1 : 0;
                        done++;
                        progress.at(moved);
                    }
                } catch (CommandFailure e) {
                    progress.end();
                    if (moved == 0 && some.isEmpty()) {
                        throw e; // keeps its exit code, such as the one for a missing queue
                    }
                    String count = moved + (e.isInDoubt() && !some.isEmpty() ? " or " + (moved + 1) : "");
                    throw CommandFailure.runtime(
                            count + " messages were moved, the rest remain: " + CommandFailure.oneLine(e));
                } finally {
                    leases.giveBack(some.subList(done, some.size()));
                }
            }
            progress.end();
            print(server.output(), "messages moved", "moved", moved);
            return leases.ending() != 0 ? leases.ending() : moved == 0 ? CommandFailure.NOTHING : 0;
        }

        private String sends(Received message) {
            var json = new StringBuilder("{\"sends\":[{\"queue\":").append(Payload.quoted(to));
            for (String field : List.of("contentType", "group", "headers", "payloadBase64")) {
                if (message.fields().has(field)) {
                    json.append(",\"" + field + "\":").append(message.fields().get(field));
                }
            }
            return json.append(message.payload() == null ? "" : ",\"payload\":" + message.payload())
                    .append("}]}")
                    .toString();
        }
    }
}
