package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.SessionHost;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import java.util.UUID;

/** Connects this member's {@link ClientSession} to the rest of the core. */
class CoreSessionHost implements SessionHost {
    private final ReplicaCore core;
    private final UUID self;

    CoreSessionHost(ReplicaCore core) {
        this.core = core;
        this.self = core.env.self().incarnation();
    }

    ClientSession newSession(long epoch) {
        return new ClientSession(
                this,
                self,
                epoch,
                core.membership.formatLevels(),
                core.capacity.heap.inFlight(),
                core.env.completions());
    }

    @Override
    public boolean canForward() {
        // The state ignores commands from non-members. With a full disk this node would never see the result, and a
        // taken message would be lost.
        return core.consensus.leader() != null && core.consensus.member(self) != null && !core.consensus.isDiskFull();
    }

    @Override
    public boolean hasReplayedLog() {
        return core.state.hasReplayedLog();
    }

    @Override
    public boolean admit(ClientSession.Submission call) {
        return !core.repairWaits.hold(call) && core.admission.begin(call);
    }

    @Override
    public void release(Growth growth) {
        core.admission.release(growth);
    }

    @Override
    public void forward(Forward batch) {
        UUID leader = core.consensus.leader();
        if (self.equals(leader)) {
            core.forwarded.onForward(self, batch);
        } else if (leader != null) {
            core.membership.send(leader, batch);
        }
    }

    @Override
    public long lastApplied(long epoch) {
        return core.state().lastSerial(self, epoch);
    }

    @Override
    public int formatLevel() {
        return core.membership.formatLevel();
    }

    @Override
    public long now() {
        return core.now();
    }

    @Override
    public long nanoTime() {
        return core.env.nanoTime().getAsLong();
    }

    @Override
    public long fsyncNanos() {
        return core.sync.typicalNanos();
    }

    @Override
    public void recordCommit(long submittedAt, long now) {
        core.commitLatency.record(now - submittedAt, now);
    }

    @Override
    public String describeNode() {
        return core.env.events().describeNode();
    }
}
