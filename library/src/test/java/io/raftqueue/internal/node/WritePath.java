package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.client.http.Standby;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The thread that writes a client's small, lone send to its connection. */
enum WritePath {
    CALLER(FixedToken.NONE),
    /** A caller's thread never runs the application's token supplier, so a client that has one always takes this path. */
    LANE_THREAD(() -> null);

    @SuppressWarnings("ImmutableEnumChecker") // both suppliers are constant
    private final Supplier<String> token;

    WritePath(Supplier<String> token) {
        this.token = token;
    }

    RaftQueueClient connect(Clock clock, String... servers) {
        return connect(clock, Duration.ofSeconds(30), 1 << 20, 16 << 20, servers);
    }

    /** The limit for a batch is four times that for a message. */
    ConnectedClient connect(Clock clock, Duration timeout, int maxMessageBytes, String... servers) {
        return connect(clock, timeout, maxMessageBytes, 4 * maxMessageBytes, servers);
    }

    private ConnectedClient connect(
            Clock clock, Duration timeout, int maxMessageBytes, int maxBatchBytes, String... servers) {
        var addresses = ServerAddresses.parse(List.of(servers)).all();
        return new ConnectedClient(addresses, null, token, timeout, maxMessageBytes, maxBatchBytes, clock);
    }

    /** Sends to another queue, so that the client has a session and its next small send takes this path. */
    void prepare(RaftQueueClient client) {
        RaftQueue<String> other = client.queue("other", PayloadCodec.string());
        String prefix = "raftqueue-" + other.node().id() + "-http";
        other.send("opens the session");
        if (this == CALLER) {
            await("a thread that waits for the next response").until(() -> {
                boolean waits = hasReader(prefix);
                if (!waits) {
                    other.send("another request may have taken the idle connection");
                }
                return waits;
            });
        }
    }

    private static boolean hasReader(String threadPrefix) {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().startsWith(threadPrefix))
                .flatMap(thread -> Stream.of(thread.getValue()))
                .anyMatch(frame -> frame.getClassName().equals(Standby.class.getName())
                        && frame.getMethodName().equals("await"));
    }
}
