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
 * Leases messages of one queue, keeps them for as long as they are worked on, and settles them. All of it can be repeated: at
 * worst a message comes again.
 */
public final class HeldLeases {
    /** How long others wait for what a command had when it was killed. */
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

    /** Whether an answer was lost in the last {@link #lease}: its messages are leased to nobody. */
    private boolean lost;

    /** Where the thread that leases is. */
    private enum Step {
        WAITS_FOR_SOME,
        SETTLES,
        OTHER
    }

    /**
     * For one thread that leases, and any that settle.
     *
     * @param lease after how long others get a message when this machine dies
     * @param patience for how long an ack is tried, while no node can take it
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
     * None if none came in time, or after a signal.
     *
     * @param wait for the first one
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

    /** As {@link #lease} without a wait, but with patience, and it does not pass over the messages of an answer that was lost. */
    public List<Received> leaseInOrder(int max) throws InterruptedException {
        List<Received> some = lease(patient, max, Duration.ZERO);
        while (lost) {
            giveBack(some);
            long end = System.nanoTime() + 2 * lease.toNanos(); // the leases of others may never end
            while (ending == 0 && System.nanoTime() - end < 0 && mayBeLeased()) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
            some = lease(patient, max, Duration.ZERO);
        }
        return some;
    }

    /** Also if the token may not look. */
    private boolean mayBeLeased() throws InterruptedException {
        return patient.get(path).answer().json().path("leased").asLong(1) > 0;
    }

    /** Extends what is held, for as long as this program runs. */
    private void keep() {
        while (true) {
            try {
                TimeUnit.NANOSECONDS.sleep(lease.toNanos() / 3);
                extend(held());
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException | Error e) {
                // Such as a moment without memory. The next try is soon, and the lease is three times as long.
            }
        }
    }

    /**
     * As far as that is possible now. One that is refused does not keep the others from it, as after a restore, when older
     * receipts are not valid any more.
     */
    void extend(List<Received> messages) throws InterruptedException {
        // A frozen server has to be left while another one can still extend. The only one, such as a proxy, is asked
        // again.
        Duration time = Duration.ofMillis(Math.max(SHORTEST_TRY_MILLIS, lease.toMillis() / 3));
        for (Received each : messages) {
            try {
                settle(request(client.patient(time), each, "extend?lease=" + TimeText.of(lease))
                        .within(time));
            } catch (CommandFailure e) {
                if (e.isTemporary()) {
                    return; // no node serves, and each message would wait for an answer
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
     * From now on a signal ends the command after the step that it is in: {@link #lease} returns nothing more, and others get
     * at once what is given back. What it cannot end, such as a pipe that nobody reads, ends after some seconds, or by a second
     * signal.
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
                if (step != Step.SETTLES) { // else it may be done
                    giveBack(held());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            Runtime.getRuntime().halt(ending);
        });
    }

    /** The exit code after a signal; 0 if there was none. */
    public int ending() {
        return ending;
    }

    /** Others get them at once, if a node answers. Else they get them when the leases end. */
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

    /** Removes them. Those that others have by now stay. */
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
     * Ends a lease.
     *
     * @param how the end of the path, with a query
     * @return false if the message is no longer this one's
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
