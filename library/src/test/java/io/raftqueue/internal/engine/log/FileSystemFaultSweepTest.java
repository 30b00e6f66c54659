package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.engine.log.disk.FaultyFileSystem;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.PathFaults;
import io.raftqueue.internal.engine.log.disk.PathFaults.Fault;
import io.raftqueue.internal.engine.log.disk.PathFaults.Kind;
import io.raftqueue.internal.engine.log.disk.PathFaults.Operation;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Injects a passing fault at each open, read, stat and listing of a log on the real file system, during a start, a verification, a
 * snapshot and a compaction. The log may stop, but must have every message after a restart.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "every failed open is retried for 30 s")
class FileSystemFaultSweepTest {
    private static final LogOptions OPTIONS =
            LogFixture.SMALL.withTailCacheBytes(0).withMetadataCacheBytes(0);
    private static final int BODY_BYTES = 60;
    private static final String DATA = "data";

    @TempDir
    Path root;

    private final FaultyFileSystem system = new FaultyFileSystem();
    private final PathFaults faults = system.provider();
    private Map<Long, long[]> confirmed;

    /** Leaves a compacted file, full segments with summaries, sparse segments, and entries after the snapshot. */
    @BeforeEach
    void fillOriginal() throws IOException {
        run("original", model -> {
            model.log.saveTermAndVote(1, null);
            sendSparse(model);
            for (int i = 0; i < 16; i++) {
                model.send(3 + i % 2, 8, BODY_BYTES);
            }
            maintain(model);
            sendSparse(model);
            model.log.sync();
            assertThat(model.log.damage().status().exists()).isFalse();
            confirmed = model.queues;
        });
    }

    private static void sendSparse(LogQueueModel model) {
        for (int i = 0; i < 8; i++) {
            model.send(1, 1, BODY_BYTES);
            model.send(2, 1, 900);
        }
        model.take(2, 8);
    }

    private void run(String name, Consumer<LogQueueModel> work) throws IOException {
        try (NioDirectory disk = NioDirectory.open(system.wrap(root.resolve(name)));
                LogQueueModel model = LogQueueModel.open(disk, OPTIONS)) {
            work.accept(model);
        }
    }

    private static void maintain(LogQueueModel model) {
        model.log.sync();
        model.log.committed(model.applied);
        for (LogVerifier pass = model.log.newVerifier(); !pass.isComplete(); ) {
            pass.verify(1 << 20);
        }
        model.take(2, 0); // a snapshot needs a new entry
        model.log.sync();
        model.snapshot();
        LogFixture.reclaim(model.log, 4);
        model.log.checkFiles();
    }

    private void assertHasEveryMessage(LogQueueModel model) {
        assertThat(LogQueueModel.encode(model.queues)).as("the queues").isEqualTo(LogQueueModel.encode(confirmed));
        confirmed.forEach((queue, ids) -> {
            for (long id = ids[0]; id < ids[1]; id++) {
                assertThat(model.log.body(queue, id))
                        .as("message %d of queue %d", id, queue)
                        .isEqualTo(LogQueueModel.body(queue, id, BODY_BYTES));
            }
        });
    }

    private void copyOriginal() throws IOException {
        Path data = root.resolve(DATA);
        if (Files.exists(data)) {
            PortableFiles.deleteTree(data);
        }
        TestFiles.copy(root.resolve("original"), data);
    }

    private void sweep(Fault fault, Predicate<Operation> selected) throws IOException {
        copyOriginal();
        int before = faults.operations().size();
        run(DATA, FileSystemFaultSweepTest::maintain);
        List<Operation> operations =
                faults.operations().stream().skip(before).filter(selected).toList();
        assertThat(operations).isNotEmpty();

        // Operations are counted for each file, because the order of a listing may change.
        Map<Operation, Integer> counts = new HashMap<>();
        List<String> losses = new ArrayList<>();
        for (Operation operation : operations) {
            int n = counts.merge(operation, 1, Integer::sum);
            copyOriginal();
            faults.inject(fault, n, operation::equals);
            String outcome = "went on";
            try {
                run(DATA, FileSystemFaultSweepTest::maintain);
            } catch (IOException | LogException stopped) {
                outcome = "stopped with " + stopped.getClass().getSimpleName();
            } catch (RuntimeException unexpected) {
                losses.add("%s at %s number %d: threw %s".formatted(fault, operation, n, unexpected));
            }
            assertThat(faults.end()).as("reached %s number %d", operation, n).isTrue();
            try {
                run(DATA, model -> {
                    maintain(model);
                    assertHasEveryMessage(model);
                });
            } catch (LogException | AssertionError loss) {
                losses.add("%s at %s number %d: %s, then %s".formatted(fault, operation, n, outcome, loss));
            }
        }
        assertThat(losses).as("losses in %d runs", operations.size()).isEmpty();
    }

    /** A simulated disk has no such operation. */
    @Test
    @Tag("gate")
    void failedStatOfASegmentLosesNothing() throws IOException {
        sweep(
                Fault.FAIL_ONCE,
                operation -> operation.kind() == Kind.STAT && operation.file().equals("log-000000000003.seg"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void passingFaultLosesNothing(Fault fault) throws IOException {
        sweep(fault, operation -> fault != Fault.WRONG_BYTES || operation.kind() == Kind.READ);
    }
}
