package io.raftqueue.internal.engine.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@code members} setting of a node, and how it differs from the members that its directory has recorded. Immutable. */
public final class MembersList {
    private static final Logger LOG = LoggerFactory.getLogger(MembersList.class);

    /** The names by address; empty without that setting. */
    private final Map<String, String> names = new TreeMap<>();

    private final Set<String> contacts = new TreeSet<>();

    public MembersList(Begin begin) {
        if (begin instanceof Begin.Members fixed) {
            for (String member : fixed.members()) {
                int equals = member.indexOf('=');
                names.put(member.substring(equals + 1), member.substring(0, equals));
            }
            contacts.addAll(names.keySet());
        } else if (begin instanceof Begin.Join join) {
            contacts.add(join.raftAddress());
        }
    }

    /** Returns the names of the listed members, by address. */
    Map<String, String> names() {
        return Collections.unmodifiableMap(names);
    }

    /** Returns the listed addresses, or the one through which the node joins. */
    public Set<String> contacts() {
        return Collections.unmodifiableSet(contacts);
    }

    /**
     * Returns the stored addresses that the node must not contact. If the list shares none of them, the directory may be a copy
     * for another environment, and would take the place of its original there. The addresses outlast a restart, because the
     * copies record their new ones, and then look like an ordinary cluster that misses a member.
     *
     * @param recorded the result of the previous start
     */
    public Set<String> formerAddresses(Configuration stored, String ownAddress, Set<String> recorded) {
        Set<String> former = new TreeSet<>();
        stored.members().forEach(member -> former.add(member.raftAddress()));
        if (!names.isEmpty() && !former.contains(ownAddress) && Collections.disjoint(former, names.keySet())) {
            LOG.info(
                    "members shares no address with this directory's cluster, {}: this node contacts only the listed nodes,"
                            + " and those that contact it. To give another environment a cluster of its own, restore a backup"
                            + " instead of copying directories",
                    former);
        } else {
            former.retainAll(recorded);
            former.removeAll(contacts);
        }
        return former;
    }

    /** Warns if the list was shortened, which removes nobody. */
    public void warnOfUnlisted(Configuration stored) {
        String problem =
                describeUnlisted(stored.voters().stream().map(Member::id).toList());
        if (problem != null) {
            LOG.warn(problem);
        }
    }

    /** Returns the cause and the remedy if the list lacks some of these voters; otherwise null. */
    public @Nullable String describeUnlisted(Collection<String> voters) {
        List<String> unlisted =
                voters.stream().filter(id -> !names.containsValue(id)).sorted().toList();
        if (names.isEmpty() || unlisted.isEmpty()) {
            return null;
        }
        return "members does not list " + String.join(", ", unlisted)
                + ", but the list removes nobody, so the majority still counts "
                + (unlisted.size() == 1 ? "it" : "them")
                + ": while a majority runs, remove each with \"queue members remove "
                + unlisted.get(0) + "\" or RaftNode.remove; or add each to the list";
    }
}
