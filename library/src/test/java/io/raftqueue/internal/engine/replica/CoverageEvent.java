package io.raftqueue.internal.engine.replica;

/** An event that a {@link NodeSchedule} may cover, beside its faults and activities. A campaign counts the schedules of each. */
enum CoverageEvent {
    TAIL_AT_ELECTION,
    MEMBERSHIP_CHANGE,
    SNAPSHOT,
    SNAPSHOT_INSTALL,
    POWER_CUT_IN_A_WRITE,
    DISK_ERROR,
    PARTITION,
    ONE_WAY,
    LINK_BROKE,
    LEADERS_CUT_OFF_IN_A_ROW,
    LATE,
    CANCELLED,
    EXPIRED,
    REPAIRED,
    REJOINED,
    STOPPED_ON_DAMAGE,
    ROOM_MADE,
    OLD_LOG_DELETED_FOR_SPACE,
    SHARE_USED_UP,
    DRAINED_WHILE_FULL,
    SERVED_DURING_A_FAULT,
    SWAP_DEMANDED,
    INSTANCE_REPLACED,
    HEALTH_ISSUE
}
