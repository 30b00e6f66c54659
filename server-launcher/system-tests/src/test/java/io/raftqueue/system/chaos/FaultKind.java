package io.raftqueue.system.chaos;

/** A fault or operator step that is applied to the cluster. */
enum FaultKind {
    KILL_FOLLOWER("kill -9 of a follower", 2, Requirement.NOTHING),
    KILL_LEADER("kill -9 of the leader", 2, Requirement.NOTHING),
    KILL_ALL("kill -9 of all", 1, Requirement.NOTHING),
    KILL_MAJORITY("kill -9 of a majority at once", 1, Requirement.NOTHING),
    FREEZE("SIGSTOP", 2, Requirement.NOTHING),
    PARTITION("full partition of a node", 2, Requirement.NETWORK),
    ONE_WAY("one-way partition", 2, Requirement.NETWORK),
    BRIDGE("bridge partition", 2, Requirement.NETWORK),
    SLOW_FSYNC("slow fsync", 1, Requirement.DISK),
    FORCED_ELECTIONS("forced elections under slow appends", 1, Requirement.DISK),
    CLOCK_JUMP("wall clock jumps", 1, Requirement.CLOCK),
    SNAPSHOT("snapshot under load", 1, Requirement.NOTHING),

    ROLLING_RESTART("rolling restart by /readyz"),
    LOST_DIRECTORY("directory lost, same command line"),
    OLD_COPY("old copy of a directory restored"),
    ADD("member added"),
    REMOVE("member removed"),
    REPLACE("member replaced"),
    REMOVE_AND_RETURN("member removed and added again"),
    MOVE("member at a new address"),
    MOVE_ALL("all members at new addresses"),
    RESTORE("backup, restored elsewhere", Requirement.NETWORK);

    /** What the machine must support for a kind of fault. */
    enum Requirement {
        NOTHING,
        NETWORK,
        DISK,
        CLOCK
    }

    private final String description;
    private final int copies;
    private final Requirement requirement;
    private final boolean step;

    FaultKind(String description, int copies, Requirement requirement) {
        this(description, copies, requirement, false);
    }

    /** Creates an operator step, which starts only when all members are up and caught up. */
    FaultKind(String description) {
        this(description, Requirement.NOTHING);
    }

    FaultKind(String description, Requirement requirement) {
        this(description, 1, requirement, true);
    }

    FaultKind(String description, int copies, Requirement requirement, boolean step) {
        this.description = description;
        this.copies = copies;
        this.requirement = requirement;
        this.step = step;
    }

    Requirement requirement() {
        return requirement;
    }

    boolean isStep() {
        return step;
    }

    /** Returns the number of copies in each deck. */
    int copies() {
        return copies;
    }

    @Override
    public String toString() {
        return description;
    }
}
