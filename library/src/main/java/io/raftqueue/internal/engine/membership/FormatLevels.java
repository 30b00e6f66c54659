package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Feature;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the highest format level of commands that may be proposed. A member stops at a command that it does not know,
 * so during a rolling upgrade only commands that all members can read are proposed. For a member that is down, its last
 * known level counts. Levels that are already in the log are always allowed. Owned by the Raft thread.
 */
public final class FormatLevels {
    private final UUID self;
    private final Map<UUID, Integer> lastKnown = new HashMap<>();
    private volatile int appliedLevel = CommandCodec.MIN_LEVEL;
    private volatile int common = CommandCodec.MIN_LEVEL;
    private int ceiling = CommandCodec.LEVEL;
    private volatile int expected = CommandCodec.LEVEL;
    private volatile boolean replayed;

    FormatLevels(UUID self) {
        this.self = self;
    }

    void onApplied(int level) {
        if (level > appliedLevel) {
            appliedLevel = level;
            common = Math.max(common, level);
        }
    }

    /** Called when {@link #onApplied} has seen the whole log. */
    public void onReplayed() {
        replayed = true;
    }

    /** @param level the current level of a member, or 0 if not known */
    void update(@Nullable Configuration configuration, ToIntFunction<Member> level) {
        if (configuration == null) {
            return;
        }
        int smallest = CommandCodec.LEVEL;
        ceiling = CommandCodec.LEVEL;
        for (Member m : configuration.members()) {
            if (!m.incarnation().equals(self)) {
                int now = level.applyAsInt(m);
                if (now > 0) {
                    lastKnown.put(m.incarnation(), now);
                    ceiling = Math.min(ceiling, now);
                }
                smallest = Math.min(smallest, lastKnown.getOrDefault(m.incarnation(), CommandCodec.MIN_LEVEL));
            }
        }
        lastKnown.keySet().removeIf(member -> configuration.member(member) == null);
        common = Math.max(smallest, appliedLevel);
        int lowestKnown = CommandCodec.LEVEL;
        for (int known : lastKnown.values()) {
            lowestKnown = Math.min(lowestKnown, known);
        }
        expected = lowestKnown;
    }

    /** Returns the highest level in the applied log, which every new member has to read. */
    int required() {
        return appliedLevel;
    }

    /** Returns the last known level of a member, or 0 if it has never reported one. */
    int lastKnown(Member member) {
        return lastKnown.getOrDefault(member.incarnation(), 0);
    }

    /** Whether another member is known to have the feature. */
    public boolean supports(UUID member, Feature feature) {
        return feature.isIn(lastKnown.getOrDefault(member, 0));
    }

    /** Whether another member is known to run a release without the feature. */
    boolean lacks(UUID member, Feature feature) {
        return lastKnown.containsKey(member) && !supports(member, feature);
    }

    /** Returns the highest level that every member is known to read. Thread-safe. */
    public int common() {
        return common;
    }

    /**
     * Returns {@link #common}, or {@link #expected} until the log has been replayed, which may yet show that the cluster
     * has reached it. Thread-safe.
     */
    public int assumed() {
        return replayed ? common : expected();
    }

    /**
     * The highest level that no connected member has ruled out. Between {@link #common} and this one, it is not known yet
     * whether all members read a command.
     */
    public int ceiling() {
        return Math.max(ceiling, appliedLevel);
    }

    /**
     * The level that {@link #common} may reach without an upgrade, once the members that have never reported do so. At
     * most {@link #ceiling}, which also allows for an upgrade of a member that is down.
     */
    public int expected() {
        return Math.max(expected, appliedLevel);
    }
}
