package io.raftqueue.internal.engine.replica;

/** An event that a {@link NodeSchedule} may cover. A campaign counts the schedules that covered each one. */
enum CoverageEvent {
    TAIL_AT_ELECTION("uncommitted tail at an election"),
    MEMBERSHIP_CHANGE("membership change committed"),
    SNAPSHOT_INSTALL("snapshot install"),
    KILL("kill -9"),
    POWER_CUT("power cut"),
    POWER_CUT_IN_A_WRITE("power cut during disk I/O"),
    DISK_ERROR("disk error"),
    WIPED("wiped directory"),
    PARTITION("full partition"),
    ONE_WAY("one-way partition"),
    LINK_BROKE("link break seen by some"),
    FROZEN("frozen member"),
    DISK_FULL("disk full"),
    TRANSFER("leadership transfer"),
    SNAPSHOT("snapshot"),
    JOINED("newcomer"),
    REMOVAL("removal requested"),
    DETHRONED("leaders cut off in a row"),
    THIN_MAJORITY("power cut in a bare majority"),
    LATE("long-delayed message"),
    CANCELLED("cancelled call"),
    EXPIRED("expired call");

    final String text;

    CoverageEvent(String text) {
        this.text = text;
    }
}
