package io.raftqueue.server.chaos;

import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The part of a command line that determines how a member bootstraps or joins. It stays on the command line, but is not
 * needed once the directory has data.
 *
 * @param flag the flag for the jar
 * @param raftAddresses the Raft addresses of the members that it refers to
 */
record Begin(String flag, List<String> named) {
    /** Bootstraps a new cluster. */
    static final Begin LEADER = new Begin("-leader", List.of());

    /** Waits to be added by an operator. */
    static final Begin WAITING = new Begin("", List.of());

    static Begin through(Place member) {
        return new Begin("-paddr=" + member.httpAddress(), List.of(member.raftAddress()));
    }

    static Begin members(List<Place> members) {
        return new Begin(
                members.stream()
                        .map(member -> member.id() + "=" + member.raftAddress())
                        .collect(Collectors.joining(",", "-members=", "")),
                members.stream().map(Place::raftAddress).toList());
    }

    /** Whether a node with an empty directory would find one of these members. */
    boolean leadsToOneOf(Collection<Place> members) {
        return members.stream().anyMatch(member -> named.contains(member.raftAddress()));
    }

    /** Returns the equivalent flag for a program that embeds the library, which joins through a Raft address. */
    String ofProgram() {
        return flag.startsWith("-paddr=") ? "-join=" + named.get(0) : flag;
    }
}
