package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.backend.ClientBackend;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A client for {@link RacingCallers}. Its server holds the leases that wait, and signals messages only after a request to watch. */
final class RacingClient extends RacingReplica implements ClientBackend {
    private final boolean distant;
    private final List<Submission> held = new ArrayList<>();
    private Consumer<String> listener = queue -> {};
    private boolean watching;

    RacingClient(Clock clock, RacingThreads threads, SplittableRandom random) {
        super(clock, threads, random);
        this.distant = random.nextBoolean();
        super.onArrival(queue -> serveWaits());
    }

    @Override
    public void onArrival(Consumer<String> consumers) {
        listener = consumers;
    }

    @Override
    public void offerEarlyLeases(Waiters waiters) {}

    @Override
    public void watchQueue(String queue, boolean leases) {
        engine.execute(() -> {
            watching = true;
            serveWaits();
        });
    }

    @Override
    public CompletableFuture<Result> leaseOnArrival(
            DeliveryCommand.Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        Submission call = call(lease, late);
        var unused = call.caller.whenComplete((result, failure) -> {
            if (call.caller.isCancelled()) {
                engine.execute(() -> release(call));
            }
        });
        engine.execute(() -> {
            held.add(call);
            serveWaits();
        });
        return call.caller;
    }

    private void serveWaits() {
        if (ready() > 0) {
            List.copyOf(held).forEach(this::release);
            if (watching) {
                watching = false;
                listener.accept(QUEUE);
            }
        }
    }

    private void release(Submission call) {
        if (held.remove(call)) {
            enqueue(call);
        }
    }

    @Override
    public void endWaits() {
        engine.execute(() -> List.copyOf(held).forEach(this::release));
    }

    @Override
    public boolean isDistant() {
        return distant;
    }

    @Override
    public CompletableFuture<Void> checkMayReceive(String queue, long deadlineNanos) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean knowsFormatLevel() {
        return true;
    }

    @Override
    public void onRejection(BiConsumer<String, Supplier<RuntimeException>> rejections) {}
}
