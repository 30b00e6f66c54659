package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.model.command.QueueUsage;
import java.util.List;

/** Who uses the limits that all queues of a member share. Thread-safe, and never blocks. */
public interface NodeLoad {
    /** Of a node that does not tell, such as a client. */
    NodeLoad UNKNOWN = new NodeLoad() {
        @Override
        public OfQueue of(String queue) {
            return OfQueue.UNKNOWN;
        }

        @Override
        public List<Shortage> shortages() {
            return List.of();
        }

        @Override
        public void report(Object server, ConnectionUsage usage) {}
    };

    /**
     * What one queue uses.
     *
     * @param diskBytes includes dead letters, error texts and results
     * @param waitingConsumers those that wait on this node, through any interface
     * @param diskRefused whether its sends are refused because it has used up its share of the disk
     */
    record OfQueue(long heapBytes, long diskBytes, int waitingConsumers, boolean diskRefused) {
        public static final OfQueue UNKNOWN = new OfQueue(-1, -1, -1, false);

        public boolean isKnown() {
            return heapBytes >= 0;
        }
    }

    OfQueue of(String queue);

    /** Returns the parts of what a queue uses, or {@link QueueUsage#NONE} if they are unknown. */
    default QueueUsage usage(String queue) {
        return QueueUsage.NONE;
    }

    /** Returns the limits that are nearly reached, those that refuse requests first. */
    List<Shortage> shortages();

    /** Called by each HTTP server of the node every second. One that stops is soon forgotten. */
    void report(Object server, ConnectionUsage usage);
}
