package io.raftqueue.internal.engine.replica;

/**
 * The reasons for which the simulation waives a demand that was not met. Each is a sentence of the manual, which
 * {@code NodeSimulationTest} looks up. A campaign reports how many schedules needed each.
 */
enum Excuse {
    MAJORITY_LOST("library/docs/guarantees.md", "The cluster is available while a majority of its voters is up"),
    PENDING_CHANGE("library/docs/design-membership.md", "A voter that failed a moment ago still looks live."),
    OVERTAKEN_PROMOTION("library/docs/design-membership.md", "The learner has the newest log, but never campaigns"),
    UNFINISHED_SWAP("library/docs/design-membership.md", "Readiness does not cover one case"),
    LAST_COPY(
            "server-launcher/docs/disaster-recovery.md",
            "It is a single node, or every member has lost the same messages"),
    COPIES_UNREACHABLE("server-launcher/docs/disaster-recovery.md", "The members that have the messages are down"),
    COPY_NOT_APPLIED(
            "server-launcher/docs/disaster-recovery.md",
            "Members exchange only messages that both have applied and neither has removed"),
    DAMAGE_WITHOUT_A_LEADER("library/docs/design-repair.md", "Without a leader the start fails."),
    LEADER_CANNOT_SEND("library/docs/guarantees.md", "A leader whose disk hangs stays the leader"),
    SLOW_LEADER("library/docs/guarantees.md", "leadership does not move while its heartbeats arrive"),
    TAKE_FINDS_DAMAGE("library/docs/design-repair.md", "a take that finds it loses those messages"),
    UNKNOWN_RELEASE("server-launcher/docs/upgrades.md", "may be refused until that member is started or removed"),
    RESERVE_USED_UP(
            "server-launcher/docs/deployment.md",
            "If that uses up the node's reserve, it responds with 507 until space is freed"),
    NO_SPACE_FOR_ENTRY("server-launcher/docs/deployment.md", "A large entry never uses the reserve"),
    NO_SPACE_FOR_REPAIR("server-launcher/docs/disaster-recovery.md", "The node has no space for the repaired messages"),
    NO_SPACE_FOR_SNAPSHOT("library/docs/design-storage.md", "Otherwise its readiness names the space that it needs.");

    /** The page, from the root of the repository. */
    final String page;

    final String sentence;

    Excuse(String page, String sentence) {
        this.page = page;
        this.sentence = sentence;
    }
}
