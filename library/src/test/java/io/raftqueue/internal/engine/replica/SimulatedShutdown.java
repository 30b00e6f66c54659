package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.replica.runtime.Stay;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The graceful shutdown of a simulated member, with the steps and time limits of a running replica. */
final class SimulatedShutdown implements Stay.RaftTasks {
    private static final long CALLS_NANOS = 3_000 * SimulatedNodes.MILLI;

    /** The time that an application leaves its members to drain. */
    private static final long STAY_NANOS = 28_000 * SimulatedNodes.MILLI;

    private final SimulatedMember member;
    private final Stay stay;
    private final long beganAt;
    private @Nullable Long leftAt;

    SimulatedShutdown(SimulatedMember member) {
        this.member = member;
        this.stay = new Stay(member.name, member.facade(), this, member::now);
        this.beganAt = member.now();
        member.facade().announceClosing();
    }

    /** Returns whether the member may close its files now. Call it on the Raft thread, until it does. */
    boolean step() {
        if (leftAt == null && (stay.tryLeave() || member.now() - beganAt >= STAY_NANOS)) {
            leftAt = member.now();
        }
        return leftAt != null && (member.facade().tryGracefulShutdown() || member.now() - leftAt >= CALLS_NANOS);
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public boolean ask(BooleanSupplier over) {
        return over.getAsBoolean();
    }
}
