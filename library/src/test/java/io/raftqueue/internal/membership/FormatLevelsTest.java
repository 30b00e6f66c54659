package io.raftqueue.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.queue.CommandCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A new kind of command is proposed only when every member reads it. */
class FormatLevelsTest {
    private final Map<Integer, Integer> told = new HashMap<>();
    private final FormatLevels levels = new FormatLevels(member(1).incarnation());

    private static Member member(int i) {
        return new Member("node0" + i, new UUID(7, i), "app" + i + ":3001", "", true);
    }

    private int common(int... members) {
        List<Member> all = new ArrayList<>();
        for (int i : members) {
            all.add(member(i));
        }
        levels.update(
                new Configuration(new UUID(1, 1), all),
                m -> told.getOrDefault((int) m.incarnation().getLeastSignificantBits(), 0));
        return levels.common();
    }

    @Test
    void aLoneMemberNeedsNobodysConsent() {
        assertThat(levels.common()).isEqualTo(CommandCodec.FIRST_LEVEL);
        assertThat(common(1)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void aRollingUpgradeEndsWithTheLastMember() {
        told.put(2, CommandCodec.LEVEL);
        told.put(3, CommandCodec.FIRST_LEVEL);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.FIRST_LEVEL);
        told.remove(3);
        assertThat(common(1, 2, 3)).as("while it restarts").isEqualTo(CommandCodec.FIRST_LEVEL);
        told.put(3, CommandCodec.LEVEL);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.LEVEL);
        told.put(2, CommandCodec.FIRST_LEVEL);
        assertThat(common(1, 2, 3)).as("and back again").isEqualTo(CommandCodec.FIRST_LEVEL);
    }

    @Test
    void aMemberThatIsAwayCountsByWhatItSaidLastAndANewOneByNothing() {
        told.put(2, CommandCodec.LEVEL);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
        told.clear();
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.FIRST_LEVEL);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void whatTheLogHasAllMustReadWhoeverIsAway() {
        assertThat(common(1, 2)).isEqualTo(CommandCodec.FIRST_LEVEL);
        levels.applied(CommandCodec.LEVEL);
        assertThat(levels.common()).isEqualTo(CommandCodec.LEVEL);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void aNewerReleaseReadsWhatThisOneDoes() {
        told.put(2, CommandCodec.LEVEL + 1);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void onlyAConnectedMemberRulesOutALevel() {
        common(1, 2);
        assertThat(levels.ceiling()).as("has not reported yet").isEqualTo(CommandCodec.LEVEL);
        told.put(2, CommandCodec.FIRST_LEVEL);
        common(1, 2);
        assertThat(levels.ceiling()).isEqualTo(CommandCodec.FIRST_LEVEL);
        told.clear();
        common(1, 2);
        assertThat(levels.ceiling()).as("it may come back upgraded").isEqualTo(CommandCodec.LEVEL);
    }
}
