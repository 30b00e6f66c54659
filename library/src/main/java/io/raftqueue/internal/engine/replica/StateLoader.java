package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.queue.QueueState;

/** Builds the state of a snapshot, or explains how much heap that takes. */
public final class StateLoader {
    /** No encoded byte takes more heap than this. If more is missing, the application had filled the heap. */
    private static final int MAX_HEAP_PER_BYTE = 128;

    private final HeapForecast forecast;
    private int bytesRead;

    private StateLoader(StoredSnapshot snapshot) {
        forecast = new HeapForecast(
                "the snapshot of entry " + snapshot.index(), 0, snapshot.state().size());
    }

    /**
     * Decodes the snapshot's state.
     *
     * @throws IllegalStateException with the heap that is needed, if the state does not fit
     */
    public static QueueState load(StoredSnapshot snapshot) {
        StateLoader loader = new StateLoader(snapshot);
        long usedBefore = JvmHeap.used();
        try {
            return snapshot.state().decode(loader::restore);
        } catch (OutOfMemoryError e) {
            // The incomplete state is garbage now, but the JVM may skip the collection.
            long others = Math.min(usedBefore, JvmHeap.live());
            long held = JvmHeap.max() - others;
            if (held > (long) loader.bytesRead * MAX_HEAP_PER_BYTE) {
                throw e;
            }
            long expected = (long) ((double) held * snapshot.state().size() / Math.max(1, loader.bytesRead));
            throw loader.forecast.failure(loader.bytesRead, expected, others, e);
        }
    }

    private QueueState restore(WireReader in) {
        return QueueState.restore(new WireReader(EncodedState.FORMAT_NAME, in.remaining(), (offset, target) -> {
            forecast.onProgress(offset);
            target.put(in.getBytes(target.remaining()));
            bytesRead = in.position();
        }));
    }
}
