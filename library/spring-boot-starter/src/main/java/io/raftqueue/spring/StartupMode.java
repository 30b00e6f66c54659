package io.raftqueue.spring;

import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.internal.base.text.VoterCount;
import io.raftqueue.spring.internal.support.SetupException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.util.StringUtils;

/** The properties that say how an embedded node finds its cluster. Refuses a wrong combination by their names. */
record StartupMode(RaftQueueProperties properties, AddedProperties added) {

    /** Returns those of {@code members}, {@code join} and {@code bootstrap} that are set; none for a single node. */
    List<String> selected() {
        List<String> names = new ArrayList<>();
        if (!properties.members().isEmpty()) {
            names.add("raftqueue.members");
        }
        added.join().ifPresent(address -> names.add("raftqueue.join"));
        if (added.bootstrap()) {
            names.add("raftqueue.bootstrap");
        }
        return names;
    }

    void applyTo(RaftNodeBuilder node) {
        added.voters().ifPresent(voters -> node.voters(VoterCount.checked("raftqueue.voters", voters)));
        added.raftAddress().ifPresent(node::raftAddress);
        check();
        if (!properties.members().isEmpty()) {
            node.members(members().toArray(String[]::new));
        } else if (added.bootstrap()) {
            node.bootstrap();
            added.join().ifPresent(node::join);
        } else {
            added.join().ifPresentOrElse(node::join, node::standalone);
        }
    }

    private List<String> members() {
        return AddedProperties.entries(properties.members()).stream()
                .map(member -> member.strip().replaceFirst("\\s*=\\s*", "="))
                .toList();
    }

    private void check() {
        if (added.join().filter(address -> address.contains(",")).isPresent()) {
            throw new SetupException(
                    "raftqueue.join takes one address, but is " + added.join().orElseThrow() + ".",
                    "Give that of any member, or a DNS name for all instances. To list the members, use raftqueue.members.");
        }
        List<String> selected = selected();
        if (selected.size() > 1 && !properties.members().isEmpty()) {
            throw new SetupException(
                    String.join(" and ", selected) + " cannot be combined.",
                    "Use raftqueue.members if some instances keep their names. Otherwise use raftqueue.join, and start one"
                            + " separate instance once with raftqueue.bootstrap=true as well.");
        }
        if (selected.isEmpty()) {
            if (added.voters().isPresent()) {
                throw new SetupException(
                        "raftqueue.voters is set, but the node would run alone.",
                        "Set raftqueue.members or raftqueue.join, or remove raftqueue.voters.");
            }
            return;
        }

        List<String> members = members();
        if (!StringUtils.hasText(properties.id())) {
            throw new SetupException(
                    selected.get(0) + " is set, but raftqueue.id is not.",
                    "Set raftqueue.id to the name of this instance" + (members.isEmpty() ? "" : " in " + members)
                            + ".");
        }
        if (members.stream().anyMatch(member -> !member.contains("="))) {
            return; // the builder reports a malformed entry
        }
        int voters = added.voters().orElse(0);
        if (voters > 0 && !members.isEmpty() && members.size() != voters) {
            throw new IllegalStateException(
                    VoterCount.describeWrongList("raftqueue.voters", voters, "raftqueue.members", members.size()));
        }
        if (members.stream().anyMatch(member -> member.startsWith(properties.id() + "="))) {
            return;
        }
        String unlisted = "id " + properties.id() + " is not among raftqueue.members";
        if (!members.isEmpty() && voters == 0) {
            throw new SetupException(
                    "The " + unlisted + ", " + members + ".",
                    "Correct raftqueue.id, or set raftqueue.voters on every instance, so that further instances join as"
                            + " standbys.");
        }
        if (added.raftAddress().isEmpty()) {
            throw new SetupException(
                    (members.isEmpty() ? selected.get(0) + " is set" : "The " + unlisted)
                            + ", but raftqueue.raft-address is not set.",
                    "Set raftqueue.raft-address to the host:port at which the other instances reach this one.");
        }
    }
}
