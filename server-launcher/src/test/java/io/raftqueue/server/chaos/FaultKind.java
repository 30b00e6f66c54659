package io.raftqueue.server.chaos;

/** A fault or operator step that is applied to the cluster. */
enum FaultKind {
    KILL_FOLLOWER("kill -9 of a follower", 2, Need.NOTHING),
    KILL_LEADER("kill -9 of the leader", 2, Need.NOTHING),
    KILL_ALL("kill -9 of all", 1, Need.NOTHING),
    KILL_MAJORITY("kill -9 of a majority at once", 1, Need.NOTHING),
    FREEZE("SIGSTOP", 2, Need.NOTHING),
    PARTITION("full partition of a node", 2, Need.NETWORK),
    ONE_WAY("one-way partition", 2, Need.NETWORK),
    BRIDGE("bridge partition", 2, Need.NETWORK),
    SLOW_FSYNC("slow fsync", 1, Need.DISK),
    CLOCK_JUMP("wall clock jumps", 1, Need.CLOCK),
    SNAPSHOT("snapshot under load", 1, Need.NOTHING),

    ROLLING_RESTART("rolling restart by /readyz"),
    LOST_DIRECTORY("directory lost, same command line"),
    OLD_COPY("old copy of a directory restored"),
    ADD("member added"),
    REMOVE("member removed"),
    REPLACE("member replaced"),
    REMOVE_AND_RETURN("member removed and added again"),
    MOVE("member at a new address"),
    MOVE_ALL("all members at new addresses"),
    RESTORE("backup, restored elsewhere", Need.NETWORK);

    /** What the machine must support for a kind of fault. */
    enum Need {
        NOTHING,
        NETWORK,
        DISK,
        CLOCK
    }

    private final String description;
    private final int copies;
    private final Need need;
    private final boolean step;

    FaultKind(String description, int copies, Need need) {
        this(description, copies, need, false);
    }

    /** Creates an operator step, which starts only when all members are up and caught up. */
    FaultKind(String description) {
        this(description, Need.NOTHING);
    }

    FaultKind(String description, Need need) {
        this(description, 1, need, true);
    }

    FaultKind(String description, int copies, Need need, boolean step) {
        this.description = description;
        this.copies = copies;
        this.need = need;
        this.step = step;
    }

    Need need() {
        return need;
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
