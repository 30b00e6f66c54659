package io.raftqueue.internal.engine.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Ack;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When the lease of a waiting client shares the log entry of another client's ack. */
@Tag("deterministic")
class EarlyLeasesTest {
    private static final Lease LEASE = new Lease("orders", 1, 0, 0, 7);

    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock(0);

    /** The acks and leases of each log entry. */
    private final List<List<Command>> entries = new ArrayList<>();

    private final InMemoryReplica replica = new InMemoryReplica(options, clock) {
        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            return CompletableFuture.completedFuture(apply(command));
        }

        @Override
        public List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
            entries.add(commands.stream()
                    .map(Command::unwrap)
                    .filter(command -> command instanceof Ack || command instanceof Lease)
                    .toList());
            return super.submitTogether(commands, deadlineNanos);
        }
    };

    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);

    @Test
    void waitingLeaseJoinsTheAckThatUnblocksItsGroup() {
        Ack ack = leaseFirstOfGroup(2);
        CompletableFuture<byte[]> waiting = awaitLease();

        apply(ack);

        assertThat(entries).containsExactly(List.of(ack, LEASE));
        assertThat(waiting).isCompleted();
        assertThat(replica.queueStats("orders").deliveries().leased()).isEqualTo(1);
    }

    @Test
    void ackWithNothingBehindItLeavesTheClientWaiting() {
        Ack ack = leaseFirstOfGroup(1);
        CompletableFuture<byte[]> waiting = awaitLease();

        apply(ack);

        assertThat(entries).containsExactly(List.of(ack));
        assertThat(waiting).isNotDone();
    }

    /** Sends messages to one group, leases the first, and returns its ack. */
    private Ack leaseFirstOfGroup(int messages) {
        for (int i = 0; i < messages; i++) {
            var body = new MessageBody(new byte[1], "", Map.of(ReservedHeaders.GROUP, "g"), 0, null);
            replica.submit(
                            new SendingCommand.SendEach(
                                    "orders", List.of(new SendingCommand.OutgoingMessage(body, -1, -1))),
                            0)
                    .join();
        }
        var leased = (Result.Leased) replica.submit(LEASE, 0).join();
        return new Ack("orders", leased.queueUid(), List.of(new Delivery(leased.firstId(), leased.entry())));
    }

    private CompletableFuture<byte[]> awaitLease() {
        return request(new ClientRequest.AwaitLease(1, 2, LEASE, 10_000));
    }

    private void apply(Command command) {
        var batch = new CommandBatch(CommandCodec.LEVEL, new UUID(0, 2), 0, 1, List.of(command));
        assertThat(request(new ClientRequest.Apply(batch, 0, 0))).isCompleted();
    }

    private CompletableFuture<byte[]> request(ClientRequest request) {
        return service.respond(
                new ClientRequest.Envelope(ClientRequest.VERSION, null, request),
                CommandCodec.LEVEL,
                (role, queue) -> true,
                new CompletableFuture<>());
    }
}
