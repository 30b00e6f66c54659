package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.lifecycle.OptionalReads;
import io.raftqueue.internal.member.MemberNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A single node stops if a call needs a damaged body, but not if only its monitoring reads one. */
@Tag("slow")
class HarmlessSamplingTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"the payload,true", "the progress,true", "the payload,false"})
    void theSamplerMeetsDamage(String damaged, boolean sealed) throws Exception {
        try (MemberNode node = startNew()) {
            orders(node).send("the payload");
            orders(node).lease().nack(Duration.ofHours(1), "the error");
            orders(node).send("a job");
            byte[] progress = "the progress".getBytes(StandardCharsets.UTF_8);
            node.jobs(orders(node))
                    .storeProgress(
                            orders(node).lease().receipt(),
                            new EncodedMessage(0, progress, "text/plain", Map.of(), Instant.EPOCH, null))
                    .join();
            fill(node, sealed);
        }
        try (MemberNode node = start()) {
            var unused = orders(node).lease(Duration.ZERO); // the job may have become ready
            damage(damaged);
            var now = new AtomicLong();
            var diagnostics = new QueueDiagnostics(node, now::get, Instant::now);
            for (int round = 0; round < 3; round++) {
                diagnostics.examine(Runnable::run);
                now.addAndGet(Duration.ofSeconds(10).toNanos());
            }
            orders(node).send("it still runs");

            if (damaged.equals("the payload")) {
                assertThatThrownBy(() -> orders(node).inspect(Set.of(MessageState.DELAYED), 0, 1));
                await().until(() -> node.status().failed());
            }
        }
    }

    @Test
    void theCountOfDeadLettersMeetsDamage() throws Exception {
        try (MemberNode node = startNew()) {
            node.queue("parked", PayloadCodec.string()).send("the payload");
            orders(node).changeSettings(Map.of("deadLetterQueue", "parked"));
            fill(node, true);
        }
        try (MemberNode node = start()) {
            damage("the payload");
            await().during(Duration.ofSeconds(2)) // the count runs every second
                    .until(() -> node.health().all().stream()
                            .anyMatch(issue -> Set.of("damaged-files", "failed").contains(issue.kind())));
            orders(node).send("it still runs");
        }
    }

    @ParameterizedTest
    @CsvSource({"false, +failed", "true, +damaged-files +failed"})
    void aNodeThatStopsOnDamageAnnouncesNoRepairAndNoEnd(boolean foundBefore, String expected) throws Exception {
        try (MemberNode node = startNew()) {
            orders(node).send("the payload");
            fill(node, true);
        }
        try (MemberNode node = start()) {
            List<ProblemTracker.Change> changes = new ArrayList<>();
            var tracker = new ProblemTracker(node.health(), changes::add);
            damage("the payload");
            if (foundBefore) {
                OptionalReads.run(() -> assertThatThrownBy(
                        () -> node.scan(orders(node), Set.of(MessageState.READY), 0, message -> true)));
                tracker.check();
            }
            assertThatThrownBy(() -> orders(node).poll());
            await().until(() -> node.status().failed());
            for (int i = 0; i < 10; i++) {
                tracker.check();
            }

            assertThat(changes)
                    .filteredOn(change -> !change.id().startsWith("disk-")) // the machine's disk may be slow
                    .map(change -> (change.began() ? "+" : "-") + change.id())
                    .containsExactly(expected.split(" ", -1));
        }
    }

    private MemberNode start() throws InterruptedException {
        RaftNode node = RaftNode.builder()
                .id("alone")
                .directory(directory)
                .standalone()
                .jmx(false)
                .timeout(TIMEOUT)
                .start();
        node.awaitReady(TIMEOUT);
        return (MemberNode) node;
    }

    /**
     * After a start, compaction reads the first quarter of each segment into the read cache. A body that it has cached would be
     * served intact after the test has damaged it, so other messages come first.
     */
    private MemberNode startNew() throws InterruptedException {
        MemberNode node = start();
        sendOthers(node, 2);
        return node;
    }

    private static void sendOthers(RaftNode node, int batches) {
        for (int i = 0; i < batches; i++) {
            node.queue("other", PayloadCodec.string()).sendAll(Collections.nCopies(20, "x".repeat(100_000)));
        }
    }

    private static RaftQueue<String> orders(RaftNode node) {
        return node.queue("orders", PayloadCodec.string());
    }

    private static void fill(RaftNode node, boolean sealSegment) {
        sendOthers(node, sealSegment ? 7 : 5);
        node.snapshot().join();
    }

    private void damage(String text) throws IOException {
        Path file = directory.resolve("log-000000000001.seg");
        try (var bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(text));
            bytes.write(new byte[4]);
        }
    }
}
