package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fills real file systems with three interleaved queues, and empties those in an order that a seed chooses: with acks, purges, dead
 * letters, a dead-letter queue and redrives. No call but a send may fail, every message is accounted for, and the space returns.
 *
 * <p>{@code disk.seed} is the first seed, and {@code disk.seeds} their number. Every third seed has three nodes.
 */
@Tag("machine")
@Timeout(600)
class FullDiskSeedsTest {
    private static final int[] MESSAGE_BYTES = {2_000, 20_000, 300_000};
    private static final int BATCH_BYTES = 300_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The bound of the sizing guide for the directory of a drained node. */
    private static final long DRAINED_BYTES = 128_000_000;

    @TempDir
    Path directory;

    private final List<SmallDisk> disks = new ArrayList<>();
    private final List<RaftNode> nodes = new ArrayList<>();
    private SplittableRandom random;

    /** The messages that were sent, and neither acknowledged nor purged. */
    private long outstanding;

    static LongStream seeds() {
        long first = Long.getLong("disk.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("disk.seeds", 1));
    }

    @AfterEach
    void stop() throws IOException {
        nodes.forEach(RaftNode::close);
        for (SmallDisk disk : disks) {
            disk.close();
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyMessageIsConsumedAndTheSpaceReturns(long seed) throws IOException {
        random = new SplittableRandom(seed);
        start(seed % 3 == 0 ? 3 : 1, random.nextInt(200, 801));
        List<RaftQueue<byte[]>> queues = new ArrayList<>(List.of(queue("moves"), queue("keeps"), queue("plain")));
        queue("dead").changeSettings(Map.of("lease", "1m"));
        queue("moves").changeSettings(Map.of("deadLetterQueue", "dead"));
        queue("small").send(new byte[100_000]);

        fill(queues);
        queue("small").send(new byte[1_000]);
        while (!queues.isEmpty()) {
            RaftQueue<byte[]> queue = queues.get(random.nextInt(queues.size()));
            takeStep(queue);
            if (queue.size() == 0) {
                queues.remove(queue);
            }
        }
        redriveAndConsume(queue("keeps"));
        redriveAndConsume(queue("moves"));

        assertThat(outstanding).isZero();
        await("the space").atMost(PATIENCE).until(this::usedBytes, used -> used < DRAINED_BYTES);
        await("a send").atMost(PATIENCE).until(() -> trySend(queue("plain"), BATCH_BYTES));
    }

    private void start(int count, int megabytes) throws IOException {
        System.out.println(count + " nodes with " + megabytes + " MB");
        List<String> addresses = IntStream.range(0, count)
                .mapToObj(i -> "127.0.0.1:" + FreePorts.one())
                .toList();
        String[] members = IntStream.range(0, count)
                .mapToObj(i -> "n" + i + "=" + addresses.get(i))
                .toArray(String[]::new);
        for (int i = 0; i < count; i++) {
            disks.add(SmallDisk.mountOrSkip(SmallDisk.Kind.TMPFS, directory.resolve("n" + i), megabytes));
            nodes.add(RaftNode.builder()
                    .id("n" + i)
                    .directory(disks.get(i).mountPoint().resolve("data"))
                    .raftAddress(addresses.get(i))
                    .members(members)
                    .timeout(PATIENCE)
                    .jmx(false)
                    .start());
        }
    }

    private RaftQueue<byte[]> queue(String name) {
        return nodes.get(0).queue(name, PayloadCodec.bytes());
    }

    /** Sends to the queues side by side, each with its own size and share of the traffic, until all are refused. */
    private void fill(List<RaftQueue<byte[]>> queues) throws IOException {
        record Producer(RaftQueue<byte[]> queue, int bytes) {}
        List<Producer> turns = new ArrayList<>();
        for (RaftQueue<byte[]> queue : queues) {
            var producer = new Producer(queue, MESSAGE_BYTES[random.nextInt(MESSAGE_BYTES.length)]);
            turns.addAll(Collections.nCopies(random.nextInt(1, 4), producer));
        }
        while (!turns.isEmpty()) {
            turns.removeIf(producer -> !trySend(producer.queue(), producer.bytes()));
        }
        report("sent " + outstanding);
    }

    private boolean trySend(RaftQueue<byte[]> queue, int bytes) {
        try {
            queue.sendAll(Collections.nCopies(BATCH_BYTES / bytes, new byte[bytes]));
            outstanding += BATCH_BYTES / bytes;
            return true;
        } catch (StorageFullException refused) {
            return false;
        }
    }

    /** Purges the queue's waiting messages, or rejects or acknowledges a part of them. */
    private void takeStep(RaftQueue<byte[]> queue) throws IOException {
        int choice = random.nextInt(6);
        long count = Math.min(queue.size(), 20 + queue.size() * random.nextInt(30, 120) / 100);
        if (choice == 0) {
            outstanding -= queue.purge();
            report("purged " + queue.name());
        } else if (choice <= 2 && !queue.name().equals("plain")) {
            report("rejected " + settle(queue, count / 2 + 1, Settlement.reject(null)) + " of " + queue.name());
        } else {
            report("acknowledged " + acknowledge(queue, count) + " of " + queue.name());
        }
    }

    /** Consumes meanwhile, because a redrive waits while the disk is full. */
    private void redriveAndConsume(RaftQueue<byte[]> queue) throws IOException {
        queue.deadLetters().redrive(RedriveOptions.all());
        await("the redrive of " + queue.name())
                .pollInSameThread()
                .atMost(PATIENCE)
                .until(() -> {
                    boolean ended = queue.deadLetters().redrives().stream().allMatch(RedriveStatus::hasEnded);
                    acknowledge(queue, queue.size());
                    return ended;
                });
        report("redrove " + queue.name());
    }

    private long acknowledge(RaftQueue<byte[]> queue, long count) {
        long done = settle(queue, count, Settlement.ack());
        outstanding -= done;
        return done;
    }

    private static long settle(RaftQueue<byte[]> queue, long count, Settlement settlement) {
        for (long done = 0; done < count; ) {
            List<Delivery<byte[]>> leased = queue.leaseAsync((int) Math.min(200, count - done), PATIENCE, PATIENCE)
                    .join()
                    .all();
            assertThat(leased).as("the waiting messages of %s", queue.name()).isNotEmpty();
            queue.settleAsync(leased.stream().map(Delivery::receipt).toList(), settlement)
                    .join();
            done += leased.size();
        }
        return count;
    }

    private long usedBytes() throws IOException {
        long most = 0;
        for (SmallDisk disk : disks) {
            most = Math.max(most, disk.totalBytes() - disk.usableBytes());
        }
        return most;
    }

    private void report(String step) throws IOException {
        System.out.println(step + "; " + (usedBytes() >> 20) + " MiB are used");
    }
}
