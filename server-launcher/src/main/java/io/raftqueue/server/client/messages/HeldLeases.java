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
    public static final Duration USUAL = Duration.ofSeconds(30);

    private static final Duration LAST_STEP = Duration.ofSeconds(10);
    private static final long SHORTEST_TRY_MILLIS = 1_000;
    private static final long LOOK_MILLIS = 500;

    private final Set<Received> held = Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));
    private final Duration lease;
    private final ClusterClient client;
    private final ClusterClient patient;
    private final String path;

    private volatile Step step = Step.OTHER;
    private volatile int ending;

    /** Whether a response was lost in the last {@link #lease}, leaving messages leased that no consumer holds. */
    private boolean lost;

    /** What the leasing thread is doing. */
    private enum Step {
        WAITS_FOR_SOME,
        SETTLES,
        OTHER
    }

    /**
     * Creates an instance for one leasing thread and any number of settling threads.
     *
     * @param lease how soon a message is redelivered if this process dies
     * @param retryTimeout how long an ack is retried while no node is available
     */
    public HeldLeases(ClusterClient client, String queue, Duration lease, Duration patience) {
        this.client = client;
        this.patient = client.patient(patience);
        this.path = ClusterClient.queue(queue);
        this.lease = lease;
        var keeper = new Thread(this::keep, "leases");
        keeper.setDaemon(true);
        keeper.start();
    }

    /**
     * Leases messages. Returns none on timeout or after a signal.
     *
     * @param wait how long to wait for the first message
     */
    public List<Received> lease(int max, Duration wait) throws InterruptedException {
        return lease(client, max, wait);
    }

    private List<Received> lease(ClusterClient by, int max, Duration wait) throws InterruptedException {
        lost = false;
        step = wait.isZero() ? Step.OTHER : Step.WAITS_FOR_SOME;
        try {
            if (ending != 0) {
                return List.of();
            }
            String query = "?max=" + max + "&wait=" + TimeText.of(wait) + "&lease=" + TimeText.of(lease);
            ClusterClient.Request request =
                    by.post(path + "/lease" + query).repeatable().waiting(wait);
            NodeClient.Answer answer = request.answer();
            if (!answer.isSuccess()) {
                throw request.refused(answer);
            }
            List<Received> some = answer.status() == 204 ? List.of() : Received.of(answer);
            held.addAll(some);
            lost = request.isInDoubt();
            return some;
        } finally {
            step = Step.OTHER;
        }
    }

    /** Like {@link #lease} without a wait, but retries, and does not skip the messages of a lost response. */
    public List<Received> leaseInOrder(int max) throws InterruptedException {
        List<Received> some = lease(patient, max, Duration.ZERO);
        while (lost) {
            giveBack(some);
            long end = System.nanoTime() + 2 * lease.toNanos(); // other consumers' leases may never end
            while (ending == 0 && System.nanoTime() - end < 0 && mayBeLeased()) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
            some = lease(patient, max, Duration.ZERO);
        }
        return some;
    }

    /** Whether the queue has leased messages. Also true if the token may not read the queue's stats. */
    private boolean mayBeLeased() throws InterruptedException {
        return patient.get(path).answer().json().path("leased").asLong(1) > 0;
    }

    /** Renews the held leases for as long as the program runs. */
    private void keep() {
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
    void extend(List<Received> messages) throws InterruptedException {
        // Fail over from a hung server while there is still time to extend. A single server, such as a proxy, is
        // retried.
        Duration time = Duration.ofMillis(Math.max(SHORTEST_TRY_MILLIS, lease.toMillis() / 3));
        for (Received each : messages) {
            try {
                settle(request(client.patient(time), each, "extend?lease=" + TimeText.of(lease))
                        .within(time));
            } catch (CommandFailure e) {
                if (e.isTemporary()) {
                    return; // no node is available, and each message would wait for its own timeout
                }
            }
        }
    }

    private List<Received> held() {
        synchronized (held) {
            return List.copyOf(held);
        }
    }

    /**
     * Makes a signal end the command after its current step: {@link #lease} returns nothing more, and released messages
     * are redelivered immediately. A step that blocks, such as a write to an unread pipe, is aborted after a few
     * seconds or by a second signal.
     */
    public void endOnSignal() {
        Signals.hear(signal -> {
            boolean again = ending != 0;
            ending = Signals.exitCode(signal);
            long began = System.nanoTime();
            try {
                while (!again && step != Step.WAITS_FOR_SOME && System.nanoTime() - began < LAST_STEP.toNanos()) {
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                if (step != Step.SETTLES) { // otherwise the settlement may have been applied
                    giveBack(held());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            Runtime.getRuntime().halt(ending);
        });
    }

    /** Returns the exit code after a signal, or 0 if there was none. */
    public int ending() {
        return ending;
    }

    /**
     * Releases the messages for immediate redelivery. If no node responds, they are redelivered when their leases
     * expire.
     */
    public void giveBack(List<Received> messages) throws InterruptedException {
        try {
            for (Received each : messages) {
                settle(request(client, each, "release"));
                held.remove(each);
            }
        } catch (CommandFailure e) {
            messages.forEach(held::remove);
        }
    }

    /** Acks the messages. Those that have been redelivered in the meantime stay in the queue. */
    void ackAll(List<Received> messages) throws InterruptedException {
        ArrayNode receipts = JsonNodeFactory.instance.arrayNode();
        messages.forEach(each -> receipts.add(each.receipt()));
        step = Step.SETTLES;
        try {
            var unused = patient.post(path + "/deliveries:ack")
                    .repeatable()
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
    public boolean settle(Received message, String how) throws InterruptedException {
        return settle(message, how, "");
    }

    public boolean settle(Received message, String how, String body) throws InterruptedException {
        step = Step.SETTLES;
        try {
            return settle(request(patient, message, how).body(body));
        } finally {
            held.remove(message);
            step = Step.OTHER;
        }
    }

    private ClusterClient.Request request(ClusterClient by, Received message, String how) {
        return by.post(path + "/deliveries/" + message.receipt() + "/" + how).repeatable();
    }

    private static boolean settle(ClusterClient.Request request) throws InterruptedException {
        NodeClient.Answer answer = request.answer();
        if (!answer.isSuccess() && answer.status() != 409) {
            throw request.refused(answer);
        }
        return answer.status() != 409;
    }
}
