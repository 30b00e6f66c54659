package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.MessageBody;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ProgressWriterTest implements ProgressWriter.Target {

    private final ManualClock clock = new ManualClock();
    private final ProgressWriter writer = new ProgressWriter(this, clock.newSteppedScheduler());
    private final List<Integer> written = new ArrayList<>();
    private CompletableFuture<Void> response = CompletableFuture.completedFuture(null);
    private boolean open = true;
    private boolean active;

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public CompletableFuture<?> write(MessageBody value) {
        written.add(value.size());
        return response;
    }

    @Override
    public void setActive(boolean isActive) {
        active = isActive;
    }

    private void report(int value, long thenMillis) {
        writer.report(new MessageBody(new byte[value], "", Map.of(), 0, null));
        clock.advance(Duration.ofMillis(thenMillis));
    }

    @Test
    void writesTheFirstValueAtOnceAndThenTheLatestOfEachSecond() {
        for (int step = 1; step < 250; step++) {
            report(step, 10);
        }
        assertThat(active).isTrue();
        report(250, 5_000);

        assertThat(written).containsExactly(1, 100, 200, 250);
        assertThat(active).isFalse();
    }

    @Test
    void aSlowWriteHoldsBackTheNextOneOnlyUntilItEnds() {
        response = new CompletableFuture<>();
        report(1, 3_000);
        report(2, 3_000);
        report(3, 0);
        assertThat(written).containsExactly(1);

        response.complete(null);
        assertThat(written).containsExactly(1, 3);
    }

    @Test
    void aFailedWriteIsRepeatedEachSecondUntilTheDeliveryEnds() {
        response = CompletableFuture.failedFuture(new IllegalStateException());
        report(1, 2_500);
        open = false;
        report(2, 5_000);
        writer.flush();

        assertThat(written).containsExactly(1, 1, 1);
        assertThat(active).isFalse();
    }

    @Test
    void aFlushWritesWhatIsNotKnownToBeStored() {
        response = new CompletableFuture<>();
        report(1, 0);
        writer.flush();
        response.complete(null);
        writer.flush();
        report(2, 0);
        writer.flush();
        clock.advance(Duration.ofSeconds(5));

        assertThat(written).containsExactly(1, 1, 2);
    }
}
