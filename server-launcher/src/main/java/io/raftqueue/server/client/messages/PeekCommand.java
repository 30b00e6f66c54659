package io.raftqueue.server.client.messages;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows messages without consuming them. */
@Command(
        name = "peek",
        sortOptions = false,
        customSynopsis = "queue peek QUEUE [--max=N] [--from=ID] [--state=ready|leased|delayed|dead] [OPTIONS]",
        description = "Show messages from the head of the queue without consuming them.",
        footer = {"", "Exit codes: 0 if there are messages; 3 if there are none; 1 on failure; 2 on a usage error."})
public final class PeekCommand extends SingleQueueCommand.WithLimit {
    @Option(names = "--from", paramLabel = "ID", description = "Start at this message id.")
    private long from;

    @Option(
            names = "--state",
            paramLabel = "STATE",
            description = "Filter by state: ready, leased, delayed or dead. Default: all except dead.")
    private @Nullable String state;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    PeekCommand() {
        super(10);
    }

    @Override
    public @Nullable Integer call() throws InterruptedException {
        return new Pager(server.connect(), queue, state).print(server.output(), from, max)
                ? 0
                : CommandFailure.NOT_FOUND;
    }

    /** Shows the dead letters and their errors. */
    @Command(
            name = "dead",
            sortOptions = false,
            customSynopsis = {
                "queue dead QUEUE [--max=N] [--from=ID] [--moved] [OPTIONS]",
                "       queue dead QUEUE --requeue=ID,... | --delete=ID,... [--moved] [OPTIONS]"
            },
            description = "Show dead letters and why they failed. Use \"queue requeue\" to redeliver them, and "
                    + "\"queue errors\" to count them by error.",
            footer = {
                "",
                "Exit codes: 0 if there are dead letters; 3 if there are none; 1 on failure; 2 on a usage " + "error."
            })
    public static final class Dead extends SingleQueueCommand.WithLimit {
        @Option(names = "--from", paramLabel = "ID", description = "Start at this message id.")
        private long from;

        @Option(names = "--requeue", split = ",", paramLabel = "ID", description = "Requeue these dead letters.")
        private List<Long> requeue = List.of();

        @Option(names = "--delete", split = ",", paramLabel = "ID", description = "Delete these dead letters.")
        private List<Long> delete = List.of();

        @Mixin
        private final MovedOption moved = new MovedOption();

        @Mixin
        private final Confirmation question = new Confirmation();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        Dead() {
            super(100);
        }

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (!requeue.isEmpty() || !delete.isEmpty()) {
                return new DeadLetterChange(server, question, queue).byIds(requeue, delete, moved.isSet());
            }
            ClusterClient client = server.connect();
            Output out = server.output();
            if (moved.isSet()) {
                return printMoved(client, out, from) ? 0 : CommandFailure.NOT_FOUND;
            }
            boolean any = new Pager(client, queue, "dead").print(out, from, max);
            String holder = from == 0 ? MovedOption.holder(client, queue, out) : null;
            if (holder != null) {
                out.note(MovedOption.hint(queue, holder));
                any |= !out.isJson() && printMoved(client, out, 0);
            }
            return any ? 0 : CommandFailure.NOT_FOUND;
        }

        private boolean printMoved(ClusterClient client, Output out, long first) throws InterruptedException {
            checkMax(max, 1);
            var table = new Pager(client, queue, "dead");
            var scan = new Scan(
                    client,
                    ClusterClient.queue(queue) + "/messages:search?" + MovedOption.PARAMETER + "&from="
                            + Math.max(1, first));
            long[] next = {0};
            int shown = scan.forEachPage(max, page -> {
                table.print(out, page);
                next[0] = Pager.after(page);
            });
            if (scan.hasNext()) {
                out.note("there may be more than these " + shown + ": raise --max, or continue with --moved --from="
                        + next[0]);
            }
            return shown > 0;
        }
    }

    /** Shows the newest messages, and optionally follows new ones. */
    @Command(
            name = "tail",
            sortOptions = false,
            customSynopsis = "queue tail QUEUE [--max=N] [--follow] [OPTIONS]",
            description = "Show the newest messages in the queue without consuming them.",
            footer = {
                "",
                "Exit codes: 0 if there are messages; 3 if there are none; 1 on failure; 2 on a usage " + "error."
            })
    public static final class Tail extends SingleQueueCommand.WithLimit {
        private static final long POLL_MILLIS = 500;
        private static final Duration FOLLOW_RETRY_TIMEOUT = Duration.ofDays(1); // while no node is available

        @Option(
                names = {"-f", "--follow"},
                description = "Keep showing new messages until Ctrl-C. Messages that are consumed immediately may be "
                        + "missed.")
        private boolean follow;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        Tail() {
            super(10);
        }

        @Override
        public @Nullable Integer call() throws InterruptedException {
            checkMax(max, follow ? 0 : 1);
            var browse = new Pager(server.connect(), queue, null);
            Output out = server.output();
            List<ReceivedMessage> last =
                    browse.last(Math.max(1, max)); // at least one, to learn where new messages start
            browse.print(out, max == 0 ? List.of() : last);
            long next = last.isEmpty() ? 1 : Pager.after(last);
            browse.retryFor(FOLLOW_RETRY_TIMEOUT);
            while (follow) {
                Thread.sleep(POLL_MILLIS);
                for (List<ReceivedMessage> more = browse.from(next, Pager.PAGE_SIZE);
                        !more.isEmpty();
                        more = browse.from(next, Pager.PAGE_SIZE)) {
                    browse.print(out, more);
                    next = Pager.after(more);
                }
            }
            return last.isEmpty() ? CommandFailure.NOT_FOUND : 0;
        }
    }

    /** Pages through a queue. */
    private static final class Pager {
        static final int PAGE_SIZE = 100;
        private static final int ERROR_WIDTH = 80;
        private static final int BODY_WIDTH = 40;
        private static final int NAME_WIDTH = 24;

        private ClusterClient client;
        private final String path;
        private final boolean dead;
        private final MessageTable table;

        Pager(ClusterClient client, String queue, @Nullable String state) {
            this.client = client;
            this.dead = "dead".equals(state);
            this.path = ClusterClient.queue(queue) + "/messages?"
                    + (state == null ? "" : "state=" + ClusterClient.encoded(state) + "&");
            this.table = new MessageTable(
                    dead
                            ? List.of("ID", "AGE", "DELIVERIES", "REASON", "ERROR", "BODY")
                            : List.of("ID", "AGE", "STATE", "DELIVERIES", "PRIORITY", "NAME", "BODY"),
                    this::row);
        }

        /** Returns the id that follows the last of these messages. */
        static long after(List<ReceivedMessage> page) {
            return Long.parseLong(page.get(page.size() - 1).id()) + 1;
        }

        /** Sets how long later requests are retried while no node is available. */
        void retryFor(Duration time) {
            client = client.retryingFor(time);
        }

        List<ReceivedMessage> from(long id, int limit) throws InterruptedException {
            return ReceivedMessage.of(
                    client.get(path + "from=" + id + "&limit=" + limit).successful());
        }

        /** Prints up to {@code max} messages. Returns whether there were any. */
        boolean print(Output out, long from, int max) throws InterruptedException {
            checkMax(max, 1);
            long next = Math.max(1, from);
            int shown = 0;
            while (shown < max) {
                List<ReceivedMessage> page = from(next, Math.min(PAGE_SIZE, max - shown));
                if (page.isEmpty()) {
                    break;
                }
                print(out, page);
                shown += page.size();
                next = after(page);
            }
            if (shown == max && !from(next, 1).isEmpty()) {
                out.note("these are only the first " + shown + (dead ? " dead letters" : " messages")
                        + ": raise --max, or continue with --from=" + next);
            }
            return shown > 0;
        }

        /** Returns the newest messages. Nodes only page forward, so the end is found by binary search. */
        List<ReceivedMessage> last(int max) throws InterruptedException {
            long below = 1; // there may be messages at or after this id
            long step = 1;
            while (!from(below + step, 1).isEmpty()) {
                below += step;
                step *= 2;
            }
            long above = below + step; // there are no messages at or after this id
            while (above - below > 1) {
                long middle = below + (above - below) / 2;
                if (from(middle, 1).isEmpty()) {
                    above = middle;
                } else {
                    below = middle;
                }
            }
            List<ReceivedMessage> found = List.of();
            for (long back = max; ; back *= 2) { // removed messages leave gaps in the ids
                long begin = Math.max(1, above - back);
                List<ReceivedMessage> page = all(begin, above);
                found = page.subList(Math.max(0, page.size() - max), page.size());
                if (found.size() == max || begin == 1 || back > 100L * PAGE_SIZE) {
                    return found;
                }
            }
        }

        private List<ReceivedMessage> all(long begin, long end) throws InterruptedException {
            var all = new ArrayList<ReceivedMessage>();
            long next = begin;
            while (next < end) {
                List<ReceivedMessage> page = from(next, PAGE_SIZE);
                if (page.isEmpty()) {
                    break;
                }
                all.addAll(page);
                next = after(page);
            }
            return all;
        }

        void print(Output out, List<ReceivedMessage> page) {
            table.print(out, page);
        }

        private List<String> row(ReceivedMessage message) {
            String deliveries = Output.orDash(message.text("deliveryCount"));
            return dead
                    ? List.of(
                            message.id(),
                            message.ago("sentAt"),
                            deliveries,
                            Output.orDash(message.text("reason")),
                            Output.orDash(Output.cell(ErrorPattern.summary(message.text("error")), ERROR_WIDTH)),
                            Output.cell(message.displayText(false), BODY_WIDTH))
                    : List.of(
                            message.id(),
                            message.ago("sentAt"),
                            message.state(),
                            deliveries,
                            Output.orDash(message.text("priority")),
                            Output.orDash(Output.cell(message.text("name"), NAME_WIDTH)),
                            message.displayText(false));
        }
    }
}
