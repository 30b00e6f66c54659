package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.engine.clients.WaitingClients.Turn;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.ClientRequest.PollId;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One poll in a {@link DemandTable}, and the content of its response. It is filled under the lock of its table. */
final class HeldPoll {
    /**
     * No memory is reserved for a long poll on either side, and its queues should not wait for each other's large messages. So
     * a response has at most this many bytes of messages, unless it has only one lease.
     */
    private static final long MAX_BYTES = 1 << 20;

    final PollId id;
    final ClientPermissions permissions;
    final long arrivedAt;
    final long waitNanos;
    final CompletableFuture<ProtocolResponse> response = new CompletableFuture<>();
    final List<Turn> leasing = new ArrayList<>(1);
    final List<String> signalled = new ArrayList<>(0);
    final List<Long> ended = new ArrayList<>(0);
    final Map<Long, ClientFailure> refused = new LinkedHashMap<>();

    /** The pending read barrier or timeout. */
    @Nullable
    Future<?> nextStep;

    private long bytes;

    HeldPoll(AwaitDemand request, ClientPermissions permissions, long now) {
        this.id = request.poll();
        this.permissions = permissions;
        this.arrivedAt = now;
        this.waitNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(request.waitMillis(), LongPolls.MAX_WAIT_MILLIS));
    }

    /** Adds the lease of a turn if the response has room for it. */
    boolean tryLease(Turn turn, long maxBytes) {
        if (leasing.size() == AwaitDemand.MAX_LEASES || (!leasing.isEmpty() && bytes + maxBytes > MAX_BYTES)) {
            return false;
        }
        bytes += maxBytes;
        return leasing.add(turn);
    }

    List<Lease> leases() {
        return leasing.stream().map(turn -> Objects.requireNonNull(turn.lease)).toList();
    }

    boolean hasContent() {
        return !(leasing.isEmpty() && ended.isEmpty() && refused.isEmpty());
    }

    boolean isFull() {
        return ended.size() + refused.size() >= ClientRequest.MAX_QUEUES;
    }

    DemandReport report(long table, long sequence, DemandReport.State state) {
        return new DemandReport(
                table,
                sequence,
                state,
                leasing.stream().map(turn -> turn.waiter.id).toList(),
                ended,
                refused);
    }
}
