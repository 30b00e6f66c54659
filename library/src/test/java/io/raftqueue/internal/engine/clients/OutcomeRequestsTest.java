package io.raftqueue.internal.engine.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A small request holds hundreds of waits, so the limits on requests do not bound their heap. */
class OutcomeRequestsTest {
    private final HeapBudget heap = new HeapBudget(8 << 20);
    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock(0);

    @AutoClose
    private final InMemoryReplica replica = new InMemoryReplica(options, clock) {
        @Override
        public HeapBudget heap() {
            return heap;
        }
    };

    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);

    private CompletableFuture<ProtocolResponse> poll(long waitMillis, CompletableFuture<Void> endWait) {
        List<OutcomeLookup> lookups =
                Collections.nCopies(StoredOutcome.MAX_PER_REQUEST, new OutcomeLookup("orders", 1));
        var envelope = new ClientRequest.Envelope(
                ClientRequest.VERSION, null, new ClientRequest.GetOutcomes(lookups, waitMillis));
        return service.respond(envelope, CommandCodec.LEVEL, (role, queue) -> true, endWait)
                .thenApply(ProtocolResponse::decode);
    }

    @Test
    void waitsBeyondTheirShareOfTheHeapAreRefusedUntilOthersEnd() {
        replica.submit(new Command.Configure("orders", Map.of(Setting.KEEP_OUTCOMES, 60_000L)), 0)
                .join();
        replica.submit(new Command.Send("orders", new MessageBody(new byte[1], "", Map.of(), 0, null)), 0)
                .join();
        long free = heap.free();
        var disconnected = new CompletableFuture<Void>();
        var abandoned = poll(10_000, disconnected);
        var first = poll(10_000, new CompletableFuture<>());

        var refused = poll(10_000, new CompletableFuture<>());
        assertThat(refused).isDone();
        assertThat(refused.join().failures().get(0).kind()).isEqualTo(ClientFailure.Kind.OVERLOADED);
        assertThat(poll(0, new CompletableFuture<>()).join().results()).hasSize(1);

        disconnected.complete(null);
        assertThat(abandoned).failsWithin(Duration.ofMinutes(1));
        var second = poll(10_000, new CompletableFuture<>());
        replica.submit(new Command.Take("orders", 1), 0).join();
        assertThat(List.of(first, second))
                .allSatisfy(each -> assertThat(each.join().results()).hasSize(1));
        assertThat(heap.free()).isEqualTo(free);
    }
}
