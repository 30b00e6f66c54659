package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.command.CommandCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In a cluster at level 8, the state underestimates large messages that come back, so the node bounds their fetches. */
class EstimatedSizesTest {
    private static final int LARGE = 200;
    private static final int LARGE_BYTES = 100_000;

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture(64 << 20, LARGE_BYTES);

    private RaftQueue<byte[]> queue;

    @BeforeEach
    void requeueTheLargeMessagesOfAMixedBacklog() {
        fixture.replica.formatLevel(CommandCodec.LEVEL_8);
        fixture.replica.stateLevel = CommandCodec.LEVEL_8;
        queue = fixture.node.queue("q", PayloadCodec.bytes());
        List<byte[]> batch = new ArrayList<>(Collections.nCopies(4, new byte[1]));
        batch.add(new byte[LARGE_BYTES]);
        Collections.nCopies(LARGE, batch).forEach(queue::sendAll);
        while (queue.size() > 0) {
            Deliveries<byte[]> leased = queue.leaseAsync(1_000, Duration.ZERO).join();
            leased.all().stream().filter(each -> each.payload().length > 1).forEach(each -> each.reject("large"));
            leased.ackAll();
        }
        assertThat(queue.deadLetters().requeueFirst(LARGE)).isEqualTo(LARGE);
        assertThat(fixture.replica.queueStats("q").bytes()).isLessThan(LARGE * LARGE_BYTES / 2);
    }

    @Test
    void aLeaseReleasesWhatExceedsItsBytesUnread() {
        List<Long> ids = new ArrayList<>();
        while (ids.size() < LARGE) {
            Deliveries<byte[]> leased = queue.leaseAsync(1_000, Duration.ZERO).join();
            assertThat(leased.all()).hasSizeBetween(1, 1 + (4 << 20) / LARGE_BYTES);
            leased.all().stream().map(Delivery::id).forEach(ids::add);
            leased.ackAll();
        }

        assertThat(ids).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aTakeAsksForNoMoreThanTheHeapCouldHold() {
        var sizes = new HeaderSizes(fixture.replica::queueStats, 256 << 20);

        sizes.setLevel(CommandCodec.LEVEL_8);
        assertThat(sizes.limit("q", 1_000, false)).isEqualTo(16);
        sizes.setLevel(CommandCodec.LEVEL_9);
        assertThat(sizes.limit("q", 1_000, false)).isEqualTo(1_000);
    }
}
