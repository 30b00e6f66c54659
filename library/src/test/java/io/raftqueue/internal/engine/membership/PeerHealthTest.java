package io.raftqueue.internal.engine.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class PeerHealthTest {
    private static final UUID OTHER = new UUID(0, 2);

    private final PeerHealth health = new PeerHealth(new UUID(0, 1), (to, message) -> {});

    /** The "last contact" stays accurate even if the connection has broken since. */
    @Test
    void brokenConnectionMarksMemberDownAndKeepsLastContact() {
        long contactAt = TimeUnit.SECONDS.toNanos(10);
        long now = contactAt + TimeUnit.MILLISECONDS.toNanos(20);
        health.recordContact(OTHER, true, contactAt);
        assertThat(health.isUp(OTHER, now)).isTrue();

        health.lost(OTHER);

        assertThat(health.isUp(OTHER, now)).isFalse();
        assertThat(health.isDiskFull(OTHER, now)).isFalse();
        assertThat(health.silenceNanos(OTHER, now)).isEqualTo(now - contactAt);

        health.recordContact(OTHER, now);
        assertThat(health.isUp(OTHER, now)).isTrue();
    }

    /** A rejected sender must learn which machine needs disk space; it is rarely the one that it called. */
    @Test
    void membersWhoseDisksAreNearlyFullAreNamed() {
        var members = new Configuration(
                new UUID(0, 9),
                List.of(
                        new Member("node01", new UUID(0, 1), "a:1", "", true),
                        new Member("node02", OTHER, "a:2", "", true),
                        new Member("node03", new UUID(0, 3), "a:3", "", true)));
        health.recordContact(OTHER, true, 5);
        health.recordContact(new UUID(0, 3), false, 5);
        assertThat(health.nearlyFull(members, 6)).containsExactly("node02");
    }
}
