package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds back this member's takes and leases of the queues that lack bodies here, until the repair or their deadline. Other commands
 * overtake them. Owned by the Raft thread.
 *
 * <p>Without a member that could repair them, the readable messages are served, and the node stops before a take would remove an
 * unreadable one. Those fetches run one at a time, so that the state shows what each will get.
 */
final class RepairWaits {
    private final LogDamage damage;
    private final CurrentState state;
    private final ClientSession session;
    private final Map<String, List<Submission>> byQueue = new LinkedHashMap<>();

    /** The latest fetch of each queue that is served without a repair. */
    private final Map<String, Submission> running = new LinkedHashMap<>();

    RepairWaits(LogDamage damage, CurrentState state, ClientSession session) {
        this.damage = damage;
        this.state = state;
        this.session = session;
    }

    /** Keeps the call, and returns true, if it must wait. */
    boolean hold(Submission call) {
        if (byQueue.isEmpty() && !damage.status().exists()) {
            return false;
        }
        Command command = call.command().unwrap();
        boolean fetches = command instanceof Command.Take || command instanceof DeliveryCommand.Lease;
        if (!fetches) {
            return false;
        }
        if (!byQueue.containsKey(command.queue()) && !awaitsRepair(command.queue())) {
            if (isAffected(command.queue())) {
                restrictToReadable(call);
                running.put(command.queue(), call);
            }
            return false;
        }
        call.awaitsRepair = true;
        byQueue.computeIfAbsent(command.queue(), queue -> new ArrayList<>()).add(call);
        return true;
    }

    private void restrictToReadable(Submission call) {
        if (call.command().unwrap() instanceof Command.Take take) {
            Result.Taken next = state.get().preview(take);
            int max = next == null ? 1 : (int) damage.requireReadable(ClientSession.messages(next));
            call.restrictTo(
                    ClientCommand.replacing(call.command(), new Command.Take(take.queue(), max, take.maxBytes())),
                    call.growth());
        }
    }

    private boolean isAffected(String queue) {
        return state.get().hasBodiesIn(queue, damage.status().queues());
    }

    private boolean awaitsRepair(String queue) {
        Submission previous = running.get(queue);
        return isAffected(queue)
                && (damage.isRepairable()
                        || !damage.status().surveyed()
                        || !state.isUpToDate()
                        || (previous != null && !previous.isDone()));
    }

    void tick() {
        running.values().removeIf(Submission::isDone);
        byQueue.entrySet().removeIf(waiting -> {
            waiting.getValue().removeIf(Submission::discardIfDone);
            if (awaitsRepair(waiting.getKey())) {
                return waiting.getValue().isEmpty();
            }
            release(waiting.getValue());
            return true;
        });
    }

    /** Returns all calls to the session, which is about to fail them. */
    void releaseAll() {
        byQueue.values().forEach(this::release);
        byQueue.clear();
    }

    private void release(List<Submission> calls) {
        for (Submission call : calls) {
            call.awaitsRepair = false;
            session.add(call);
        }
    }
}
