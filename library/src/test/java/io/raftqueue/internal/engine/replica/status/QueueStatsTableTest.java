package io.raftqueue.internal.engine.replica.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.status.QueueStatsTable.Changes;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SampleStats;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class QueueStatsTableTest {
    private final QueueStatsTable table = new QueueStatsTable();

    @Test
    void idleQueuesAreNotReportedAgain() {
        for (int i = 0; i < 10_000; i++) {
            table.put(SampleStats.of("q" + i, 2));
        }
        long version = table.changesSince(0).version();
        table.put(SampleStats.of("q7", 3));
        table.put(SampleStats.of("q7", 4));
        table.remove("q8");

        Changes changes = table.changesSince(version);

        assertThat(changes.changed()).containsExactly(SampleStats.of("q7", 4));
        assertThat(changes.deleted()).containsExactly("q8");
        assertThat(table.changesSince(changes.version()))
                .isEqualTo(new Changes(changes.version(), List.of(), List.of(), false));
    }

    /** The slowest reader misses more deletions than the table remembers. */
    @Test
    void readersOfAnyPaceReconstructTheTable() {
        var random = new Random(7);
        int[] periods = {7, 100, 8 * QueueStatsTable.MAX_DELETIONS};
        long[] versions = new long[periods.length];
        List<Map<String, ReplicatedQueueStats>> copies = List.of(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        Map<String, ReplicatedQueueStats> expected = new TreeMap<>();
        for (int step = 0; step <= 2 * periods[2]; step++) {
            // Some names are never used again, so that only their deletion tells of them.
            String name = "q" + (step / 1_000 + random.nextInt(8));
            if (random.nextInt(3) == 0) {
                table.remove(name);
                expected.remove(name);
            } else {
                var stats = SampleStats.of(name, random.nextInt(100));
                assertThat(table.put(stats)).isSameAs(expected.put(name, stats));
            }
            for (int reader = 0; reader < periods.length; reader++) {
                if (step % periods[reader] == 0) {
                    Changes changes = table.changesSince(versions[reader]);
                    Map<String, ReplicatedQueueStats> copy = copies.get(reader);
                    assertThat(changes.complete()).isEqualTo(step == 0 || reader == 2);
                    copy.keySet()
                            .removeIf(queue ->
                                    changes.complete() || changes.deleted().contains(queue));
                    changes.changed().forEach(queue -> copy.put(queue.name(), queue));
                    versions[reader] = changes.version();
                    assertThat(copy).isEqualTo(expected);
                }
            }
        }
        assertThat(table.all()).containsExactlyElementsOf(expected.values());
        assertThat(table.depth())
                .isEqualTo(expected.values().stream()
                        .mapToLong(ReplicatedQueueStats::depth)
                        .sum());
    }
}
