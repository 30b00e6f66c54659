package io.raftqueue.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.testing.TestClock;
import io.raftqueue.testing.TestDelivery;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ManyPartsTest {

    @Test
    void aParentSendsEachPartOnceAndWaitsWithoutUsingUpItsDeliveries() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<Integer> reports = node.queue("reports", Integer.class);
            RaftQueue<Integer> parts = node.queue("parts", Integer.class);
            reports.changeSettings(Map.of("keepOutcomes", "1h", "maxDeliveries", "1"));
            parts.changeSettings(Map.of("keepOutcomes", "1h"));
            var parent = new ManyParts(parts);
            long id = reports.send(1_000);
            parent.handle(TestDelivery.of(10)); // as if it had crashed before its first checkpoint

            for (int done = 0; done < 1_000; done += 250) {
                parent.handle(reports.lease());
                assertThat(reports.progress(id, ManyParts.Place.class).done()).isEqualTo(done);
                Deliveries<Integer> some = parts.lease(250, Duration.ZERO);
                some.forEach(part -> part.setResult(part.payload()));
                some.ackAll();
                TestClock.of(node).advance(Duration.ofSeconds(5));
            }

            try (Worker unused = reports.subscribe(1, parent)) {
                assertThat(reports.outcomeAsync(id, Duration.ofMinutes(1)).get().result(Long.class))
                        .isEqualTo(499_500);
            }
            assertThat(node.queueStats("parts").sent()).isEqualTo(1_000);
        }
    }
}
