package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Result;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call on one member, as a client sees it.
 *
 * @param queue the index of the queue
 * @param value the value that a send carries, or -1 for a take
 * @param node the member's incarnation
 * @param start identifies the run of the member's data directory
 * @param called its place in the order of all calls and results
 * @param damageRecordedAt since when the member had known of its damage, or null
 */
record SimulatedCall(
        int client,
        SimulatedMember at,
        UUID node,
        long start,
        int queue,
        long value,
        long called,
        @Nullable Long damageRecordedAt,
        CompletableFuture<Result> result) {
    boolean take() {
        return value < 0;
    }

    @Override
    public String toString() {
        return "client " + client + (take() ? "'s take" : "'s send of " + value) + " at " + at.name;
    }
}
