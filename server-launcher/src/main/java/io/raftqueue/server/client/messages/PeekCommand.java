package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.OfQueue;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows messages, and leaves them where they are. */
@Command(
        name = "peek",
        sortOptions = false,
        customSynopsis = "queue peek QUEUE [--max=N] [--from=ID] [--state=ready|leased|delayed|dead] [OPTIONS]",
        description = "Show messages from the head on, and leave them in the queue.",
        footer = {"", "Exit codes: 0 when there is something; 3 when not; 1 when it fails; 2 for a wrong command line."
        })
public final class PeekCommand extends OfQueue.Some {
    @Option(names = "--from", paramLabel = "ID", description = "Begin with this id.")
    private long from;

    @Option(
            names = "--state",
            paramLabel = "STATE",
            description = "Only those that are ready, leased, delayed or dead. Default: all but the dead ones.")
    private @Nullable String state;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    PeekCommand() {
        super(10);
    }

    @Override
    public @Nullable Integer call() throws InterruptedException {
        return new Browse(server.connect(), queue, state).print(server.output(), from, max)
                ? 0
                : CommandFailure.NOTHING;
    }

    /** The dead letters, with what went wrong. */
    @Command(
            name = "dead",
            sortOptions = false,
            customSynopsis = "queue dead QUEUE [--max=N] [--from=ID] [OPTIONS]",
            description =
                    "Show the messages that were set aside, with the reason. \"queue requeue\" lets them be delivered"
                            + " again.",
            footer = {"", "Exit codes: 0 when there is one; 3 when not; 1 when it fails; 2 for a wrong command line."})
    public static final class Dead extends OfQueue.Some {
        @Option(names = "--from", paramLabel = "ID", description = "Begin with this id.")
        private long from;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        Dead() {
            super(100);
        }

        @Override
        public @Nullable Integer call() throws InterruptedException {
            return new Browse(server.connect(), queue, "dead").print(server.output(), from, max)
                    ? 0
                    : CommandFailure.NOTHING;
        }
    }

    /** The last messages that wait, and then new ones. */
    @Command(
            name = "tail",
            sortOptions = false,
            customSynopsis = "queue tail QUEUE [--max=N] [--follow] [OPTIONS]",
            description = "Show the newest messages that still wait, and leave them in the queue.",
            footer = {
                "",
                "Exit codes: 0 when there is something; 3 when not; 1 when it fails; 2 for a wrong command line."
            })
    public static final class Tail extends OfQueue.Some {
        private static final long PAUSE_MILLIS = 500;
        private static final Duration FOLLOWING = Duration.ofDays(1); // while no node serves

        @Option(
                names = {"-f", "--follow"},
                description = "Go on with new ones until Ctrl-C. Those that are received at once may not be seen.")
        private boolean follow;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        Tail() {
            super(10);
        }

        @Override
        public @Nullable Integer call() throws InterruptedException {
            checkMax(max, follow ? 0 : 1);
            var browse = new Browse(server.connect(), queue, null);
            Output out = server.output();
            List<Received> last = browse.last(Math.max(1, max)); // new ones are behind the newest
            browse.print(out, max == 0 ? List.of() : last);
            long next = last.isEmpty() ? 1 : Browse.after(last);
            browse.patience(FOLLOWING);
            while (follow) {
                Thread.sleep(PAUSE_MILLIS);
                for (List<Received> more = browse.from(next, Browse.AT_ONCE);
                        !more.isEmpty();
                        more = browse.from(next, Browse.AT_ONCE)) {
                    browse.print(out, more);
                    next = Browse.after(more);
                }
            }
            return last.isEmpty() ? CommandFailure.NOTHING : 0;
        }
    }

    /** Pages through a queue. */
    private static final class Browse {
        static final int AT_ONCE = 100;

        private ClusterClient client;
        private final String path;
        private final boolean dead;
        private boolean headed;

        Browse(ClusterClient client, String queue, @Nullable String state) {
            this.client = client;
            this.dead = "dead".equals(state);
            this.path = ClusterClient.queue(queue) + "/messages?"
                    + (state == null ? "" : "state=" + ClusterClient.encoded(state) + "&");
        }

        /** The id from which those behind them begin. */
        static long after(List<Received> some) {
            return Long.parseLong(some.get(some.size() - 1).id()) + 1;
        }

        /** For how long nodes may be away from now on. */
        void patience(Duration time) {
            client = client.patient(time);
        }

        List<Received> from(long id, int limit) throws InterruptedException {
            ClusterClient.Request request = client.get(path + "from=" + id + "&limit=" + limit);
            NodeClient.Answer answer = request.answer();
            if (!answer.isSuccess()) {
                throw request.refused(answer);
            }
            return Received.of(answer);
        }

        /** Whether there were any. */
        boolean print(Output out, long from, int max) throws InterruptedException {
            checkMax(max, 1);
            long next = Math.max(1, from);
            int shown = 0;
            while (shown < max) {
                List<Received> some = from(next, Math.min(AT_ONCE, max - shown));
                if (some.isEmpty()) {
                    break;
                }
                print(out, some);
                shown += some.size();
                next = after(some);
            }
            return shown > 0;
        }

        /** The last ones: nodes count from the head on, so their place is searched by halving. */
        List<Received> last(int max) throws InterruptedException {
            long below = 1; // something may be from there on
            long step = 1;
            while (!from(below + step, 1).isEmpty()) {
                below += step;
                step *= 2;
            }
            long above = below + step; // nothing is from there on
            while (above - below > 1) {
                long middle = below + (above - below) / 2;
                if (from(middle, 1).isEmpty()) {
                    above = middle;
                } else {
                    below = middle;
                }
            }
            List<Received> found = List.of();
            for (long back = max; ; back *= 2) { // ids of messages that are gone are left out
                long begin = Math.max(1, above - back);
                List<Received> some = all(begin, above);
                found = some.subList(Math.max(0, some.size() - max), some.size());
                if (found.size() == max || begin == 1 || back > 100L * AT_ONCE) {
                    return found;
                }
            }
        }

        private List<Received> all(long begin, long end) throws InterruptedException {
            var all = new ArrayList<Received>();
            long next = begin;
            while (next < end) {
                List<Received> some = from(next, AT_ONCE);
                if (some.isEmpty()) {
                    break;
                }
                all.addAll(some);
                next = after(some);
            }
            return all;
        }

        void print(Output out, List<Received> some) {
            if (out.isJson()) {
                out.lines(some.stream().map(Received::line).toList());
                return;
            }
            var rows = new ArrayList<List<String>>();
            if (!headed && !some.isEmpty()) {
                headed = true;
                rows.add(
                        dead
                                ? List.of("ID", "AGE", "DELIVERIES", "REASON", "ERROR", "BODY")
                                : List.of("ID", "AGE", "STATE", "DELIVERIES", "BODY"));
            }
            for (Received each : some) {
                String deliveries = Output.orDash(each.text("deliveryCount"));
                rows.add(
                        dead
                                ? List.of(
                                        each.id(),
                                        each.ago("sentAt"),
                                        deliveries,
                                        each.text("reason"),
                                        Output.orDash(Received.harmless(each.text("error"))),
                                        each.shown(false))
                                : List.of(
                                        each.id(),
                                        each.ago("sentAt"),
                                        each.text("state"),
                                        deliveries,
                                        each.shown(false)));
            }
            if (!rows.isEmpty()) {
                out.lines(Output.table(rows));
            }
        }
    }
}
