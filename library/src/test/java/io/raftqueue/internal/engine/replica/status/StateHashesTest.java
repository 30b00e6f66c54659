package io.raftqueue.internal.engine.replica.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.simulation.Proxies;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How often the replicated state is hashed. */
@Tag("deterministic")
class StateHashesTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final QueueState state = new QueueState();
    private long clock;

    /** Only the state and the clock are used for a small state. */
    private final StatusSource source = Proxies.of(
            StatusSource.class,
            (proxy, method, arguments) -> method.getName().equals("state") ? state : (Object) clock);

    /** Publishes the status ten times a second, with or without a new entry each time, and returns the number of hashes. */
    private int run(StateHashes hashes, long nanos, boolean busy) {
        int count = 0;
        for (long end = clock + nanos; clock < end; clock += SECOND / 10) {
            if (busy) {
                state.advance(state.appliedIndex() + 1, 0);
            }
            long before = hashes.latest().index();
            hashes.tick(clock);
            count += hashes.latest().index() == before ? 0 : 1;
        }
        return count;
    }

    @Test
    void busyMemberHashesTwiceAMinute() {
        clock = MINUTE;

        assertThat(run(new StateHashes(source), 5 * MINUTE, true)).isEqualTo(10);
    }

    @Test
    void lastEntryIsHashedOnceAndAtOnce() {
        var hashes = new StateHashes(source);
        clock = MINUTE;
        run(hashes, 10 * SECOND, true);

        run(hashes, SECOND / 10, false);

        assertThat(hashes.latest()).isEqualTo(new StateHashes.StateHash(100, state.hash()));
        assertThat(run(hashes, MINUTE, false)).isZero();
    }

    @Test
    void stallDuringAHashDoesNotPostponeTheNextForLong() {
        var hashes = new StateHashes(source);
        state.advance(1, 0);
        clock = 2 * MINUTE; // the process was frozen for a minute after the tick began
        hashes.tick(MINUTE);

        state.advance(2, 0);
        hashes.tick(clock);

        assertThat(hashes.latest().index()).isEqualTo(2);
    }
}
