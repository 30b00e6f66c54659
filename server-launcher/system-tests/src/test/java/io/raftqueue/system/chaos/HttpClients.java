package io.raftqueue.system.chaos;

import io.raftqueue.system.chaos.HistoryWriter.Outcome;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.NotConnectedException;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A process with HTTP clients for every node: two producers and one consumer each, using the comment API and the queue
 * API equally. It runs where it can reach every node during a partition. Producers time out quickly. Consumers wait as
 * long as they can, because only a response tells them what happened to the message. Additional clients use private
 * queues, or send with idempotency keys to workers that lease.
 */
public final class HttpClients {
    private static final int SEND_TIMEOUT_MILLIS = 8_000;
    private static final int TAKE_TIMEOUT_MILLIS = 90_000;
    private static final long PRIVATE_QUEUE_PAUSE_MILLIS = 200;
    /** In every run of this many takes, the first few half-close the connection right after the request. */
    private static final int HALF_CLOSE_PERIOD = 1_000;

    private static final int HALF_CLOSED_TAKES = 10;
    /** The number of workers, and also of the producers that send to them. */
    private static final int WORKERS = 3;

    private static final long ERROR_BACKOFF_MILLIS = 100;
    private static final long CONNECT_BACKOFF_MILLIS = 300;

    private final HistoryWriter history;
    private final AtomicLong values;
    private final Throttle pace;
    private final Throttle takePace;

    private HttpClients(HistoryWriter history, long firstValue, int perSecond) {
        this.history = history;
        this.values = new AtomicLong(firstValue);
        this.pace = new Throttle(perSecond);
        this.takePace = Throttle.forTakes(perSecond);
    }

    /** Flags: -history=FILE -stop=FILE -first=VALUE -rate=SENDS_PER_SECOND -nodes=HOST:PORT,… */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Map<String, String> flags = flags(arguments);
        Clients.exitWithParent();
        try (var history = new HistoryWriter(Path.of(flags.get("-history")))) {
            var clients = new Clients(Path.of(flags.get("-stop")), history);
            var http =
                    new HttpClients(history, Long.parseLong(flags.get("-first")), Integer.parseInt(flags.get("-rate")));
            List<String> nodes = List.of(flags.get("-nodes").split(",", -1));
            for (String node : nodes) {
                clients.run("comments to " + node, http.sender(node, "/send?timeout=5s"));
                clients.run("messages to " + node, http.sender(node, "/queues/default/messages?timeout=5s"));
                clients.run("takes from " + node, http.taker(node));
            }
            for (String owner : List.of("left", "right")) {
                var queue = new PrivateQueueClient(owner, nodes, history);
                clients.run("queues of " + owner, () -> {
                    Clients.pause(PRIVATE_QUEUE_PAUSE_MILLIS);
                    queue.runOnce();
                });
            }
            var leased = new LeasedQueue(nodes, history);
            leased.create();
            for (int i = 1; i <= WORKERS; i++) {
                clients.run("sends with keys " + i, leased.sender(i));
                clients.run("worker " + i, leased.worker(i));
            }
            clients.run("redrives", new RedrivenQueue(nodes, history)::runRound);
            clients.awaitStop(leased::finish);
        }
    }

    static Map<String, String> flags(String[] arguments) {
        return Stream.of(arguments)
                .map(argument -> argument.split("=", 2))
                .collect(Collectors.toMap(flag -> flag[0], flag -> flag.length > 1 ? flag[1] : ""));
    }

    private Clients.Step sender(String node, String path) {
        var connection = new HttpConnection(node);
        return () -> {
            pace.acquire();
            send(connection, path, values.incrementAndGet());
        };
    }

    private void send(HttpConnection connection, String path, long value) {
        history.sendStarted(value);
        try {
            Response response =
                    connection.exchange("POST", path, "{\"content\":\"" + value + "\"}", SEND_TIMEOUT_MILLIS);
            history.sendEnded(value, response.status() == 201 ? Outcome.DONE : outcome(response));
            if (response.status() != 201) {
                Clients.pause(ERROR_BACKOFF_MILLIS);
            }
        } catch (NotConnectedException e) {
            history.sendEnded(value, Outcome.NOT_APPLIED);
            Clients.pause(CONNECT_BACKOFF_MILLIS);
        } catch (IOException e) {
            history.sendEnded(value, Outcome.UNKNOWN);
        }
    }

    /** Derives the outcome from the problem type, which says whether the request may have been applied. */
    private static Outcome outcome(Response response) {
        return response.isNotApplied() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
    }

    private Clients.Step taker(String node) {
        var connection = new HttpConnection(node);
        var round = new AtomicLong();
        return () -> {
            takePace.acquire();
            if (round.incrementAndGet() % HALF_CLOSE_PERIOD < HALF_CLOSED_TAKES) {
                take(() -> connection.exchangeHalfClosed(
                        "POST", "/queues/default/receive?max=1&timeout=60s&wait=1s", TAKE_TIMEOUT_MILLIS));
            } else if (round.get() % 2 == 0) {
                take(() -> connection.exchange("GET", "/recieve?timeout=60s", "", TAKE_TIMEOUT_MILLIS));
            } else {
                take(() -> connection.exchange(
                        "POST", "/queues/default/receive?max=1&timeout=60s", "", TAKE_TIMEOUT_MILLIS));
            }
        };
    }

    private interface Exchange {
        Response execute() throws IOException;
    }

    private void take(Exchange exchange) {
        long number = history.takeStarted();
        try {
            Response response = exchange.execute();
            List<Long> taken = response.numbers();
            if (response.status() == 200 && !taken.isEmpty()) {
                history.took(number, taken.get(0));
            } else if (response.status() == 204 || response.status() == 200) {
                history.foundEmpty(number);
            } else {
                history.takeFailed(number, outcome(response));
                Clients.pause(ERROR_BACKOFF_MILLIS);
            }
        } catch (NotConnectedException e) {
            history.takeFailed(number, Outcome.NOT_SENT);
            Clients.pause(CONNECT_BACKOFF_MILLIS);
        } catch (SocketTimeoutException e) {
            history.takeFailed(number, Outcome.UNKNOWN);
        } catch (IOException e) {
            history.takeFailed(number, Outcome.INTERRUPTED);
            Clients.pause(ERROR_BACKOFF_MILLIS);
        }
    }
}
