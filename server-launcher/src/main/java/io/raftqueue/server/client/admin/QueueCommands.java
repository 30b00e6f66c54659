package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.QueueSettings;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.RequestSession;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.messages.HeldLeases;
import io.raftqueue.server.client.messages.Payload;
import io.raftqueue.server.client.messages.ReceivedMessage;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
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
    private static final String EXIT_CODES = "Exit codes: 0 on success; 1 on failure; 2 on a usage error;";

    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    private QueueCommands() {}

    private static void print(Output out, String done, String name, long number) {
        var json = JsonNodeFactory.instance.objectNode().put(name, number);
        out.printResult(out.isJson() ? json.toString() : number + " " + done);
    }

    /** Lists all queues with their stats. */
    @Command(
            name = "list",
            customSynopsis = "queue list [OPTIONS]",
            description = "List the queues and their stats.",
            footer = {"", EXIT_CODES, "3 if there are no queues."})
    public static final class ListQueues implements Callable<Integer> {
        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            JsonNode queues = server.connect().get("/queues").json().path("queues");
            Output out = server.output();
            if (queues.isEmpty()) {
                throw CommandFailure.notFound("there is no queue yet: the first send creates one");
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
                        age.equals("0") ? "-" : Output.approximate(Long.parseLong(age)),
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
            footer = {"", EXIT_CODES, "3 if the queue does not exist."})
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
                    long value = setting.parse(text);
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
                    .forEach(entry ->
                            rows.add(List.of(entry.getKey(), entry.getValue().asText())));
            out.table(List.of("SETTING", "VALUE"), rows);
            return 0;
        }
    }

    /** Requeues dead letters. */
    @Command(
            name = "requeue",
            customSynopsis = "queue requeue QUEUE [ID] [OPTIONS]",
            description = "Requeue one or all dead letters for delivery.",
            footer = {"", EXIT_CODES, "3 if there is nothing to requeue."})
    public static final class Requeue extends SingleQueueCommand {
        private static final int BATCH_SIZE = 1_000;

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
            ClusterClient client = server.connect().retryingFor(RETRY_TIMEOUT);
            var session = new RequestSession();
            // Messages that fail again are dead-lettered again and requeued first, so without a bound this might never
            // end.
            long atStart = id != null
                    ? 1
                    : client.get(ClusterClient.queue(queue)).json().path("dead").asLong();
            long total = 0;
            long batch;
            do {
                if (total > 2 * atStart + BATCH_SIZE) {
                    throw CommandFailure.runtime(total
                            + " messages were requeued, but they fail again immediately, and newer ones may still "
                            + "be dead-lettered: run \"queue set " + queue + " paused=true\" first, then retry");
                }
                try {
                    batch = client.post(ClusterClient.queue(queue) + "/messages:requeue?"
                                    + (id == null ? "max=" + BATCH_SIZE : "id=" + id))
                            .inSession(session)
                            .json()
                            .path("requeued")
                            .asLong();
                } catch (CommandFailure e) {
                    throw partialFailure(e, total);
                }
                total += batch;
            } while (batch == BATCH_SIZE);
            print(server.output(), "messages are ready again", "requeued", total);
            return total == 0 ? CommandFailure.NOT_FOUND : 0;
        }

        private static CommandFailure partialFailure(CommandFailure cause, long done) {
            // "No such queue" applies to all attempts with this number.
            boolean outcomeUnknown = cause.isOutcomeUnknown() && cause.exitCode() != CommandFailure.NOT_FOUND;
            if (done == 0 && !outcomeUnknown) {
                return cause;
            }
            String progressText = done == 0
                    ? "messages may or may not have been requeued"
                    : done + " messages were requeued" + (outcomeUnknown ? ", and possibly more" : "");
            return CommandFailure.runtime(progressText + ": " + CommandFailure.oneLine(cause));
        }
    }

    /** Removes the messages of a queue. */
    @Command(
            name = "purge",
            customSynopsis = "queue purge QUEUE [--dead] [--yes] [OPTIONS]",
            description = "Delete all ready and delayed messages. Leased messages are kept.",
            footer = {"", EXIT_CODES, "3 if there was nothing to delete."})
    public static final class Purge extends SingleQueueCommand {
        @Option(names = "--dead", description = "Delete the dead letters instead.")
        private boolean dead;

        @Mixin
        private final Confirmation question = new Confirmation();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode stats = client.get(ClusterClient.queue(queue)).json();
            long count = dead
                    ? stats.path("dead").asLong()
                    : stats.path("depth").asLong() + stats.path("delayed").asLong();
            if (count > 0) {
                question.confirm("remove " + count + (dead ? " dead" : "") + " messages from " + queue + "?");
            }
            long purged = client.delete(ClusterClient.queue(queue) + "/messages" + (dead ? "?state=dead" : ""))
                    .json()
                    .path("purged")
                    .asLong();
            print(server.output(), "messages removed", "purged", purged);
            return purged == 0 ? CommandFailure.NOT_FOUND : 0;
        }
    }

    /** Removes a queue. */
    @Command(
            name = "delete",
            customSynopsis = "queue delete QUEUE [--yes] [OPTIONS]",
            description = "Delete a queue with all its messages and settings.",
            footer = {"", EXIT_CODES, "3 if the queue does not exist."})
    public static final class Delete extends SingleQueueCommand {
        @Mixin
        private final Confirmation question = new Confirmation();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode stats = client.get(ClusterClient.queue(queue)).json();
            long count = stats.path("depth").asLong()
                    + stats.path("leased").asLong()
                    + stats.path("delayed").asLong()
                    + stats.path("dead").asLong();
            question.confirm("remove queue " + queue + " with " + count + " messages?");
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
            footer = {"", EXIT_CODES, "3 if there was nothing to move."})
    public static final class Move implements Callable<Integer> {
        private static final int BATCH_SIZE = 100;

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
            SingleQueueCommand.checkMax(max, 1);
            var leases = new HeldLeases(server.connect(), from, HeldLeases.DEFAULT_LEASE, RETRY_TIMEOUT);
            leases.exitOnSignal();
            var progress = new Progress("messages");
            long moved = 0;
            while (moved < max) {
                List<ReceivedMessage> batch = List.of();
                int done = 0;
                try {
                    batch = leases.leaseInOrder((int) Math.min(BATCH_SIZE, max - moved));
                    if (batch.isEmpty()) {
                        break;
                    }
                    while (done < batch.size() && leases.signalExitCode() == 0) {
                        moved += leases.settle(batch.get(done), "ack", sends(batch.get(done))) ? 1 : 0;
                        done++;
                        progress.update(moved);
                    }
                } catch (CommandFailure e) {
                    progress.clear();
                    if (moved == 0 && batch.isEmpty()) {
                        throw e; // keeps its exit code, such as the one for a missing queue
                    }
                    String count = moved + (e.isOutcomeUnknown() && !batch.isEmpty() ? " or " + (moved + 1) : "");
                    throw CommandFailure.runtime(
                            count + " messages were moved, the rest remain: " + CommandFailure.oneLine(e));
                } finally {
                    leases.release(batch.subList(done, batch.size()));
                }
            }
            progress.clear();
            print(server.output(), "messages moved", "moved", moved);
            return leases.signalExitCode() != 0 ? leases.signalExitCode() : moved == 0 ? CommandFailure.NOT_FOUND : 0;
        }

        private String sends(ReceivedMessage message) {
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
