package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.internal.model.command.QueueMetadata;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Fills most of the heap with many small queues, so that a workload reaches the limits with a tenth of the messages. The
 * queues hold labels, which are the cheapest state to create.
 */
final class Ballast {
    private static final Map<String, String> LABELS = IntStream.range(0, 50)
            .boxed()
            .collect(Collectors.toMap(i -> "tag:" + i, i -> "v".repeat(QueueMetadata.MAX_VALUE_LENGTH)));

    private Ballast() {}

    /** Adds queues until the smallest node's accounts, with their allowance, have reached this percentage of its heap. */
    static void add(int percent, Cluster cluster, HeapCheck heap) throws IOException {
        Map<Server, HeapSample> before = heap.measure();
        Map<String, Long> smallest = before.get(cluster.last()).figures();
        long missing = smallest.get("max") * percent / 100 - smallest.get("budget") - smallest.get("allowance");
        long bytesEach = QueueMetadata.heapBytes(LABELS) * 3 / 2 + 5_000;
        byte[] settings = new ObjectMapper().writeValueAsBytes(Map.of("labels", LABELS));
        for (int n = 0; n < missing / bytesEach; n++) {
            assertThat(cluster.wire.call("PUT /queues/ballast" + n, settings)).matches("(?s)HTTP/1.1 (201|429) .*");
        }
        // Labels take less than their account, which would make it easier to survive than beside real messages.
        for (var after : heap.checkGrowth("the labels", before).entrySet()) {
            after.getKey()
                    .occupy(before.get(after.getKey()).uncounted()
                            - after.getValue().uncounted());
        }
    }
}
