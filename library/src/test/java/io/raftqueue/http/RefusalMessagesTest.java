package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A client describes the queue that refused a send as it is now, also if that is not the first queue of the call. */
class RefusalMessagesTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final RaftQueue<String> first = queue(client, name + "-first");
    private final RaftQueue<String> limited = queue(client, name);

    /** Changes the limited queue without the client's knowledge. */
    private final RaftQueue<String> local = queue(node, name);

    private static RaftQueue<String> queue(QueueProvider provider, String name) {
        return provider.queue(name, PayloadCodec.string());
    }

    private void assertFull() {
        assertThatThrownBy(() ->
                        client.sendAtomically(sends -> sends.send(first, "a").send(limited, "b")))
                .isInstanceOf(QueueFullException.class)
                .hasMessageStartingWith("queue " + name + " is full: it holds 2 messages");
    }

    @Test
    void aFullQueueThatTheClientHasNeverUsed() {
        local.configure(settings -> settings.maxMessages(2));
        local.sendAll(List.of("x", "y"));

        assertFull();
    }

    @Test
    void aFullQueueThatTheClientLastSawEmpty() {
        limited.configure(settings -> settings.maxMessages(2));
        local.sendAll(List.of("x", "y"));

        assertFull();
    }

    @Test
    void aBatchThatExceedsTheLimitByItself() {
        limited.configure(settings -> settings.maxMessages(2));

        assertThatThrownBy(() -> limited.sendAll(List.of("a", "b", "c")))
                .hasMessageStartingWith("queue " + name + " is full: this send did not fit, and it holds 0 messages");
    }

    @Test
    void aTooLargeMessageThatIsSentWithAnAck() {
        local.configure(settings -> settings.maxMessageBytes(4));
        first.send("a");

        assertThatThrownBy(() -> first.leaseAsync(WAIT).join().ack(sends -> sends.send(limited, "12345")))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("larger than the 4 bytes that queue " + name + " accepts");
    }
}
