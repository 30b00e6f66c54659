package io.raftqueue.system.delivery;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.NodeProcess;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * A process of Java workers whose handlers sometimes fail. All such processes append to one journal for each queue, which
 * therefore has the order of their events and survives kill -9. {@link OrderHistory} describes its lines.
 */
final class OrderedWorkerProcess {
    private static final AtomicLong INVOCATIONS = new AtomicLong();

    /** One in this many deliveries fails. */
    private static final int FAILURE_RARITY = 50;

    private final OutputStream journal;

    private OrderedWorkerProcess(String queue) throws IOException {
        journal = new FileOutputStream(journalOf(queue), true);
    }

    static String journalOf(String queue) {
        return queue + ".journal";
    }

    /** Whether handlers reject this message, so that it becomes a dead letter. */
    static boolean isRejected(int number) {
        return number % 211 == 210;
    }

    /** Arguments: the servers, separated by commas, and {@code QUEUE:pipelined|default:CONCURRENCY:BATCH} for each worker. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        RaftQueueClient client =
                RaftQueueClient.builder().to(arguments[0].split(",")).open();
        List<Worker> workers = new ArrayList<>();
        for (int i = 1; i < arguments.length; i++) {
            String[] parts = arguments[i].split(":", -1);
            var process = new OrderedWorkerProcess(parts[0]);
            RaftQueue<String> plain = client.queue(parts[0], PayloadCodec.string());
            RaftQueue<String> queue = parts[1].equals("pipelined") ? plain.pipelined() : plain;
            WorkerOptions options = WorkerOptions.of(Integer.parseInt(parts[2]));
            int batchSize = Integer.parseInt(parts[3]);
            workers.add(
                    batchSize == 1
                            ? queue.subscribe(options, delivery -> process.handle(List.of(delivery)))
                            : queue.subscribe(
                                    options, batchSize, Duration.ofMillis(5), batch -> process.handle(batch.all())));
        }
        client.awaitReady(NodeProcess.TIMEOUT);
        System.out.println("ready");
        workers.get(0).join();
    }

    private void handle(List<Delivery<String>> batch) throws IOException, InterruptedException {
        String invocation = ProcessHandle.current().pid() + "/" + INVOCATIONS.incrementAndGet();
        long leasedUntil = System.nanoTime()
                + batch.stream()
                        .mapToLong(each -> each.leaseRemaining().toNanos())
                        .min()
                        .orElseThrow();
        write("start", invocation, batch);
        Thread.sleep(1);
        ThreadLocalRandom random = ThreadLocalRandom.current();
        List<Delivery<String>> done = batch.stream()
                .takeWhile(each -> random.nextInt(FAILURE_RARITY) > 0)
                .toList();
        boolean throwing = done.size() < batch.size() && random.nextBoolean();
        write("end", invocation, throwing ? List.of() : done);
        if (leasedUntil - System.nanoTime() > 0) {
            write("leased", invocation, List.of());
        }
        if (throwing) {
            throw new IOException("declined");
        }
        for (Delivery<String> delivery : done) {
            if (isRejected(Integer.parseInt(delivery.payload()))) {
                delivery.reject("invalid");
            } else if (random.nextInt(FAILURE_RARITY) == 0) {
                delivery.ack();
            } else if (random.nextInt(FAILURE_RARITY) == 0) {
                var unused = delivery.ackAsync();
            }
        }
        giveUp(batch.subList(done.size(), batch.size()));
    }

    /** Nacks or releases the first message of each group, and leaves the others to the worker. */
    private static void giveUp(List<Delivery<String>> rest) {
        List<String> groups = new ArrayList<>();
        for (Delivery<String> delivery : rest) {
            String group = String.valueOf(delivery.message().group());
            if (!groups.contains(group)) {
                groups.add(group);
                if (ThreadLocalRandom.current().nextBoolean()) {
                    delivery.nack();
                } else {
                    delivery.release();
                }
            }
        }
    }

    private void write(String event, String invocation, List<Delivery<String>> messages) throws IOException {
        String numbers = messages.stream().map(each -> " " + each.payload()).collect(Collectors.joining());
        journal.write((event + " " + invocation + numbers + "\n").getBytes(StandardCharsets.US_ASCII));
    }
}
