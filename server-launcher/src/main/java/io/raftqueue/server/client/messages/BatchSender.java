package io.raftqueue.server.client.messages;

import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.internal.http.Response;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.CommandFailure.Rejection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Sends atomic batches for {@code send} and {@code import}. Connects when the first one is ready. Not thread-safe. */
final class BatchSender implements AutoCloseable {
    /** A node accepts batches of up to 16 MiB. */
    static final int MAX_BYTES = 8 << 20;

    static final int MAX_MESSAGES = 1_000;
    private static final long INITIAL_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 1_000;
    private static final List<UnaryOperator<Outgoing>> OLDER_FORMS =
            List.of(Outgoing::withoutAddedHeaders, Outgoing::compacted);

    private final ClusterClient cluster;
    private final Duration timeout;
    private @Nullable QueueClient client;

    /** @param timeout how long a batch is retried while no server can serve it */
    BatchSender(ClusterClient cluster, Duration timeout) {
        this.cluster = cluster.retryingFor(QueueClient.RETRY_TIMEOUT);
        this.timeout = timeout;
    }

    private QueueClient client() throws InterruptedException {
        if (client == null) {
            client = QueueClient.open(cluster, timeout, "send");
        }
        return client;
    }

    /**
     * Stores all messages or none, and returns what became of each.
     *
     * @param capacityTimeout how long to wait while the queue is too full for them
     * @throws CommandFailure if they were rejected or no node is available; it reports whether they may have been
     *     stored anyway
     */
    List<SendResult> send(String queue, List<Outgoing> batch, Duration capacityTimeout) throws InterruptedException {
        long deadline = System.nanoTime() + capacityTimeout.toNanos();
        for (long backoff = INITIAL_BACKOFF_MILLIS; ; backoff = Math.min(2 * backoff, MAX_BACKOFF_MILLIS)) {
            try {
                return send(queue, batch);
            } catch (CommandFailure e) {
                if (e.rejection() != Rejection.NO_CAPACITY || System.nanoTime() - deadline >= 0) {
                    throw e;
                }
            }
            Thread.sleep(backoff);
        }
    }

    /**
     * Releases before 0.4.0 added no headers to imported messages, and those before 0.3.0 also stored JSON without its
     * white space. Repeating one of their keyed sends must succeed.
     */
    private List<SendResult> send(String queue, List<Outgoing> batch) throws InterruptedException {
        try {
            return client().send(queue, batch);
        } catch (CommandFailure e) {
            if (e.rejection() != Rejection.KEY_REUSED) {
                throw e;
            }
            for (UnaryOperator<Outgoing> form : OLDER_FORMS) {
                List<Outgoing> older = batch.stream().map(form).toList();
                if (!older.equals(batch)) {
                    return send(queue, older);
                }
            }
            throw e;
        }
    }

    /**
     * Whether the queue knows any of these idempotency keys. Probes with a batch that is never stored, because its last
     * message would expire before delivery. No released server can look up a key, and an import must resume on all of
     * them; a lookup in newer servers would be a second mechanism beside this one. The probe also needs only the role
     * {@code send}, and sees a key expire exactly when the next send would.
     */
    boolean knowsAny(String queue, String... keys) throws InterruptedException {
        var probe = new ArrayList<Outgoing>();
        for (String key : keys) {
            probe.add(unique(SendOptions.none().key(key)));
        }
        probe.add(unique(SendOptions.none().delay(Duration.ofHours(1)).timeToLive(Duration.ofSeconds(1))));
        return client().probeKeys(queue, probe);
    }

    /** Whether the queue is known to forward its sends. */
    boolean isTopic(String queue) throws InterruptedException {
        return !client().subscribers(queue).isEmpty();
    }

    private static Outgoing unique(SendOptions options) {
        byte[] json = ("\"" + UUID.randomUUID() + "\"").getBytes(StandardCharsets.US_ASCII);
        return Outgoing.of(json, Response.JSON, options);
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
