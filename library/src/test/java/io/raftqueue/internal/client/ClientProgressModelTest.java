package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.internal.node.fetch.FetchedBytes;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.fetch.LocalConsumers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks in simulated time that a client makes progress. Its wait queues, memory limit and {@link Demands} and the nodes' services
 * are real. A seed chooses the balancer, the messages, and when a node is lost or a proxy repeats a poll.
 *
 * <ul>
 *   <li>While a handler is free, its queue has no ready message, and none that is leased to nobody, for longer than 5 s. For large
 *       messages, time counts only while the client has memory for them.
 *   <li>The client holds no more payload than its limit, plus one message for each poll.
 *   <li>Each message is handled once, as its first delivery.
 * </ul>
 *
 * <p>Repeat a seed with {@code -Dsimulation.seed=7 -Dseeds=1}.
 */
@Tag("deterministic")
@Tag("gate")
class ClientProgressModelTest {
    private static final long BOUND_MILLIS = 5_000;
    private static final long STEP_MILLIS = 50;
    private static final int LARGE = 600_000;
    private static final long MEMORY = 5L * LARGE;
    private static final int MAX_POLLS = 24;
    private static final int LARGE_QUEUES = 40;
    private static final int ROUNDS = 5;
    private static final long ROUND_MILLIS = 12_000;

    private static final byte[] LARGE_PAYLOAD = new byte[LARGE];

    private final List<Listener> listeners = new ArrayList<>();

    @AutoClose
    private DemandSimulation world;

    private SimulatedClientBackend client;
    private LocalConsumers consumers;
    private long heldBytes;

    /** A worker with one handler. Like a real one, it leases again while its ack is in flight. */
    private final class Listener {
        final String queue;
        final boolean large;
        final List<Integer> deliveryCounts = new ArrayList<>();
        int sent;
        int unsettled;
        boolean free;
        long waitedMillis;

        Listener(String queue, boolean large) {
            this.queue = queue;
            this.large = large;
        }

        void send() {
            sent++;
            if (large) {
                var body = new MessageBody(LARGE_PAYLOAD, "", Map.of(), 0, null);
                var unused = world.log.submit(new Command.Send(queue, body), 0);
            } else {
                world.send(List.of(queue), 100);
            }
        }

        void lease() {
            free = true;
            long forever = TimeUnit.DAYS.toNanos(7);
            var caller = new Caller<>(new Lifecycle(), 1, forever, Runnable::run, messages -> messages.get(0));
            var unused = caller.thenAccept(this::handle);
            consumers.enter(queue, FetchMode.LEASE.asWorker(), caller, forever);
        }

        private void handle(FetchedMessage message) {
            free = false;
            waitedMillis = 0;
            unsettled++;
            heldBytes += message.size();
            deliveryCounts.add(message.lease().deliveryCount());
            world.after(large ? 1_000 : world.random.nextInt(20), () -> {
                var delivery = new DeliveryCommand.Delivery(
                        message.id(), message.lease().entry());
                var ack = new DeliveryCommand.Ack(queue, message.queueUid(), List.of(delivery));
                var unused = client.submit(ack, 0).thenRun(() -> {
                    unsettled--;
                    heldBytes -= message.size();
                    consumers.unsettled.release(message);
                });
                lease();
            });
        }

        void check() {
            ReplicatedQueueStats stats = world.log.queueStats(queue);
            boolean owed =
                    stats != null && (stats.depth() > 0 || stats.deliveries().leased() > unsettled);
            if (!free || !owed) {
                waitedMillis = 0;
            } else if (!large || heldBytes < LARGE) {
                waitedMillis += STEP_MILLIS;
            }
            if (waitedMillis > BOUND_MILLIS) {
                throw new AssertionError(
                        "at " + world.clock.elapsed() + ", the handler of " + queue + " is idle beside " + stats.depth()
                                + " ready and " + stats.deliveries().leased() + " leased messages");
            }
        }
    }

    static IntStream seeds() {
        int first = Integer.getInteger("simulation.seed", 1);
        return IntStream.range(first, first + Integer.getInteger("seeds", 8));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void readyMessageReachesAFreeHandler(int seed) {
        world = new DemandSimulation(Long.hashCode(seed * 0x9E3779B97F4A7C15L), 3, 256 << 20);
        world.jitterMillis = world.random.nextInt(15);
        world.balancer = () -> world.random.nextInt(3);
        var proxy = new SimulatedProxy(world, seed % 2 == 0);
        connect(proxy);
        int smallQueues = List.of(1, 3, 30).get(world.random.nextInt(3));
        int largeQueues = seed % 4 < 2 ? LARGE_QUEUES : 0;
        for (int i = 0; i < smallQueues + largeQueues; i++) {
            listeners.add(new Listener("q" + i, i >= smallQueues));
        }
        listeners.forEach(Listener::lease);

        long burstAt = world.random.nextLong(ROUNDS * ROUND_MILLIS);
        long spacing = List.of(0, 30, 60).get(world.random.nextInt(3));
        for (int i = 0; i < largeQueues; i++) {
            world.after(burstAt + i * spacing, listeners.get(smallQueues + i)::send);
        }
        for (int round = 0; round < ROUNDS; round++) {
            long faultAt = round * ROUND_MILLIS + world.random.nextLong(ROUND_MILLIS / 3);
            world.after(faultAt, () -> inject(proxy));
            // Later messages would hide a stall, so a few follow each fault, and then none.
            for (int left = 1 + world.random.nextInt(3 * smallQueues); left > 0; left--) {
                long at = Math.max(0, faultAt + world.random.nextLong(-300, 700));
                world.after(at, listeners.get(world.random.nextInt(smallQueues))::send);
            }
        }

        for (long millis = 0; millis < (ROUNDS + 2) * ROUND_MILLIS; millis += STEP_MILLIS) {
            world.run(STEP_MILLIS);
            listeners.forEach(Listener::check);
            assertThat(heldBytes).as("the payload that the client holds").isLessThan(MEMORY + MAX_POLLS * LARGE);
        }
        for (Listener listener : listeners) {
            assertThat(listener.deliveryCounts)
                    .as(listener.queue)
                    .hasSize(listener.sent)
                    .allMatch(count -> count == 1);
        }
    }

    /** The waiting polls have no reservation, so they must have ended before the memory is nearly used up. */
    @Test
    void burstStaysWithinTheLimitIfHalfOfTheMemoryWasInUse() {
        world = new DemandSimulation(1, 1, 256 << 20);
        world.balancer = () -> 0;
        connect(new SimulatedProxy(world, false));
        IntStream.range(0, 10).forEach(i -> listeners.add(new Listener("q" + i, true)));
        listeners.forEach(Listener::lease);
        world.run(500);
        for (Listener listener : listeners.subList(0, 3)) {
            listener.send();
            world.run(150);
        }

        listeners.subList(3, 10).forEach(Listener::send);
        world.run(300);

        assertThat(heldBytes).isBetween(4L * LARGE, MEMORY + LARGE / 2);
    }

    @Test
    void largeJobsLeaveMemoryToAnotherQueue() {
        world = new DemandSimulation(1, 1, 256 << 20);
        world.balancer = () -> 0;
        connect(new SimulatedProxy(world, false));
        IntStream.range(0, 10).forEach(i -> listeners.add(new Listener("jobs", true)));
        listeners.forEach(Listener::send);
        listeners.forEach(Listener::lease);
        world.run(400);
        assertThat(heldBytes).isGreaterThan(MEMORY / 2);

        var other = new Listener("subjobs", true);
        other.send();
        other.lease();
        world.run(400);

        assertThat(other.deliveryCounts).as("before the first job ends").hasSize(1);
    }

    private void connect(SimulatedProxy proxy) {
        client = new SimulatedClientBackend(world, proxy);
        consumers = new LocalConsumers(
                client,
                world.clock.newSteppedScheduler(),
                Runnable::run,
                LARGE,
                new FetchedBytes(MEMORY, new HeapBudget(1L << 40).share()));
    }

    private void inject(SimulatedProxy proxy) {
        int fault = world.random.nextInt(3);
        if (fault == 0) {
            proxy.swallowNextResponse();
        } else {
            proxy.lose(world.random.nextInt(3), fault == 1);
        }
    }
}
