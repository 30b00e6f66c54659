package io.raftqueue.benchmark.library;

import io.raftqueue.Delivery;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The kinds of waiting message that use heap. */
enum TrackedKind {
    DELAYED,
    PRIORITIZED,
    NAMED,
    IN_100_GROUPS,
    IN_ITS_OWN_GROUP,
    RETRIED,
    DEAD_LETTERED;

    private static final int BATCH = 1_000;
    private static final List<byte[]> PAYLOADS = Collections.nCopies(BATCH, new byte[100]);
    private static final Duration LONGER_THAN_THE_RUN = Duration.ofDays(1);

    /** A node that refuses leases looks empty, so this is how long the last lease waits. */
    private static final Duration LEASE_WAIT = Duration.ofSeconds(3);

    /** Adds messages of this kind until the node refuses one, and returns their number. */
    long fill(RaftQueue<byte[]> queue) throws InterruptedException {
        queue.configure(settings -> settings.maxRetryDelay(LONGER_THAN_THE_RUN).retryDelay(LONGER_THAN_THE_RUN));
        var number = new AtomicLong();
        long held = 0;
        try {
            int added;
            do {
                queue.sendAll(PAYLOADS, payload -> options(number.getAndIncrement()));
                added = switch (this) {
                    case RETRIED -> settle(queue, Settlement.nack("connection refused"));
                    case DEAD_LETTERED -> settle(queue, Settlement.reject("connection refused"));
                    default -> BATCH;
                };
                held += added;
            } while (added > 0);
            return held;
        } catch (OverloadedException full) {
            return held;
        }
    }

    private SendOptions options(long number) {
        SendOptions none = SendOptions.none();
        return switch (this) {
            case DELAYED -> none.delay(LONGER_THAN_THE_RUN);
            case PRIORITIZED -> none.priority(1 + (int) (number % 9));
            case NAMED -> none.name("name-" + number);
            case IN_100_GROUPS -> none.group("group-" + number % 100);
            case IN_ITS_OWN_GROUP -> none.group("group-" + number);
            case RETRIED, DEAD_LETTERED -> none;
        };
    }

    private static int settle(RaftQueue<byte[]> queue, Settlement how) throws InterruptedException {
        List<String> receipts = queue.lease(BATCH, LEASE_WAIT).all().stream()
                .map(Delivery::receipt)
                .toList();
        if (!receipts.isEmpty()) {
            queue.settleAsync(receipts, how).join();
        }
        return receipts.size();
    }
}
