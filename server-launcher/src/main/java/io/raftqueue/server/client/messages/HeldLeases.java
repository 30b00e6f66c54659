package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.internal.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Signals;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Leases messages from one queue, renews the leases during processing, and settles them. Every operation is safe to
 * retry: at worst a message is redelivered.
 */
public final class HeldLeases {
    /** The default lease, which is how long redelivery takes after a command is killed. */
    public static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
    private static final long MIN_ATTEMPT_MILLIS = 1_000;
    private static final long POLL_MILLIS = 500;

    private final Set<ReceivedMessage> held =
            Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));
    private final Duration lease;
    private final ClusterClient client;
    private final ClusterClient retryingClient;
    private final String path;

    private volatile Step step = Step.OTHER;
    private volatile int signalExitCode;

    /** Whether a response was lost in the last {@link #lease}, leaving messages leased that no consumer holds. */
    private boolean responseLost;

    /** What the leasing thread is doing. */
    private enum Step {
        WAITING,
        SETTLING,
        OTHER
    }

    /**
     * Creates an instance for one leasing thread and any number of settling threads.
     *
     * @param lease how soon a message is redelivered if this process dies
     * @param retryTimeout how long an ack is retried while no node is available
     */
    public HeldLeases(ClusterClient client, String queue, Duration lease, Duration retryTimeout) {
        this.client = client;
        this.retryingClient = client.retryingFor(retryTimeout);
        this.path = ClusterClient.queue(queue);
        this.lease = lease;
        var renewer = new Thread(this::renewLoop, "leases");
        renewer.setDaemon(true);
        renewer.start();
    }

    /**
     * Leases messages. Returns none on timeout or after a signal.
     *
     * @param wait how long to wait for the first message
     */
    public List<ReceivedMessage> lease(int max, Duration wait) throws InterruptedException {
        return lease(client, max, wait);
    }

    private List<ReceivedMessage> lease(ClusterClient via, int max, Duration wait) throws InterruptedException {
        responseLost = false;
        step = wait.isZero() ? Step.OTHER : Step.WAITING;
        try {
            if (signalExitCode != 0) {
                return List.of();
            }
            String query = "?max=" + max + "&wait=" + TimeText.of(wait) + "&lease=" + TimeText.of(lease);
            ClusterClient.Request request =
                    via.post(path + "/lease" + query).idempotent().extendTimeout(wait);
            NodeClient.Response response = request.execute();
            if (!response.isSuccess()) {
                throw request.toFailure(response);
            }
            List<ReceivedMessage> leased = response.status() == 204 ? List.of() : ReceivedMessage.of(response);
            held.addAll(leased);
            responseLost = request.isOutcomeUnknown();
            return leased;
        } finally {
            step = Step.OTHER;
        }
    }

    /** Like {@link #lease} without a wait, but retries, and does not skip the messages of a lost response. */
    public List<ReceivedMessage> leaseInOrder(int max) throws InterruptedException {
        List<ReceivedMessage> leased = lease(retryingClient, max, Duration.ZERO);
        while (responseLost) {
            release(leased);
            long deadline = System.nanoTime() + 2 * lease.toNanos(); // other consumers' leases may never end
            while (signalExitCode == 0 && System.nanoTime() - deadline < 0 && mayBeLeased()) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            leased = lease(retryingClient, max, Duration.ZERO);
        }
        return leased;
    }

    /** Whether the queue has leased messages. Also true if the token may not read the queue's stats. */
    private boolean mayBeLeased() throws InterruptedException {
        return retryingClient.get(path).execute().json().path("leased").asLong(1) > 0;
    }

    /** Renews the held leases for as long as the program runs. */
    private void renewLoop() {
        while (true) {
            try {
                TimeUnit.NANOSECONDS.sleep(lease.toNanos() / 3);
                extend(held());
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException | Error e) {
                // For example, briefly out of memory. The next attempt comes after a third of the lease.
            }
        }
    }

    /**
     * Extends the leases, best effort. One rejection does not stop the others; after a restore, for example, older
     * receipts are invalid.
     */
    void extend(List<ReceivedMessage> messages) throws InterruptedException {
        // Fail over from a hung server while there is still time to extend. A single server, such as a proxy, is
        // retried.
        Duration time = Duration.ofMillis(Math.max(MIN_ATTEMPT_MILLIS, lease.toMillis() / 3));
        for (ReceivedMessage message : messages) {
            try {
                settle(request(client.retryingFor(time), message, "extend?lease=" + TimeText.of(lease))
                        .limitTimeout(time));
            } catch (CommandFailure e) {
                if (e.isTemporary()) {
                    return; // no node is available, and each message would wait for its own timeout
                }
            }
        }
    }

    private List<ReceivedMessage> held() {
        synchronized (held) {
            return List.copyOf(held);
        }
    }

    /**
     * Makes a signal end the command after its current step: {@link #lease} returns nothing more, and released messages
     * are redelivered immediately. A step that blocks, such as a write to an unread pipe, is aborted after a few
     * seconds or by a second signal.
     */
    public void exitOnSignal() {
        Signals.onSignal(signal -> {
            boolean secondSignal = signalExitCode != 0;
            signalExitCode = Signals.exitCode(signal);
            long startNanos = System.nanoTime();
            try {
                while (!secondSignal
                        && step != Step.WAITING
                        && System.nanoTime() - startNanos < SHUTDOWN_TIMEOUT.toNanos()) {
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                if (step != Step.SETTLING) { // otherwise the settlement may have been applied
                    release(held());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            Runtime.getRuntime().halt(signalExitCode);
        });
    }

    /** Returns the exit code after a signal, or 0 if there was none. */
    public int signalExitCode() {
        return signalExitCode;
    }

    /**
     * Releases the messages for immediate redelivery. If no node responds, they are redelivered when their leases
     * expire.
     */
    public void release(List<ReceivedMessage> messages) throws InterruptedException {
        try {
            for (ReceivedMessage message : messages) {
                settle(request(client, message, "release"));
                held.remove(message);
            }
        } catch (CommandFailure e) {
            messages.forEach(held::remove);
        }
    }

    /** Acks the messages. Those that have been redelivered in the meantime stay in the queue. */
    void ackAll(List<ReceivedMessage> messages) throws InterruptedException {
        ArrayNode receipts = JsonNodeFactory.instance.arrayNode();
        messages.forEach(message -> receipts.add(message.receipt()));
        step = Step.SETTLING;
        try {
            var unused = retryingClient
                    .post(path + "/deliveries:ack")
                    .idempotent()
                    .body("{\"receipts\":" + receipts + "}")
                    .json();
        } finally {
            messages.forEach(held::remove);
            step = Step.OTHER;
        }
    }

    /**
     * Settles a delivery.
     *
     * @param action the last path segment, with a query
     * @return false if the lease was lost
     */
    public boolean settle(ReceivedMessage message, String action) throws InterruptedException {
        return settle(message, action, "");
    }

    public boolean settle(ReceivedMessage message, String action, String body) throws InterruptedException {
        step = Step.SETTLING;
        try {
            return settle(request(retryingClient, message, action).body(body));
        } finally {
            held.remove(message);
            step = Step.OTHER;
        }
    }

    private ClusterClient.Request request(ClusterClient via, ReceivedMessage message, String action) {
        return via.post(path + "/deliveries/" + message.receipt() + "/" + action)
                .idempotent();
    }

    private static boolean settle(ClusterClient.Request request) throws InterruptedException {
        NodeClient.Response response = request.execute();
        if (!response.isSuccess() && response.status() != 409) {
            throw request.toFailure(response);
        }
        return response.status() != 409;
    }
}
