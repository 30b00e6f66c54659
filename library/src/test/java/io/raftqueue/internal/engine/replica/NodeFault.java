package io.raftqueue.internal.engine.replica;

import java.util.EnumSet;

/** The kinds of faults, and of operators' actions, from which a {@link NodePlan} draws. */
enum NodeFault {
    KILL,
    POWER_CUT,
    GRACEFUL_SHUTDOWN,
    PAUSE,
    /** All members lose power. Of a cluster with a list, only the listed ones may return. */
    FULL_RESTART,
    PARTITION,
    CONNECTION_RESET,
    /** Entries reach a member slowly, and heartbeats on time. */
    SLOW_LINK,
    /** Two members fail within seconds of each other. */
    CORRELATED_FAILURE,
    /** Leaders are cut off or killed with entries that they have not replicated. */
    UNREPLICATED_TAIL,
    POWER_CUT_IN_A_BARE_MAJORITY,
    LEADERSHIP_TRANSFER,
    /** A later write fails, runs out of memory or space, or is cut short by a power cut. */
    WRITE_ERROR,
    /** A later read fails or returns wrong bytes, while the stored ones are intact. */
    READ_ERROR,
    SLOW_DISK,
    /** Another program fills the disk. */
    FULL_DISK,
    /** One queue grows until it is refused. */
    FLOOD,
    /** Bits flip in a file, and stay flipped. */
    DAMAGE,
    /** See {@link StartupDamage}. */
    DAMAGE_AT_START,
    WIPE,
    /** A member never returns. */
    LOST_MACHINE,
    JOIN,
    REMOVAL,
    /** A platform replaces instances, and acts on their readiness alone. */
    ROLLOUT;

    /** Whether half of all plans have it, because the deepest states need it together with several others. */
    boolean isFrequent() {
        return EnumSet.of(KILL, PARTITION, SLOW_LINK, WRITE_ERROR, FULL_DISK, DAMAGE, REMOVAL)
                .contains(this);
    }
}
