package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.queue.StateImage;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Lends images of the state to other threads, for snapshots and hashes. Entries are applied meanwhile, and each page that
 * they change exists twice until the image is returned. Only if that would exhaust the heap does applying wait. Owned by
 * the Raft thread.
 */
final class StateImages {
    private final Environment env;
    private final CurrentState state;
    private final HeapCapacity heap;
    private int open;

    /** {@link QueueState#copiedBytes} when the first of the open images was taken. */
    private long copiedBefore;

    StateImages(Environment env, CurrentState state, HeapCapacity heap) {
        this.env = env;
        this.state = state;
        this.heap = heap;
    }

    /** Returns an image of the current state. Call {@link #close} when it is no longer used. */
    StateImage open() {
        StateImage image = state.get().freeze();
        if (open++ == 0) {
            copiedBefore = state.get().copiedBytes();
        }
        return image;
    }

    void close() {
        open--;
    }

    /** Whether a snapshot should move the newest message locations to disk. Half of their limit is left for those that arrive meanwhile. */
    boolean isIndexLarge() {
        return env.log().unstoredIndexBytes() >= heap.unstoredIndexLimit() / 2;
    }

    /** Whether nothing may be applied until the images are closed. The message locations also grow until a snapshot is written. */
    boolean exhaustHeap() {
        return open > 0
                && (env.log().unstoredIndexBytes() > heap.unstoredIndexLimit()
                        || !heap.hasRoomForCopies(state.get().copiedBytes() - copiedBefore));
    }

    /** Hashes the current state on another thread, and calls back on the Raft thread. */
    void hash(BiConsumer<Long, Throwable> callback) {
        StateImage image = open();
        var unused = CompletableFuture.supplyAsync(image::hash, env.encodings())
                .whenComplete((hash, failure) -> env.raftThread().accept(() -> {
                    close();
                    callback.accept(hash, failure);
                }));
    }
}
