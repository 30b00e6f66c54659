package io.raftqueue.internal.client;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/** The lanes of a client without threads or connections. The test takes the steps of {@link RequestSender}. */
abstract class LaneFixture {
    static final MessageBody BODY = new MessageBody(new byte[1], "", Map.of(), 0, null);
    static final Command SEND = new Command.Send("q", BODY);
    static final long MILLISECOND = 1_000_000;
    static final List<DeliveryCommand.Delivery> DELIVERY = List.of(new DeliveryCommand.Delivery(1, 1));

    final ManualClock clock = new ManualClock();
    final long now = clock.nanoTime();
    final Servers servers = new Servers(
            ServerAddresses.parse(List.of("127.0.0.1:1")).all(),
            null,
            FixedToken.NONE,
            new ClusterBinding(() -> {}),
            Runnable::run,
            clock,
            clock.newSteppedScheduler());
    private final ReentrantLock lock = new ReentrantLock();
    final List<Lane> lanes = Stream.generate(() -> new Lane(servers, lock.newCondition(), lock.newCondition()))
            .limit(CallOrder.LANES)
            .toList();
    final CallOrder order = new CallOrder(lanes);
    final Lane lane = lanes.get(0);

    CommandCall call(Command command, long responseBytes) {
        var call = new CommandCall(command, responseBytes, late -> {}, now, now);
        call.enqueue();
        return call;
    }

    /** Returns a send whose encoded command has exactly this size. */
    CommandCall send(String queue, int bytes) {
        return Stream.iterate(bytes, payload -> payload - 1)
                .map(payload ->
                        call(new Command.Send(queue, new MessageBody(new byte[payload], "", Map.of(), 0, null)), 0))
                .filter(call -> call.size == bytes)
                .findFirst()
                .orElseThrow();
    }

    CommandCall send(String queue) {
        return send(queue, 100);
    }

    CommandCall ack(String queue) {
        return call(new DeliveryCommand.Ack(queue, 1, DELIVERY), 0);
    }

    CommandCall take(String queue, long responseBytes) {
        return call(new Command.Take(queue, 1), responseBytes);
    }

    void openSession(Lane of) {
        of.session.nextRequest(servers.binding.epoch().number());
        of.session.update(of.session.id(), LaneSession.State.OPEN);
    }

    /** Queues the calls in the first lane, and starts its next request. */
    LaneRequest start(CommandCall... calls) {
        Stream.of(calls).forEach(lane::add);
        return lane.start(order, now);
    }

    void finish(Lane of, LaneRequest request) {
        of.resolve(request, false);
        of.end(request, 0, 0, now);
    }

    void drain(Lane of) {
        openSession(of);
        while (!of.isIdle()) {
            finish(of, of.start(order, now));
        }
    }
}
