package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which members are up and have disk space, which they announce every second. Used for the status and to reject
 * sends early; votes and acknowledgements do not depend on it. Owned by the Raft thread.
 */
public final class PeerHealth {
    private static final long ANNOUNCE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private record Seen(long at, boolean storageFull, boolean lost) {
        boolean isUp(long now) {
            return !lost && now - at < TIMEOUT_NANOS;
        }
    }

    private final UUID self;
    private final BiConsumer<Member, PeerMessage> send;
    private final Map<UUID, Seen> seen = new HashMap<>();
    private final Map<UUID, Long> leavingAt = new HashMap<>();
    private boolean selfFull;
    private boolean sent;
    private long sentAt;

    PeerHealth(UUID self, BiConsumer<Member, PeerMessage> send) {
        this.self = self;
        this.send = send;
    }

    void recordContact(UUID member, boolean storageFull, long now) {
        seen.put(member, new Seen(now, storageFull, false));
    }

    void recordContact(UUID member, long now) {
        Seen before = seen.get(member);
        seen.put(member, new Seen(now, before != null && before.storageFull(), false));
    }

    void recordLeaving(UUID member, long now) {
        leavingAt.put(member, now);
    }

    /** Whether the member announced its shutdown among its last messages. Later ones come from its next run. */
    boolean hasAnnouncedShutdown(UUID member) {
        Long announced = leavingAt.get(member);
        Seen last = seen.get(member);
        return announced != null && last != null && last.at() - announced < TIMEOUT_NANOS;
    }

    /** Marks a member as down until its next message, because its connection broke. */
    void lost(UUID member) {
        seen.computeIfPresent(member, (id, before) -> new Seen(before.at(), before.storageFull(), true));
    }

    /** @param beingRemoved the members whose removal is not committed yet, which still report who is up */
    void tick(@Nullable Configuration configuration, List<Member> beingRemoved, boolean storageFull, long now) {
        boolean changed = storageFull != selfFull;
        selfFull = storageFull;
        if (configuration == null || (sent && !changed && now - sentAt < ANNOUNCE_INTERVAL_NANOS)) {
            return;
        }
        sent = true;
        sentAt = now;
        for (Member m : configuration.without(self).members()) {
            send.accept(m, new Presence(storageFull));
        }
        for (Member m : beingRemoved) {
            // A successor at its address, which may be this node, would get the message instead.
            if (configuration.members().stream().map(Member::raftAddress).noneMatch(m.raftAddress()::equals)) {
                send.accept(m, new Presence(storageFull));
            }
        }
        seen.keySet().removeIf(id -> configuration.member(id) == null);
        leavingAt.keySet().retainAll(seen.keySet());
    }

    /** Nanoseconds since the member's last message; -1 if there was none. */
    public long silenceNanos(UUID member, long now) {
        Seen s = seen.get(member);
        return s == null ? -1 : now - s.at();
    }

    public boolean isUp(UUID member, long now) {
        Seen s = seen.get(member);
        return member.equals(self) || (s != null && s.isUp(now));
    }

    /**
     * Whether the leader's disk is nearly full, or a majority needs a voter whose disk is. A voter that is down stores nothing, so its
     * space does not count. If the voters that are up are no majority anyway, the disks are not the reason.
     */
    public boolean storageFull(@Nullable Configuration configuration, @Nullable UUID leader, long now) {
        if (configuration == null) {
            return selfFull;
        }
        int up = 0;
        int nearlyFull = 0;
        for (Member m : configuration.voters()) {
            up += isUp(m.incarnation(), now) ? 1 : 0;
            nearlyFull += isDiskFull(m.incarnation(), now) ? 1 : 0;
        }
        int majority = configuration.majority();
        return (up >= majority && up - nearlyFull < majority) || (leader != null && isDiskFull(leader, now));
    }

    /** Returns the names of the members whose disks are nearly full. */
    public List<String> nearlyFull(@Nullable Configuration configuration, long now) {
        return configuration == null
                ? List.of()
                : configuration.members().stream()
                        .filter(m -> isDiskFull(m.incarnation(), now))
                        .map(Member::id)
                        .toList();
    }

    public boolean isDiskFull(UUID member, long now) {
        if (member.equals(self)) {
            return selfFull;
        }
        Seen s = seen.get(member);
        return s != null && s.storageFull() && s.isUp(now);
    }
}
