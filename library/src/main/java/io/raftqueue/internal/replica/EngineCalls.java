package io.raftqueue.internal.replica;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.queue.Outcome;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.ResultCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** Entries proposed through {@code RaftHandle.setAsync} on the leader, until they are applied here. */
final class EngineCalls {
    private record Call(long term, CompletableFuture<byte[]> caller) {}

    private final Consensus consensus;
    private final OpenCalls open;
    private final List<LongConsumer> waiting = new ArrayList<>();
    private final Map<Long, Call> calls = new TreeMap<>();

    EngineCalls(Consensus consensus, OpenCalls open) {
        this.consensus = consensus;
        this.open = open;
    }

    /** An encoded batch waits for {@link #pump}, and so for the tick: see {@link ReplicaCore#tickMayWait}. */
    void add(byte[] batch, OpenCall<byte[]> call) {
        waiting.add(now -> {
            open.left(call);
            if (call.advance(OpenCall.Stage.HANDED_IN, OpenCall.Stage.UNDER_WAY)) {
                propose(batch, call.caller, now);
            }
        });
    }

    void pump(long now) {
        waiting.forEach(proposal -> proposal.accept(now));
        waiting.clear();
    }

    /** Appends an encoded batch; refused unless this node leads. */
    void propose(byte[] batch, CompletableFuture<byte[]> caller, long now) {
        long index = consensus.propose(batch, now);
        if (index > 0) {
            calls.put(index, new Call(consensus.term(), caller));
        } else {
            caller.completeExceptionally(new NoLeaderException("not leader in term " + consensus.term() + " (leader: "
                    + consensus.leader() + "); nothing was appended"));
        }
    }

    void applied(long index, long term, Outcome outcome) {
        Call call = calls.isEmpty() ? null : calls.remove(index);
        if (call == null) {
            return;
        }
        if (call.term() != term) {
            call.caller().completeExceptionally(unknown());
            return;
        }
        List<Result> results = outcome instanceof Outcome.Applied a ? a.results() : List.of();
        call.caller().complete(ResultCodec.encode(results));
    }

    void deposed() {
        calls.values().forEach(c -> c.caller().completeExceptionally(unknown()));
        calls.clear();
    }

    private static OutcomeUnknownException unknown() {
        return new OutcomeUnknownException(
                "outcome unknown: this node stopped leading before the entry was committed; it"
                        + " may have been applied, or may still be");
    }
}
