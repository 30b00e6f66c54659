package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.client.BodyCache.BrowsedBody;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class BodyCacheTest {
    private static final long BODY_QUEUE = 7;
    private static final int BODY_BYTES = 400_000;

    /** A listing of the messages 1 to {@code count}, with the bodies of the first {@code included}. */
    private static ProtocolResponse listing(int count, int included) {
        var messages = LongStream.rangeClosed(1, count)
                .mapToObj(id -> new StoredMessage(id, BODY_QUEUE, id))
                .toList();
        var bodies = LongStream.rangeClosed(1, included)
                .mapToObj(id -> new ProtocolResponse.Body(BODY_QUEUE, id, new byte[BODY_BYTES]))
                .toList();
        var found = new QueueBackend.Messages(1, messages, 0, Map.of());
        return new ProtocolResponse(6, 0, ServerInfo.UNKNOWN, 0, "", Map.of(), List.of(), Map.of(), bodies, found);
    }

    @Test
    void aBodyThatDoesNotFitCanStillBeRequestedFromTheServer() {
        long limit = new MemoryLimits(64 << 20).browsedBodies();
        var cache = new BodyCache(limit);

        cache.browsed("orders", listing(5, 3));

        List<BrowsedBody> entries = LongStream.rangeClosed(1, 5)
                .mapToObj(id -> cache.browsed(BODY_QUEUE, id))
                .toList();
        assertThat(entries).doesNotContainNull();
        assertThat(entries).extracting(BrowsedBody::id).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(entries).extracting(entry -> entry.bytes() != null).containsExactly(false, true, true, false, false);
    }

    @Test
    void browsingTheSameMessagesAgainCountsThemOnce() {
        var cache = new BodyCache(2 * BODY_BYTES);

        cache.browsed("orders", listing(2, 2));
        cache.browsed("orders", listing(2, 2));

        assertThat(cache.browsed(BODY_QUEUE, 1).bytes()).hasSize(BODY_BYTES);
        assertThat(cache.browsed(BODY_QUEUE, 2).bytes()).hasSize(BODY_BYTES);
    }

    @Test
    void theOldestOfTooManyBrowsedMessagesIsForgotten() {
        var cache = new BodyCache(BODY_BYTES);
        cache.browsed("orders", listing(65_537, 0));

        assertThat(cache.browsed(BODY_QUEUE, 1)).isNull();
        assertThat(cache.browsed(BODY_QUEUE, 2)).isNotNull();
    }

    @Test
    void locationsWithTheSameHashCodeAreDistinct() {
        assertThat(new BodyCache.BodyLocation(1, 32))
                .hasSameHashCodeAs(new BodyCache.BodyLocation(2, 1))
                .isNotEqualTo(new BodyCache.BodyLocation(2, 1));
    }
}
