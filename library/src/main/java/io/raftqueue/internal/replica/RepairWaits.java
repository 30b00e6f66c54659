package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.log.LogDamage;
import io.raftqueue.internal.replica.call.ClientSession;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds back this member's takes and leases of the queues that lack bodies here, until the repair or their deadline. Other commands
 * overtake them. Owned by the Raft thread.
 */
final class RepairWaits {
    private final LogDamage damage;
    private final CurrentState state;
    private final ClientSession session;
    private final Map<String, List<Submission>> byQueue = new LinkedHashMap<>();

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
        if (!fetches || !(byQueue.containsKey(command.queue()) || awaitsRepair(command.queue()))) {
            return false;
        }
        call.awaitsRepair = true;
        byQueue.computeIfAbsent(command.queue(), queue -> new ArrayList<>()).add(call);
        return true;
    }

    /** Without a member that could repair them, the intact messages are served, and the first damaged one stops the node. */
    private boolean awaitsRepair(String queue) {
        return damage.isRepairable()
                && state.get().hasBodiesIn(queue, damage.status().queues());
    }

    void tick() {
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
