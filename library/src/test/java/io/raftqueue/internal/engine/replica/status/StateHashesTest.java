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
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final QueueState state = new QueueState();
    private long clock;

    /** Only the state and the clock are used for a small state. */
    private final StatusSource source = Proxies.of(
            StatusSource.class,
            (proxy, method, arguments) -> method.getName().equals("state") ? state : (Object) clock);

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
