package io.raftqueue.internal.engine.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new kind of command is proposed only when every member reads it. */
@Tag("deterministic")
class FormatLevelsTest {
    private final Map<Integer, Integer> reported = new HashMap<>();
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
                m -> reported.getOrDefault((int) m.incarnation().getLeastSignificantBits(), 0));
        return levels.common();
    }

    @Test
    void singleMemberUsesLatestLevel() {
        assertThat(levels.common()).isEqualTo(CommandCodec.LEVEL_1);
        assertThat(common(1)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void levelRisesWhenLastMemberIsUpgraded() {
        reported.put(2, CommandCodec.LEVEL);
        reported.put(3, CommandCodec.LEVEL_1);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.LEVEL_1);
        reported.remove(3);
        assertThat(common(1, 2, 3)).as("while it restarts").isEqualTo(CommandCodec.LEVEL_1);
        reported.put(3, CommandCodec.LEVEL);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.LEVEL);
        reported.put(2, CommandCodec.LEVEL_1);
        assertThat(common(1, 2, 3)).as("and back again").isEqualTo(CommandCodec.LEVEL_1);
    }

    @Test
    void downMemberCountsWithLastLevelAndNewMemberWithFirstLevel() {
        reported.put(2, CommandCodec.LEVEL);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
        reported.clear();
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
        assertThat(common(1, 2, 3)).isEqualTo(CommandCodec.LEVEL_1);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void theBestIsAssumedOfASilentMemberOnlyUntilTheLogIsReplayed() {
        common(1, 2, 3);
        assertThat(levels.assumed()).isEqualTo(CommandCodec.LEVEL);
        reported.put(2, CommandCodec.LEVEL_8);
        common(1, 2, 3);
        assertThat(levels.assumed()).isEqualTo(CommandCodec.LEVEL_8);

        levels.onApplied(CommandCodec.LEVEL_7);
        levels.onReplayed();

        assertThat(levels.assumed()).isEqualTo(CommandCodec.LEVEL_7);
    }

    @Test
    void levelAlreadyInLogIsAlwaysAllowed() {
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL_1);
        levels.onApplied(CommandCodec.LEVEL);
        assertThat(levels.common()).isEqualTo(CommandCodec.LEVEL);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void newerReleaseReadsCurrentLevel() {
        reported.put(2, CommandCodec.LEVEL + 1);
        assertThat(common(1, 2)).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void onlyAConnectedMemberRulesOutALevel() {
        common(1, 2);
        assertThat(levels.ceiling()).as("has not reported yet").isEqualTo(CommandCodec.LEVEL);
        reported.put(2, CommandCodec.LEVEL_1);
        common(1, 2);
        assertThat(levels.ceiling()).isEqualTo(CommandCodec.LEVEL_1);
        reported.clear();
        common(1, 2);
        assertThat(levels.ceiling()).as("it may come back upgraded").isEqualTo(CommandCodec.LEVEL);
    }
}
