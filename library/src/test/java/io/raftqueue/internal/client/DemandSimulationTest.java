package io.raftqueue.internal.client;

import static io.raftqueue.internal.client.DemandSimulation.COMMIT_MILLIS;
import static io.raftqueue.internal.client.DemandSimulation.ROUND_TRIP_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.client.DemandSimulation.Client;
import io.raftqueue.internal.client.DemandSimulation.Fault;
import io.raftqueue.internal.client.DemandSimulation.Handled;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the round trips, commits and bytes between a send and its handler. Latencies begin when the send reaches a node. */
@Tag("deterministic")
@Tag("heavy")
class DemandSimulationTest {
    /** The commit of the send, and the way to the client. */
    private static final long FLOOR_MILLIS = COMMIT_MILLIS + ROUND_TRIP_MILLIS / 2;

    private static final long FETCH_MILLIS = COMMIT_MILLIS + ROUND_TRIP_MILLIS;

    @AutoClose
    private DemandSimulation world;

    private List<String> queues;

    private Client start(int seed, int nodes, int queueCount) {
        world = new DemandSimulation(seed, nodes, 256 << 20);
        world.balancer = () -> world.random.nextInt(nodes);
        queues = IntStream.range(0, queueCount).mapToObj(i -> "q" + i).toList();
        var body = new MessageBody(new byte[1], "", Map.of(), 0, null);
        queues.forEach(
                queue -> world.log.submitTogether(List.of(new Command.Send(queue, body), new Command.Purge(queue)), 0));
        Client client = world.listen(queues);
        world.run(1_000);
        world.entries = 0;
        world.polls = 0;
        world.pollBytes = 0;
        return client;
    }

    private void sendInTurn(int messages, long intervalMillis) {
        for (int i = 0; i < messages; i++) {
            world.send(List.of(queues.get(i % queues.size())), 100);
            world.run(intervalMillis);
        }
        world.run(1_000);
    }

    private void assertHandledWithin(int messages, long millis) {
        assertThat(world.handled.size()).isEqualTo(messages);
        assertThat(world.handled.stream()
                        .mapToLong(Handled::latencyMillis)
                        .max()
                        .orElseThrow())
                .isLessThanOrEqualTo(millis);
    }

    private int waiting(String queue) {
        return world.nodes.stream().mapToInt(node -> node.waitingClients(queue)).sum();
    }

    @ParameterizedTest
    @CsvSource({"1, 25", "50, 5", "2000, 5"})
    void messageSharesTheCommitOfItsSendAndCostsOneSmallPoll(int queueCount, int intervalMillis) {
        start(1, 1, queueCount);

        sendInTurn(200, intervalMillis);

        assertHandledWithin(200, FLOOR_MILLIS);
        assertThat(world.entries).isEqualTo(200);
        assertThat(world.polls).isEqualTo(200);
        assertThat(world.pollBytes / 200).isLessThan(450);
    }

    @Test
    @Tag("gate")
    void tenThousandQueuesCostAMessageNoMore() {
        messageSharesTheCommitOfItsSendAndCostsOneSmallPoll(10_000, 5);
    }

    @Test
    void messagesThatOutnumberThePollsWaitOneRoundTrip() {
        start(1, 1, 500);

        sendInTurn(500, 1);

        assertHandledWithin(500, FLOOR_MILLIS + FETCH_MILLIS);
    }

    @Test
    void oneResponseServesEveryReadyQueue() {
        start(1, 1, 500);

        world.send(queues, 100);
        world.run(1_000);

        assertHandledWithin(500, FLOOR_MILLIS + FETCH_MILLIS);
        assertThat(world.handled)
                .filteredOn(each -> each.latencyMillis() == FLOOR_MILLIS)
                .hasSize(64);
    }

    @Test
    void responseKeepsItsBudgetOfBytes() {
        start(1, 1, 10);

        world.send(queues, 300 << 10);
        world.run(1_000);

        assertHandledWithin(10, FLOOR_MILLIS + FETCH_MILLIS);
        assertThat(world.largestResponse).isBetween(900 << 10, 1 << 20);
    }

    @Test
    void progressCountsTowardTheBudgetOfBytes() {
        start(1, 1, 10).close();
        world.run(100);
        world.messagesPerLease = 50;
        var progress = new MessageBody(new byte[StoreProgress.MAX_BYTES], "", Map.of(), 0, null);
        for (String queue : queues) {
            world.send(Collections.nCopies(50, queue), 1);
            var leasing = world.log.submit(new DeliveryCommand.Lease(queue, 50, 0, 0, 7), 0);
            world.run(COMMIT_MILLIS);
            var leased = (Result.Leased) leasing.join();
            for (int i = 0; i < leased.count(); i++) {
                var job = new DeliveryCommand.Delivery(leased.firstId() + i, leased.entry());
                world.log.submitTogether(
                        List.of(
                                new StoreProgress(queue, leased.queueUid(), job, progress),
                                new DeliveryCommand.Nack(
                                        queue,
                                        leased.queueUid(),
                                        List.of(job),
                                        DeliveryCommand.NackType.RELEASE,
                                        -1,
                                        null)),
                        0);
            }
        }

        world.listen(queues);
        world.run(1_000);

        assertThat(world.largestResponse).isBetween(800 << 10, 1 << 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void balancerThatSpreadsRequestsCostsNoWorkForEachQueue(int seed) {
        start(seed, 3, 300);

        sendInTurn(600, 100);

        assertHandledWithin(600, FLOOR_MILLIS + 2 * FETCH_MILLIS);
        assertThat(world.revocations).isZero();
        assertThat(world.pollBytes / 600).isLessThan(700);
    }

    @Test
    void demandsLeaveANodeThatTheBalancerNoLongerChooses() {
        start(1, 3, 50);
        int elsewhere = world.nodes.get(0).hasWaitingClients("q0") ? 1 : 0;
        world.balancer = () -> elsewhere;

        sendInTurn(50, 5);

        assertHandledWithin(50, 1_000);
        assertThat(world.revocations).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void idleClientWritesNothingAndNeitherDoesItsClose(int nodes) {
        Client client = start(1, nodes, 100);

        world.run(120_000);
        assertThat(waiting("q7")).isOne();
        client.close();
        world.run(1_000);

        assertThat(client.openDemands()).isZero();
        assertThat(waiting("q7")).isZero();
        assertThat(world.entries).isZero();
    }

    @Test
    void tenClientsShareTheMessages() {
        start(1, 1, 20);
        IntStream.range(1, 10).forEach(i -> world.listen(queues));
        world.run(100);

        sendInTurn(400, 5);

        assertHandledWithin(400, FLOOR_MILLIS);
        assertThat(world.handled.stream()
                        .collect(Collectors.groupingBy(Handled::client, Collectors.counting()))
                        .values())
                .hasSize(10)
                .containsOnly(40L);
    }

    @Test
    void busyAndForbiddenQueuesDelayNoOther() {
        Client client = start(1, 1, 50);
        client.permissions = (role, queue) -> !queue.equals("q1") && !queue.equals("q2");
        world.send(Collections.nCopies(100, "q0"), 100);
        world.send(List.of("q1"), 100);
        queues = queues.subList(3, 50);

        sendInTurn(100, 5);
        world.run(8_000);

        world.handled.removeIf(each -> each.queue().equals("q0"));
        assertHandledWithin(100, FLOOR_MILLIS);
        assertThat(client.refused).containsOnlyKeys("q1", "q2");
        assertThat(world.log.queueStats("q1").depth()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"1, 1, LOSES_RESPONSE", "2, 3, LOSES_RESPONSE", "3, 3, LOSES_RESPONSE", "4, 1, RETRIES"})
    void lostResponsesCostNoDelivery(int seed, int nodes, Fault fault) {
        start(seed, nodes, 30);
        world.jitterMillis = 15;
        world.faults = () -> world.random.nextInt(30) == 0 ? fault : Fault.NONE;

        sendInTurn(200, 5);
        world.run(3_000);

        assertThat(world.revocations).isPositive();
        assertThat(world.handled).hasSize(200).allMatch(each -> each.deliveryCount() == 1);
        assertThat(world.handled).map(each -> each.queue() + "/" + each.id()).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void noQueueIsForgottenWhenAProxyHidesALostResponse(int seed) {
        start(seed, 3, 30);
        var polls = new AtomicInteger();
        world.faults = () -> polls.incrementAndGet() == 3 ? Fault.RETRIES : Fault.NONE;

        sendInTurn(90, 25);
        world.run(25_000);

        assertThat(queues).allMatch(queue -> world.log.queueStats(queue).depth() == 0 && waiting(queue) > 0);
    }

    /** The first copy of the poll leases from two queues, and the second from one. */
    @Test
    void repeatedPollFailsIfItsFirstCopyHasLeasedMore() {
        start(1, 2, 2).close();
        world.run(100);
        world.send(List.of("q0", "q0", "q1"), 100);
        world.run(100);

        assertThat(poll(0, queues).demands().leased()).hasSize(2);
        assertThat(poll(1, List.of("q0")).failures().get(0).kind()).isEqualTo(ClientFailure.Kind.UNKNOWN);
    }

    private ProtocolResponse poll(int node, List<String> wanted) {
        List<Demand> demands = wanted.stream()
                .map(queue -> Demand.toLease(
                        1 + queues.indexOf(queue), new DeliveryCommand.Lease(queue, 1, 0, 0, 7), Demand.UNLIMITED))
                .toList();
        var request = new ClientRequest.AwaitDemand(1, new ClientRequest.PollId(1, 2), 0, demands, List.of(), 1_000);
        var response = world.nodes
                .get(node)
                .respond(
                        ClientRequest.decode(request.encode(ClientRequest.VERSION, null)),
                        CommandCodec.LEVEL,
                        (role, queue) -> true,
                        new CompletableFuture<>());
        world.run(100);
        return ProtocolResponse.decode(response.getNow(null));
    }

    @Test
    void frozenClientCostsAMessageOneDeliveryAndThenNoHeap() {
        start(1, 1, 1).close();
        Client frozen = world.listen(Collections.nCopies(20, "q0"));
        world.run(100);
        frozen.frozen = true;
        world.send(queues, 100);
        for (int expiry = 0; expiry < 3; expiry++) {
            world.run(1_000);
            world.log.skip(Duration.ofMinutes(10));
            world.log.submit(new DeliveryCommand.PassTime("q0"), 0);
        }

        Client healthy = world.listen(queues);
        world.run(1_000);
        healthy.close();
        world.run(30_000);

        assertThat(world.handled).map(Handled::deliveryCount).containsExactly(2);
        assertThat(world.heap.free()).isEqualTo(world.heap.limits().budget());
    }

    @Test
    void clientWithTheMostDemandsIsRefusedFirst() {
        world = new DemandSimulation(1, 1, 4 << 20);
        Client greedy =
                world.listen(IntStream.range(0, 1_000).mapToObj(i -> "q" + i).toList());
        Client modest = world.listen(List.of("a", "b"));
        world.run(100);

        assertThat(greedy.refused.values())
                .isNotEmpty()
                .allMatch(each -> each.cause().code() == ErrorCode.TOO_MANY_WAITS);
        assertThat(modest.refused).isEmpty();
        MemoryLimits limits = world.heap.limits();
        assertThat(limits.budget() - world.heap.free()).isBetween(limits.demands() / 2, limits.demands());
    }
}
