package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.capacity.Violations.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A small queue, and a small tenant in the workload's first queue. Both must go on when the workload is refused. */
final class Neighbors {
    static final String HEALTHY = "healthy";

    private static final int SENDS = 10;

    /** A tenant counts as small only beside others that hold far more. */
    private static final int LARGE_TENANT_MESSAGES = 20 * SENDS;

    /** About what the healthy queue holds with its keys and the first pages of its tables, and as much again. */
    private static final long SMALL_QUEUE_BYTES = 8_000;

    private final Shape shape;
    private final RaftQueueClient client;
    private final Ledger ledger;
    private final Violations violations;
    private final RaftQueue<byte[]> healthy;
    private final byte[] payload = Ledger.payload(Long.MAX_VALUE, false, 0);
    private final SendOptions ofTenant;
    private Topology.Target shared;
    private long firstId;
    private int keys;
    private boolean smallerThanOthers;

    Neighbors(Shape shape, RaftQueueClient client, Ledger ledger, Violations violations) {
        this.shape = shape;
        this.client = client;
        this.ledger = ledger;
        this.violations = violations;
        SendOptions typed = SendOptions.none().header(Topology.TYPE, "0");
        ofTenant = shape.has(Size.TENANTS) ? typed.tenant(HEALTHY) : typed;
        healthy = client.queue(HEALTHY, PayloadCodec.bytes());
        healthy.sendAll(
                Collections.nCopies(shape.get(Setup.HEALTHY_KEYS), payload), any -> withNewKey(SendOptions.none()));
        healthy.purge();
    }

    /** Stores a key in the queue that the tenant will share. */
    void moveInto(Topology.Target target) {
        shared = target;
        firstId = sendAsTenant(ofTenant.key("first"));
        Drain.take(client.queue(shared.receivers().get(0).get(0), PayloadCodec.bytes()), 1, ledger);
    }

    /** If no queue of the workload can outgrow the healthy one, then its keys have no better claim to the heap than theirs. */
    void setRoomOfOtherQueues(long bytesEach) {
        smallerThanOthers = bytesEach > SMALL_QUEUE_BYTES;
    }

    private SendOptions withNewKey(SendOptions options) {
        return options.key("healthy" + keys++);
    }

    private long sendAsTenant(SendOptions options) {
        long id = client.queue(shared.name(), PayloadCodec.bytes()).send(payload, options);
        shared.receivers().get(0).forEach(receiver -> ledger.confirmed(receiver, payload));
        return id;
    }

    void checkQueue(String when) {
        violations.check(Invariant.NEIGHBORS, "the healthy queue " + when, this::useQueue);
    }

    /** Includes the retry of a key, so the clock must not have been skipped. */
    void check(String when, Wire wire, long messagesPerTenant) {
        checkQueue(when);
        violations.eventually(
                Invariant.NEIGHBORS,
                "its long poll " + when,
                Duration.ofSeconds(8),
                () -> assertThat(wire.call("POST /queues/" + HEALTHY + "/receive?wait=1ms"))
                        .startsWith("HTTP/1.1 20"));
        violations.check(
                Invariant.NEIGHBORS,
                "the retry of a stored key " + when,
                () -> assertThat(client.queue(shared.name(), PayloadCodec.bytes())
                                .send(payload, ofTenant.key("first")))
                        .isEqualTo(firstId));
        if (shape.has(Size.TENANTS) && messagesPerTenant >= LARGE_TENANT_MESSAGES) {
            violations.check(Invariant.NEIGHBORS, "the healthy tenant " + when, this::useTenant);
        }
    }

    private void useQueue() throws InterruptedException {
        for (int i = 0; i < SENDS; i++) {
            healthy.send(
                    payload, i % 2 == 0 || !smallerThanOthers ? SendOptions.none() : withNewKey(SendOptions.none()));
            Delivery<byte[]> delivery = healthy.lease(Duration.ofSeconds(10));
            assertThat(delivery).as("the lease of a ready message").isNotNull();
            delivery.ack();
        }
    }

    /** Tenants take turns, so a message of the healthy one must be among the next two rounds. */
    private void useTenant() {
        for (int i = 0; i < SENDS; i++) {
            sendAsTenant(
                    i % 2 == 0
                            ? ofTenant
                            : withNewKey(ofTenant).priority(shape.has(MessageOption.PRIORITIZED) ? 9 : 0));
        }
        RaftQueue<byte[]> queue = client.queue(shared.receivers().get(0).get(0), PayloadCodec.bytes());
        var served = new ArrayList<String>();
        int round = shape.get(Size.TENANTS) + 2;
        while (!served.contains(HEALTHY)) {
            assertThat(served.size())
                    .as("the messages ahead of the healthy tenant")
                    .isLessThan(2 * round);
            List<Message<byte[]>> taken = Drain.take(queue, Math.min(round, Drain.MAX_FETCH), ledger);
            assertThat(taken).isNotEmpty();
            taken.forEach(message -> served.add(message.tenant()));
        }
    }
}
