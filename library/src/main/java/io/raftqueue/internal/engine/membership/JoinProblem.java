package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCode;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Why a node is in no cluster, or cannot participate in its own.
 *
 * @param text the cause and the remedy, for people
 * @param membersWithoutData the ids of the members that were started with an empty directory
 */
public record JoinProblem(ErrorCode code, String text, List<String> membersWithoutData) {
    JoinProblem(ErrorCode code, String text) {
        this(code, text, List.of());
    }

    /** Combines the problems with several other nodes. */
    static JoinProblem of(Collection<JoinProblem> all) {
        return new JoinProblem(
                ErrorCode.CONFLICT,
                all.stream().map(JoinProblem::text).collect(Collectors.joining("; ")),
                all.stream().flatMap(each -> each.membersWithoutData.stream()).toList());
    }

    @Override
    public String toString() {
        return text;
    }
}
