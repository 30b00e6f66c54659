package io.raftqueue.server.client.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.SendOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;

class ImportedLineTest {
    /** A line may wait in its batch until the input ends, which would postpone a relative delay. */
    @Test
    void aDelayedMessageIsSentWithItsDueTime() throws IOException {
        Instant due = Instant.now().plus(Duration.ofHours(1)).truncatedTo(ChronoUnit.MILLIS);
        String line = """
                {"queue":"q","state":"delayed","id":"1","payload":1,"delay":"10h","delayedUntil":"%s"}""".formatted(due);

        Outgoing message = ImportedLine.parse(line.getBytes(UTF_8)).toOutgoing();

        assertThat(message.options()).isEqualTo(SendOptions.none().at(due));
    }
}
