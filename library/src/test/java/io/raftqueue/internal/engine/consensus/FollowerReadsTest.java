package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A response may serve only the reads that began before its request was sent. Any other could see a stale state. */
@Tag("deterministic")
class FollowerReadsTest {
    private static final UUID CLUSTER = new UUID(0xC1, 1);
    private static final UUID LEADER = new UUID(0xA, 1);
    private static final UUID SELF = new UUID(0xA, 2);
    private static final UUID NEXT_LEADER = new UUID(0xA, 3);

    private final SimulatedStorage storage = new SimulatedStorage();
    private final List<Long> requests = new ArrayList<>();
    private final List<Long> served = new ArrayList<>();
    private long now = 1;
    private Consensus follower;

    FollowerReadsTest() {
        start(0);
    }

    private void start(long seed) {
        follower = new Consensus(
                ConsensusOptions.defaults(),
                SELF,
                storage,
                (envelope, member) -> {
                    if (envelope.message() instanceof ReadRequest request) {
                        requests.add(request.readId());
                    }
                },
                new NoOpConsensusListener() {
                    @Override
                    public void readReady(long readId, long index) {
                        served.add(readId);
                    }
                },
                new SplittableRandom(seed),
                SimulatedEngine.DIRECT.newFactory("self"));
        follower.start(null, now);
        receive(LEADER, new Heartbeat(1, 1, 0, 0));
    }

    private void receive(UUID from, RaftMessage message) {
        follower.receive(new Envelope(CLUSTER, from, SELF, message), now);
    }

    /** Returns the number of the one request that is due. */
    private long flush() {
        requests.clear();
        follower.flush(now, Long.MAX_VALUE);
        assertThat(requests).hasSize(1);
        return requests.get(0);
    }

    private long read(long id) {
        follower.readIndex(id, now);
        return flush();
    }

    private long repeat() {
        now += 2 * follower.options().heartbeatInterval().toNanos();
        return flush();
    }

    private void respondTo(long request) {
        receive(LEADER, new ReadResponse(1, request, 0));
    }

    @Test
    void aSlowResponseServesTheReadOnceAlthoughItsRequestWasRepeated() {
        long original = read(1);
        long repeated = repeat();

        respondTo(original);
        assertThat(served).containsExactly(1L);

        respondTo(repeated);
        assertThat(served).containsExactly(1L);
    }

    @Test
    void aResponseServesEarlierReadsButNoLaterOne() {
        read(1);
        read(2);
        long repeated = repeat();
        read(3);

        respondTo(repeated);

        assertThat(served).containsExactly(1L, 2L);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, -1, Long.MAX_VALUE, Long.MIN_VALUE, Long.MIN_VALUE + 1})
    void aResponseToARequestThatWasNeverSentServesNoRead(long distance) {
        long request = read(1);

        respondTo(request + distance);
        assertThat(served).isEmpty();

        respondTo(request);
        assertThat(served).containsExactly(1L);
    }

    /** The numbers of the new run are higher with some seeds, and lower with others. */
    @Test
    void aResponseFromBeforeARestartServesNoRead() {
        long request = read(1);
        for (int seed = 1; seed <= 20; seed++) {
            long earlier = request;
            start(seed);
            request = read(1);

            respondTo(earlier);
            assertThat(served).isEmpty();
        }

        respondTo(request);
        assertThat(served).containsExactly(1L);
    }

    @Test
    void aResponseOfTheFormerLeaderServesNoLaterRead() {
        long former = read(1);
        receive(NEXT_LEADER, new Heartbeat(2, 1, 0, 0));
        long request = read(2);

        respondTo(former);
        assertThat(served).doesNotContain(2L);

        receive(NEXT_LEADER, new ReadResponse(2, request, 0));
        assertThat(served).containsExactly(1L, 2L);
    }
}
