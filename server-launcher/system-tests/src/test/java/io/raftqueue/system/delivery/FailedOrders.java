package io.raftqueue.system.delivery;

import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Settlement;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.NodeProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Numbered orders on which a worker has failed, with three root causes in turn. */
public final class FailedOrders {
    private static final int BATCH_SIZE = 1_000;

    private FailedOrders() {}

    /** Returns the payload of an order: 100 bytes. */
    static String payload(int order) {
        return "%0100d".formatted(order);
    }

    /** Returns when all orders are dead letters, and in the dead-letter queue if there is one. */
    public static void create(RaftQueueClient client, String name, int count, boolean deadLetterQueue) {
        RaftQueue<String> queue = client.queue(name, PayloadCodec.string());
        RaftQueue<String> parked = client.queue(name + "-dead", PayloadCodec.string());
        queue.configure(settings -> settings.lease(Duration.ofHours(1)));
        for (int from = 0; from < count; from += BATCH_SIZE) {
            queue.sendAll(IntStream.range(from, Math.min(count, from + BATCH_SIZE))
                    .mapToObj(FailedOrders::payload)
                    .toList());
        }
        for (int failed = 0; failed < count; ) {
            List<CompletableFuture<List<String>>> rejections = new ArrayList<>();
            for (Delivery<String> delivery :
                    queue.leaseAsync(BATCH_SIZE, NodeProcess.TIMEOUT).join()) {
                rejections.add(queue.settleAsync(
                        List.of(delivery.receipt()),
                        Settlement.reject(
                                error(Integer.parseInt(delivery.message().payload())))));
            }
            rejections.forEach(CompletableFuture::join);
            failed += rejections.size();
        }
        if (deadLetterQueue) { // only now, so that they move in id order
            parked.configure(settings -> settings);
            queue.configure(settings -> settings.deadLetterQueue(parked.name()));
        }
        await().atMost(Duration.ofMinutes(3))
                .until(() ->
                        (deadLetterQueue ? parked.size() : queue.deadLetters().size()) == count);
    }

    /** Returns the error of an order, as a Java worker reports it. */
    public static String error(int order) {
        String cause = switch (order % 3) {
            case 0 -> "java.net.ConnectException: Connection refused";
            case 1 -> "java.sql.SQLException: no customer " + order;
            default -> "java.lang.ArithmeticException: / by zero";
        };
        return "java.lang.IllegalStateException: cannot bill order " + order + "\nCaused by: " + cause;
    }
}
