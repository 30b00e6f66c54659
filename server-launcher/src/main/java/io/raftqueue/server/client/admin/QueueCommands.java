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

/** The commands about whole queues. */
public final class QueueCommands {
    private static final String CODES = "Exit codes: 0 when it is done; 1 when it fails; 2 for a wrong command line;";

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private QueueCommands() {}

    private static void print(Output out, String done, String name, long number) {
        var json = JsonNodeFactory.instance.objectNode().put(name, number);
        out.done(out.isJson() ? json.toString() : number + " " + done);
    }

    /** All queues with their figures. */
    @Command(
            name = "list",
            customSynopsis = "queue list [OPTIONS]",
            description = "Show the queues with their figures.",
            footer = {"", CODES, "3 when there is no queue."})
    public static final class ListQueues implements Callable<Integer> {
        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            JsonNode queues = server.connect().get("/queues").json().path("queues");
            Output out = server.output();
            if (queues.isEmpty()) {
                throw CommandFailure.nothing("there is no queue: the first send makes one");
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
            description = "Change settings of a queue, such as maxDeliveries=5 or lease=5m, and show all of them.",
            footer = {"", CODES, "3 when there is no such queue."})
    public static final class SetSettings implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "QUEUE", description = "It is made if it is not there.")
        private String queue = "";

        @Parameters(index = "1..*", paramLabel = "NAME=VALUE", description = "Without any, only show them.")
        private List<String> changes = List.of();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            var json = JsonNodeFactory.instance.objectNode();
            for (String change : changes) {
                int equals = change.indexOf('=');
                if (equals < 1) {
                    throw CommandFailure.usage(change + " is no setting: write NAME=VALUE, such as maxDeliveries=5");
                }
                try {
                    QueueSetting setting = QueueSetting.named(change.substring(0, equals));
                    String text = change.substring(equals + 1).strip();
                    long value = setting.read(text);
                    var unused = setting.change().apply(QueueSettings.DEFAULTS, value); // checks its range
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

    /** Lets dead letters be delivered again. */
    @Command(
            name = "requeue",
            customSynopsis = "queue requeue QUEUE [ID] [OPTIONS]",
            description = "Let messages that were set aside be delivered again: all of them, or one.",
            footer = {"", CODES, "3 when there is none."})
    public static final class Requeue extends OfQueue {
        private static final int AT_ONCE = 1_000;

        @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "As \"queue dead\" shows it.")
        private @Nullable Long id;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (id != null && id < 1) {
                throw CommandFailure.usage(id + " is no id of a message: \"queue dead " + queue + "\" shows them");
            }
            ClusterClient client = server.connect().patient(PATIENCE);
            var session = new RequestNumbers();
            // What fails again meanwhile is dead again, and comes first: without a bound the command might never end.
            long atStart = id != null
                    ? 1
                    : client.get(ClusterClient.queue(queue)).json().path("dead").asLong();
            long all = 0;
            long some;
            do {
                if (all > 2 * atStart + AT_ONCE) {
                    throw CommandFailure.runtime(all + " messages were requeued, but they fail again as fast, and newer"
                            + " ones may still be dead: \"queue set " + queue + " paused=true\" first, then repeat it");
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
            // "No such queue" is the answer to all tries with this number.
            boolean inDoubt = cause.isInDoubt() && cause.exitCode() != CommandFailure.NOTHING;
            if (done == 0 && !inDoubt) {
                return cause;
            }
            String howFar = done == 0
                    ? "messages may be ready again or not"
                    : done + " messages are ready again" + (inDoubt ? ", and perhaps more" : "");
            return CommandFailure.runtime(howFar + ": " + CommandFailure.oneLine(cause));
        }
    }

    /** Removes the messages of a queue. */
    @Command(
            name = "purge",
            customSynopsis = "queue purge QUEUE [--dead] [--yes] [OPTIONS]",
            description = "Remove all messages that are ready or delayed. Leased ones stay.",
            footer = {"", CODES, "3 when there was none."})
    public static final class Purge extends OfQueue {
        @Option(names = "--dead", description = "Remove those that were set aside instead.")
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
                question.ask("remove " + count + (dead ? " dead" : "") + " messages of " + queue + "?");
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
            description = "Remove a queue with all its messages and settings.",
            footer = {"", CODES, "3 when there is no such queue."})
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

    /** Moves what is ready to another queue. */
    @Command(
            name = "move",
            customSynopsis = "queue move FROM TO [--max=N] [OPTIONS]",
            description =
                    "Move the messages that are ready to another queue, in order. Each leaves the one in the step that"
                            + " puts it into the other, so none is lost or doubled.",
            footer = {"", CODES, "3 when there was none."})
    public static final class Move implements Callable<Integer> {
        private static final int AT_ONCE = 100;

        @Parameters(index = "0", paramLabel = "FROM", description = "Name of a queue.")
        private String from = "";

        @Parameters(index = "1", paramLabel = "TO", description = "Name of another queue.")
        private String to = "";

        @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "At most so many messages. Default: all.")
        private long max = Long.MAX_VALUE;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (from.equals(to)) {
                throw CommandFailure.usage("both are " + from + ": give another queue to move to");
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
                        throw e; // with its exit code, such as that for no queue
                    }
                    String count = moved + (e.isInDoubt() && !some.isEmpty() ? " or " + (moved + 1) : "");
                    throw CommandFailure.runtime(
                            count + " messages were moved, the others stay: " + CommandFailure.oneLine(e));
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
