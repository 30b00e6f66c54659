package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A follower's responses when several requests arrive in one batch. */
@Tag("deterministic")
@ParameterizedClass
@EnumSource(SimulatedEngine.class)
class FollowerResponsesTest {
    private static final UUID CLUSTER = new UUID(0xC1, 1);
    private static final UUID LEADER = new UUID(0xA, 1);
    private static final UUID SELF = new UUID(0xA, 2);

    private final List<RaftMessage> responses = new ArrayList<>();
    /** Whether another process fills the disk between the space check and the append. */
    private boolean diskFills;

    private final SimulatedStorage storage = new SimulatedStorage() {
        @Override
        public boolean tryAppend(List<Entry> entries) {
            return !diskFills && super.tryAppend(entries);
        }
    };
    private final Consensus follower;

    FollowerResponsesTest(SimulatedEngine engine) {
        follower = new Consensus(
                ConsensusOptions.defaults(),
                SELF,
                storage,
                (envelope, member) -> responses.add(envelope.message()),
                new NoOpConsensusListener(),
                new SplittableRandom(1),
                engine.newFactory("self"));
        follower.start(null, 1);
    }

    private void receive(RaftMessage message) {
        follower.receive(new Envelope(CLUSTER, LEADER, SELF, message), 1);
    }

    /** A new leader sends both. If only one got a response, its first entry would wait for the next heartbeat. */
    @Test
    void probeAndHeartbeatInOneBatchBothGetResponses() {
        receive(new AppendRequest(1, 0, 0, 0, 0, List.of()));
        receive(new Heartbeat(1, 1, 0, 0));
        follower.flush(1, Long.MAX_VALUE);
        assertThat(responses)
                .hasAtLeastOneElementOfType(HeartbeatResponse.class)
                .hasAtLeastOneElementOfType(AppendResponse.class);
    }

    /** Otherwise each of these entries would cost a probe, during which the cluster may have no quorum. */
    @Test
    void rejectionSkipsATermThatTheLeaderCannotHave() {
        List<Entry> entries = new ArrayList<>();
        for (int index = 1; index <= 1000; index++) {
            entries.add(new Entry(index, index <= 10 ? 1 : 3, false, 0, new byte[8]));
        }
        receive(new AppendRequest(3, 0, 0, 5, 0, entries));
        receive(new AppendRequest(4, 1000, 2, 5, 0, List.of()));
        assertThat(responses).containsExactly(new RaftMessage.AppendRejected(4, 1000, 10, 1));
    }

    /** A leader that was restored from an older copy would take the acknowledgment for one of its own entries. */
    @Test
    void entriesAreRecommittedOnlyOnceTheLeaderHasCommittedAsMany() {
        receive(new AppendRequest(1, 0, 0, 0, 0, List.of(new Entry(1, 1, false, 0, new byte[8]))));
        storage.sync();
        receive(new Heartbeat(2, 1, 0, 0));
        follower.recommit(1, 1);
        assertThat(follower.commitIndex()).isZero();

        receive(new Heartbeat(2, 2, 1, 0));
        assertThat(follower.commitIndex()).isZero();
        follower.recommit(1, 1);
        assertThat(follower.commitIndex()).isOne();
    }

    @Test
    void heartbeatGetsOneResponse() {
        receive(new Heartbeat(1, 1, 0, 0));
        follower.flush(1, Long.MAX_VALUE);
        follower.flush(1, Long.MAX_VALUE);
        assertThat(responses).singleElement().isInstanceOf(HeartbeatResponse.class);
    }

    @Test
    void appendGetsNoResponseWhileTheDiskIsFull() {
        AppendRequest request = new AppendRequest(1, 0, 0, 1, 0, List.of(new Entry(1, 1, false, 0, new byte[8])));
        diskFills = true;
        receive(request);
        follower.flush(1, Long.MAX_VALUE);
        assertThat(responses).isEmpty();
        assertThat(follower.isDiskFull()).isTrue();
        assertThat(follower.commitIndex()).isZero();

        diskFills = false;
        receive(request);
        storage.sync();
        follower.durableAdvanced(1);
        follower.flush(1, Long.MAX_VALUE);
        assertThat(responses).contains(new AppendResponse(1, 1, 1));
        assertThat(follower.isDiskFull()).isFalse();
        assertThat(follower.commitIndex()).isEqualTo(1);
    }
}
