package io.raftqueue.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the directed scenarios: each defect listed in jgroups-raft.md, tried against this consensus module. */
class StoriesTest {
    static List<Story> stories() {
        return Story.all();
    }

    @ParameterizedTest
    @MethodSource("stories")
    void isTrue(Story story) {
        String wrong = story.play(new RaftRules());
        System.out.printf("%-14s %s: %s%n", story.row(), story.tells(), wrong == null ? "holds" : wrong);
        assertThat(wrong).isNull();
    }
}
