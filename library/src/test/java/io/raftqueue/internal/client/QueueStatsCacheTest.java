package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Which of two responses a client believes, and when it wakes its waiting callers. */
class QueueStatsCacheTest {
    @AutoClose
    private final InMemoryReplica replica = new InMemoryReplica(SingleNodeFixture.options(100));

    private final ReplicatedQueueStats one = afterASend();
    private final ReplicatedQueueStats two = afterASend();
    private final QueueStatsCache cache = new QueueStatsCache();

    private ReplicatedQueueStats afterASend() {
        replica.submit(new Command.Send("q", LaneFixture.BODY), 0).join();
        return replica.queueStats("q");
    }

    private static ServerReply reply(Map<String, ReplicatedQueueStats> queues, long requestedAt) {
        return new ServerReply(
                new ProtocolResponse(
                        CommandCodec.LEVEL, 0, ServerInfo.UNKNOWN, 0, "", queues, List.of(), Map.of(), List.of(), null),
                1,
                requestedAt);
    }

    @Test
    void responseToTheLaterRequestWins() {
        cache.update(reply(Map.of("q", two), 5));
        cache.update(reply(Map.of("q", one), 4));
        cache.replaceAll(reply(Map.of(), 4));
        assertThat(cache.all()).containsExactly(two);
        assertThat(cache.isOlder("q", 5)).isFalse();
        assertThat(cache.isOlder("q", 6)).isTrue();

        cache.replaceAll(reply(Map.of(), 6));
        assertThat(cache.all()).isEmpty();
    }

    @Test
    void arrivalIsAcceptedFromAnEarlierRequest() {
        cache.update(reply(Collections.singletonMap("q", null), 5));

        cache.acceptArrivals(reply(Map.of("q", one), 4));

        assertThat(cache.all()).containsExactly(one);
    }

    @Test
    void listenersHearOfTheFirstStatsAndOfMoreMessages() {
        List<ReplicatedQueueStats> heard = new ArrayList<>();
        cache.listeners.add(queue -> heard.add(cache.stats(queue)));
        Stream.of(null, one, one, two, one)
                .forEach(stats -> cache.update(reply(Collections.singletonMap("q", stats), 1)));

        assertThat(heard).containsExactly(null, one, two);
    }

    @Test
    void oldEntriesAreEvictedWhenThereAreTooMany() {
        for (int i = 0; i < 2 * ReplicatedQueueStats.MAX_QUEUES; i++) {
            cache.update(reply(Map.of("old" + i, one), 0));
        }
        cache.update(reply(Map.of("q", two), Duration.ofMinutes(2).toNanos()));

        assertThat(cache.stats("old0")).isNull();
        assertThat(cache.all()).containsExactly(two);
    }
}
