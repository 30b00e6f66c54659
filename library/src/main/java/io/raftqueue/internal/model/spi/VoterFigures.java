package io.raftqueue.internal.model.spi;

import io.raftqueue.NodeStatus;
import io.raftqueue.internal.model.spi.VoterStatus.Duty;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a {@link NodeStatus} and the metrics show of a {@link VoterStatus}, because their released types cannot grow. */
public final class VoterFigures {
    /** The key of the standbys' ids in the stats, and of the number of live ones in the figures. Absent without the option. */
    public static final String STANDBYS = "standbys";

    public static final String CHANGE_METRIC = "raftqueue_membership_change_seconds";
    public static final String CHANGE_HELP =
            "When the leader promoted, demoted or removed a member by itself, in seconds"
                    + " since 1970: the label change says which one, and why";

    private VoterFigures() {}

    /** Whether the node runs with the {@code voters} option. */
    public static boolean hasOption(NodeStatus status) {
        return status.stats().containsKey(STANDBYS);
    }

    /** Whether the member has caught up, but is not needed as a voter. */
    public static boolean isStandby(NodeStatus status, String id) {
        return List.of(status.stats().getOrDefault(STANDBYS, "").split(",", -1)).contains(id);
    }

    public static List<VoterStatus.Member> standbys(VoterStatus voters) {
        return voters.members().stream()
                .filter(member -> member.duty() == Duty.STANDBY)
                .toList();
    }

    /** Returns the values of {@link #CHANGE_METRIC} by their label. A change that was repeated has its latest time. */
    public static Map<String, Double> changeTimes(VoterStatus voters) {
        Map<String, Double> times = new LinkedHashMap<>();
        voters.changes()
                .forEach(change -> times.put(change.description(), change.time().toEpochMilli() / 1000.0));
        return times;
    }
}
