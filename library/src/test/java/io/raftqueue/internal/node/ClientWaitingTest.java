package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How a client waits for messages: the node leases into a waiting request, or only signals. */
@Timeout(60)
class ClientWaitingTest extends BalancerTestBase {
    private static final Duration LONG = Duration.ofHours(1);

    private final RaftQueueClient client = Loopback.connect(balancer.address());
    private final RaftQueue<String> orders = client.queue("orders", PayloadCodec.string());
    private final AtomicInteger waits = new AtomicInteger();
    private final AtomicInteger writes = new AtomicInteger();

    @AfterEach
    void close() {
        client.close();
    }

    private static boolean isWaitingLease(byte[] request) {
        return decode(request) instanceof ClientRequest.AwaitDemand poll
                && poll.added().stream().anyMatch(demand -> demand.lease() != null);
    }

    /** Like HAProxy by default, this does not tell the node when the client disconnects. */
    @Override
    byte[] forward(int connection, byte[] request) throws IOException {
        waits.addAndGet(isWaitingLease(request) ? 1 : 0);
        writes.addAndGet(contains(request, APPLY) ? 1 : 0);
        return super.forward(connection, request);
    }

    /** A node confirms a wait with a read barrier shortly after it has begun, as it does a request for stats. */
    private void awaitWaitingOnTheNode() {
        await().until(() -> waits.get() > 0);
        await().until(() -> fixture.replica.barriers.get() >= 2);
    }

    @Test
    void messageArrivesInTheResponseToTheWait() {
        var delivery = orders.leaseAsync(1, LONG);
        awaitWaitingOnTheNode();
        fixture.queue().send("a");

        assertThat(delivery.join().all()).map(Delivery::payload).containsExactly("a");
        assertThat(writes).hasValue(0);
    }

    @Test
    void lostResponseIsRecoveredWithoutASecondDelivery() {
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            return isWaitingLease(request) ? StubServer.proxyResponse(502) : response;
        };
        var delivery = orders.leaseAsync(1, LONG);
        awaitWaitingOnTheNode();
        fixture.queue().send("a");

        assertThat(delivery.join().all()).map(Delivery::deliveryCount).containsExactly(1);
    }

    @Test
    void waitThatOutlivesItsWorkerLeasesNothing() {
        orders.subscribe(4, delivery -> {});
        awaitWaitingOnTheNode();
        client.close();
        assertThat(fixture.node.hasWaitingConsumers("orders")).isFalse();
        fixture.queue().send("a");

        assertThat(fixture.node.queueStats("orders").leased()).isZero();
        assertThat(fixture.queue().poll()).isEqualTo("a");
    }

    @Test
    void closedWorkerHasReturnedTheMessagesOfItsCancelledWait() {
        var leased = new CompletableFuture<Void>();
        var closed = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            if (isWaitingLease(request)) {
                leased.complete(null);
                closed.join();
            }
            return response;
        };
        Worker worker = orders.subscribe(4, delivery -> {});
        awaitWaitingOnTheNode();
        fixture.queue().send("a");
        leased.join();

        worker.close();
        long stillLeased = fixture.node.queueStats("orders").leased();
        closed.complete(null);

        assertThat(stillLeased).isZero();
    }

    @Test
    void deadClientCannotUseUpALowDeliveryLimit() {
        fixture.queue().configure(settings -> settings.maxDeliveries(1));
        var leasedAtResponse = new CompletableFuture<Long>();
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            if (isWaitingLease(request)) {
                leasedAtResponse.complete(fixture.node.queueStats("orders").leased());
            }
            return response;
        };
        var delivery = orders.leaseAsync(1, LONG);
        awaitWaitingOnTheNode();
        fixture.queue().send("a");

        assertThat(leasedAtResponse.join()).isZero();
        assertThat(delivery.join().all()).map(Delivery::payload).containsExactly("a");
    }

    @Test
    void pollGetsItsResultWhileALeaseWaits() {
        var waiting = orders.leaseAsync(1, LONG);
        awaitWaitingOnTheNode();

        assertThat(orders.leaseAsync(1, Duration.ZERO).join().all()).isEmpty();
        assertThat(waiting).isNotDone();
    }

    @Test
    @Tag("gate")
    void leaseTimeStartsWhenTheMessageArrives() throws InterruptedException {
        fixture.queue().configure(settings -> settings.lease(Duration.ofSeconds(2)));
        BlockingQueue<Integer> writesBeforeHandler = new LinkedBlockingQueue<>();
        try (Worker unused = orders.subscribe(1, delivery -> writesBeforeHandler.add(writes.get()))) {
            awaitWaitingOnTheNode();
            await().during(Duration.ofMillis(2_200)).until(writesBeforeHandler::isEmpty);
            fixture.queue().send("a");

            assertThat(writesBeforeHandler.take()).as("extensions").isZero();
        }
    }

    @Test
    @Tag("gate")
    void waitingForManyQueuesTakesFewThreads() {
        try (RaftQueueClient direct = Loopback.connect(http.address())) {
            BlockingQueue<String> handled = new LinkedBlockingQueue<>();
            for (int i = 0; i < 990; i++) {
                direct.queue("q" + i, PayloadCodec.string()).subscribe(1, delivery -> handled.add(delivery.payload()));
            }
            String prefix =
                    "raftqueue-" + direct.queue("q0", String.class).node().id() + "-";
            for (int i = 0; i < 990; i += 33) {
                fixture.queue("q" + i, PayloadCodec.string()).send("m" + i);
            }

            await().until(() -> handled.size() == 30);
            await().until(() -> Threads.named(prefix).size(), threads -> threads > 0 && threads <= 32);
        }
    }

    /** The worker is distant, and its groups deliver one message at a time. */
    @Test
    void acksAndTheNextLeaseShareARequest() throws InterruptedException {
        var shared = new CountDownLatch(20);
        balancer.rule = (connection, request) -> {
            if (isAckAndLease(decode(request))) {
                shared.countDown();
            }
            return forward(connection, request);
        };
        try (FaultProxy link = new FaultProxy(balancer.address()).delay(Duration.ofMillis(10));
                RaftQueueClient distant = Loopback.connect(link.address())) {
            for (int i = 0; i < 1_000; i++) {
                fixture.queue().send("m", SendOptions.none().group("g" + i % 4));
            }

            distant.queue("orders", PayloadCodec.string()).subscribe(8, delivery -> {});

            assertThat(shared.await(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static boolean isAckAndLease(ClientRequest request) {
        List<Command> commands =
                request instanceof ClientRequest.Apply apply ? apply.batch().commands() : List.of();
        return commands.size() == 2
                && commands.get(0) instanceof DeliveryCommand.Ack
                && commands.get(1) instanceof DeliveryCommand.Lease;
    }
}
