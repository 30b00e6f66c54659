package io.raftqueue.internal.http.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.spi.MovedDeadLetters;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueueDiagnosticsTest {
    @AutoClose
    private final RaftNode node = RaftNode.temporary();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void importedDeadLettersAreCountedBeforeAnyoneAsks(boolean recreated) {
        var diagnostics = new QueueDiagnostics(node, System::nanoTime);
        create("orders");
        if (recreated) {
            diagnostics.examine();
            node.deleteQueue("orders-dead").join();
        }
        importDeadLetter("orders");

        diagnostics.examine();

        // Asking would start the count, so wait until another queue has had two turns.
        create("later");
        for (long expected : new long[] {1, 2}) {
            importDeadLetter("later");
            await().atMost(Duration.ofSeconds(30)).until(() -> count("later") == expected);
        }
        assertThat(count("orders")).isEqualTo(1);
    }

    private void create(String source) {
        node.configureQueue(source + "-dead", settings -> settings).join();
        node.configureQueue(source, settings -> settings.deadLetterQueue(source + "-dead"))
                .join();
    }

    private void importDeadLetter(String source) {
        Map<String, String> headers = Map.of(":origin", source + " 1 1 " + source);
        node.queue(source + "-dead", PayloadCodec.raw())
                .send(new EncodedMessage(0, new byte[1], "text/plain", headers, Instant.EPOCH, null));
    }

    private long count(String source) {
        return MovedDeadLetters.count(node.queueStats(source), node);
    }
}
