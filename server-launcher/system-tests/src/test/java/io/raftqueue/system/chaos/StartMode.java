package io.raftqueue.system.chaos;

import io.raftqueue.system.harness.NodeSpec;
import java.util.Collection;
import java.util.List;

/**
 * The part of a command line that determines how a member bootstraps or joins. It stays on the command line, but is not
 * needed once the directory has data.
 *
 * @param flag the flag for the jar
 * @param raftAddresses the Raft addresses of the members that it refers to
 */
record StartMode(String flag, List<String> raftAddresses) {
    /** Bootstraps a new cluster. */
    static final StartMode LEADER = new StartMode("-leader", List.of());

    /** Waits to be added by an operator. */
    static final StartMode WAITING = new StartMode("", List.of());

    static StartMode through(NodeSlot member) {
        return new StartMode("-paddr=" + member.httpAddress(), List.of(member.raftAddress()));
    }

    static StartMode members(List<NodeSlot> members) {
        return new StartMode(
                "-members="
                        + NodeSpec.members(members.stream().map(NodeSlot::spec).toList()),
                members.stream().map(NodeSlot::raftAddress).toList());
    }

    /** Whether a node with an empty directory would find one of these members. */
    boolean leadsToOneOf(Collection<NodeSlot> members) {
        return members.stream().anyMatch(member -> raftAddresses.contains(member.raftAddress()));
    }

    /** Returns the equivalent flag for a program that embeds the library, which joins through a Raft address. */
    String embeddedFlag() {
        return flag.startsWith("-paddr=") ? "-join=" + raftAddresses.get(0) : flag;
    }
}
