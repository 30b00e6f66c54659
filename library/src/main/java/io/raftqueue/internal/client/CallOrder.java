package io.raftqueue.internal.client;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.backend.ThreadOrder;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.CommandChecks;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Assigns calls to lanes, so that independent calls do not wait behind each other's bodies. A call follows:
 *
 * <ul>
 *   <li>the earlier calls of its thread, as far as its {@link ThreadOrder} says;
 *   <li>if it sends, the earlier sends to the same queue;
 *   <li>if it fetches or settles, the earlier fetches and settlements of the same queue;
 *   <li>if it is an admin command, both of these. Later calls for the queue follow it in turn.
 * </ul>
 *
 * <p>A lease extension is the exception: it follows no other call, because the lease could expire behind a large body.
 *
 * <p>Lane 0 carries only small calls that depend on no other lane, so it never waits. Not thread-safe, except for
 * {@link #hasPendingCallsOnThisThread}.
 */
final class CallOrder {
    static final int LANES = 4;

    private static final int LARGE_REQUEST_BYTES = 64 << 10;
    private static final int LARGE_RESPONSE_BYTES = 256 << 10;

    /** After a large fetch, a queue's settlements stay in its lane for this long, to share a request with the next. */
    private static final long AFFINITY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The latest call of a thread, or of one side of a queue. Earlier ones are resolved before it. */
    private static final class Latest {
        /** The lane and the sequence number. */
        private final long[] position;

        Latest() {
            this(new long[2]);
        }

        Latest(long[] position) {
            this.position = position;
        }

        int lane() {
            return (int) position[0];
        }

        long sequence() {
            return position[1];
        }

        void set(int lane, long sequence) {
            position[0] = lane;
            position[1] = sequence;
        }
    }

    private static final class QueueCalls {
        final Latest producer = new Latest();
        final Latest consumer = new Latest();
        final Latest extension = new Latest();
        boolean fetchesLarge;
        long largeFetchAt;
    }

    private final List<Lane> lanes;

    /** Holds no class of this library, or a container's pooled threads would pin the application's class loader. */
    private final ThreadLocal<long[]> byThread = ThreadLocal.withInitial(() -> new long[2]);

    private final Map<String, QueueCalls> byQueue = new HashMap<>();
    private int sweepAt = 64;

    // Scratch space of assign().
    private final List<Latest> predecessors = new ArrayList<>();
    private final long[] dependencies = new long[LANES];

    CallOrder(List<Lane> lanes) {
        this.lanes = lanes;
    }

    boolean carriesSmallCalls(Lane lane) {
        return lane == lanes.get(0);
    }

    boolean hasPendingCallsOnThisThread() {
        return isPending(new Latest(byThread.get()));
    }

    private boolean isPending(Latest call) {
        return call.sequence() > lanes.get(call.lane()).resolved();
    }

    /** Appends a call of the current thread to a lane, and returns that lane. */
    Lane assign(CommandCall call, long now) {
        sweep();
        Command command = call.command;
        QueueCalls queue = callsOf(command.queue());
        if (command instanceof DeliveryCommand.Extend) {
            lanes.get(0).add(call);
            queue.extension.set(0, call.sequence);
            return lanes.get(0);
        }
        ClientRole role = CommandChecks.role(command);
        predecessors.clear();
        if (call.threadOrder == ThreadOrder.JOINS) {
            predecessors.add(new Latest(byThread.get()));
        } else if (call.threadOrder == ThreadOrder.FOLLOWS) {
            predecessors.add(new Latest(byThread.get().clone())); // a copy, which the thread's next call does not see
        }
        if (role != ClientRole.RECEIVE) {
            predecessors.add(queue.producer);
        }
        if (role != ClientRole.SEND) {
            predecessors.add(queue.consumer);
        }
        command.forEachOtherQueue(other -> predecessors.add(callsOf(other).producer));

        int index = 0;
        Arrays.fill(dependencies, 0);
        if (role != ClientRole.SEND && isPending(queue.extension)) {
            dependencies[0] = queue.extension.sequence();
        }
        for (Latest earlier : predecessors) {
            if (isPending(earlier)) {
                dependencies[earlier.lane()] = Math.max(dependencies[earlier.lane()], earlier.sequence());
                index = Math.max(index, earlier.lane());
            }
        }
        boolean largeFetch = call.responseBytes >= LARGE_RESPONSE_BYTES;
        if (index == 0
                && role == ClientRole.RECEIVE
                && queue.fetchesLarge
                && now - queue.largeFetchAt < AFFINITY_NANOS) {
            index = queue.consumer.lane();
        }
        if (index == 0 && (largeFetch || call.size >= LARGE_REQUEST_BYTES)) {
            index = leastLoadedBulkLane();
        }
        if (largeFetch) {
            queue.fetchesLarge = true;
            queue.largeFetchAt = now;
        }

        dependencies[index] = 0;
        for (long dependency : dependencies) {
            if (dependency > 0) {
                call.dependencies = dependencies.clone();
            }
        }
        Lane lane = lanes.get(index);
        lane.add(call);
        for (Latest latest : predecessors) {
            latest.set(index, call.sequence);
        }
        return lane;
    }

    /** Whether the calls in other lanes that this call must follow are resolved. */
    boolean maySend(CommandCall call) {
        long[] needed = call.dependencies;
        for (int lane = 0; needed != null && lane < LANES; lane++) {
            if (needed[lane] > lanes.get(lane).resolved()) {
                return false;
            }
        }
        return true;
    }

    private int leastLoadedBulkLane() {
        int best = 1;
        for (int lane = 2; lane < LANES; lane++) {
            best = lanes.get(lane).load() < lanes.get(best).load() ? lane : best;
        }
        return best;
    }

    private QueueCalls callsOf(String queue) {
        return byQueue.computeIfAbsent(queue, name -> new QueueCalls());
    }

    /** Forgets idle queues, because an application may use any number of names over time. */
    private void sweep() {
        if (byQueue.size() >= sweepAt) {
            byQueue.values()
                    .removeIf(queue ->
                            !isPending(queue.producer) && !isPending(queue.consumer) && !isPending(queue.extension));
            sweepAt = Math.max(64, 2 * byQueue.size());
        }
    }
}
