package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fixed shapes of the capacity test. {@link CapacitySeedsIT} runs random ones. */
@EnabledOnOs(OS.LINUX)
class CapacityIT {
    @TempDir
    private Path directory;

    private CapacityRun.Result assertKeepsInvariants(String shape) throws Exception {
        CapacityRun.Result result = CapacityRun.of(Shape.parse(shape), directory);
        assertThat(result.violations()).as("-Dcapacity.shape='%s'", shape).isEmpty();
        return result;
    }

    private void assertKeepsInvariantsAtLimit(String shape) throws Exception {
        assertThat(assertKeepsInvariants(shape).reachedLimit())
                .as("the workload was refused")
                .isTrue();
    }

    @Test
    @Tag("gate")
    void anUncountedStructureIsFound() throws Exception {
        assertThat(CapacityRun.of(Shape.parse("PLANTED_BYTES=50 MAX_COPIES=60000"), directory)
                        .violations())
                .anyMatch(violation -> violation.startsWith("HEAP, more messages"));
    }

    @Test
    @Tag("gate")
    void manyTenantsFillTheHeapBesideEveryKindOfConnection() throws Exception {
        assertKeepsInvariantsAtLimit(
                "BALLAST=66 TENANTS=30 KEYED=1 BATCH=100 WIDE_WORKERS=400 CROWD_FIRST=1 IDLE=500 POLLING=1000"
                        + " SQS_POLLING=100 CLIENT_POLLING=100 STALLED_HEAD=300 STALLED_UPLOAD=300 NOT_READING=20 IDLE_AFTER_READING=20");
    }

    @Test
    @Tag("gate")
    void aTopicFillsTheHeapBesideAQueueWithKeys() throws Exception {
        assertKeepsInvariantsAtLimit(
                "BALLAST=65 SUBSCRIBERS=40 DELAYED=1 NAMED=1 BATCH=100 HEALTHY_KEYS=6000 WIDE_SUBSCRIBERS=100");
    }

    @Test
    @Tag("gate")
    void deadLettersAndResultsFillTheDisk() throws Exception {
        assertKeepsInvariantsAtLimit(
                "DISK_MB=200 MAX_MB=400 MESSAGE_BYTES=200000 BATCH=1 CONSUMED=100 REJECTS=5 STORES_RESULTS=1 REPORTS_PROGRESS=1");
    }

    @Test
    @Tag("slow")
    void plainMessagesWaitInManyQueuesBesideABusyOne() throws Exception {
        assertThat(assertKeepsInvariants(
                                "QUEUES=8000 BATCH=1 MESSAGE_BYTES=2000 BUSY_FACTOR=6 MAX_MB=450 MAX_CALLS=32000 WIDE_QUEUES=1000")
                        .reachedLimit())
                .as("plain messages were refused")
                .isFalse();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(
            strings = {
                // A full disk is drained unevenly.
                "DISK_MB=600 MAX_MB=900 QUEUES=2 MESSAGE_BYTES=10000 BATCH=40 REJECTED_IN_DRAIN=35",
                // A purge frees a full disk.
                "DISK_MB=300 MAX_MB=600 QUEUES=6 MESSAGE_BYTES=300000 BATCH=1 UNEVEN_DRAIN=90 PURGED=80",
                // A dead-letter queue fills the disk and is redriven.
                "DISK_MB=250 MAX_MB=600 MESSAGE_BYTES=100000 BATCH=4 CONSUMED=100 REJECTS=1 DEAD_LETTER_QUEUE=1",
                // Keys fill the small heap of an embedded node.
                "MAX_HEAP_MB=16 KEYED=1 BATCH=100",
                // Small users outlast hundreds of large queues that have taken all their room.
                "HEAP_MB=256 BALLAST=68 G1=1 STRICT_QUEUES=1 CONSUMED=20 HEALTHY_KEYS=217 MAX_COPIES=200000 TENANTS=3"
                        + " GROUPS=738573 MESSAGE_BYTES=117 BATCH=17912 WORKER_NAMES=8381 DELAYED=1 STORES_RESULTS=2 REPORTS_PROGRESS=2",
                // The keys of one tenant fill the heap.
                "BALLAST=66 TENANTS=1 KEYED=1 CONSUMED=100",
                // The smallest of three heaps sets the limit.
                "NODES=3 BALLAST=66 NAMED=1 KEYED=1 MAX_COPIES=50000",
                // Thousands of tenants are refused by a topic.
                "BALLAST=66 CONSUMED=20 MAX_COPIES=42857 SUBSCRIBERS=100 TYPES=2 TENANTS=67598 GROUPS=2038 NAMED=1 ACKS=1 REJECTS=5",
                // Messages of all kinds fill the heap without ballast.
                "G1=1 QUEUES=4 MAX_COPIES=3000000 MAX_MB=1000 MAX_CALLS=100000 KEYED=1 NAMED=2 PRIORITIZED=4 DELAYED=6"
                        + " GROUPS=1000000 CONSUMED=10 ACKS=1 FAILS=1 REJECTS=1 HANGS=2 FORWARDS=1 STORES_RESULTS=1 CROWD_FIRST=1 POLLING=11000"
            })
    void aWorkloadThatIsRefusedKeepsAllInvariants(String shape) throws Exception {
        assertKeepsInvariantsAtLimit(shape);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(
            strings = {
                // Filtered subscribers hold small messages.
                "SUBSCRIBERS=100 TYPES=2 MAX_COPIES=1500000",
                // One old event waits in each subscriber.
                "SUBSCRIBERS=30 DELAYED=1000000 CONSUMED=100 MESSAGE_BYTES=65536 BATCH=8 MAX_MB=300",
                // One client leases large headers from many subscribers and cancels the jobs.
                "SUBSCRIBERS=48 HEADER_BYTES=57000 CONSUMED=100 IS_CANCELLED=1",
                // One queue uses up the waits.
                "HEAP_MB=256 MAX_COPIES=1000 POLLING=12500",
                // Exact sizes take heap, and so do the gaps that urgent messages leave among the others.
                "STRICT_QUEUES=1 QUEUES=4 PRIORITIZED=2 CONSUMED=50 MAX_COPIES=400000",
                // A burst of refused connections arrives at a full heap.
                "BALLAST=66 G1=1 MAX_COPIES=1000 SQS_POLLING=16000",
                // The results of many subscribers fill the disk.
                "HEAP_MB=256 DISK_MB=230 MAX_MB=400 SUBSCRIBERS=66 MESSAGE_BYTES=846156 HEADER_BYTES=34204 CONSUMED=96 STORES_RESULTS=6 HANGS=3",
                // Plain sends are not refused, so their exact sizes have to yield.
                "BALLAST=66 STRICT_QUEUES=1 QUEUES=4 MAX_COPIES=250000"
            })
    void aWorkloadKeepsAllInvariants(String shape) throws Exception {
        assertKeepsInvariants(shape);
    }

    /** Each kind runs alone, or the generous account of another could hide it. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(
            strings = {
                "IDLE=10000",
                "POLLING=5000 WORKER_NAMES=5000 NAME_LENGTH=128",
                "SQS_POLLING=4000",
                "CLIENT_POLLING=3000",
                "STALLED_HEAD=4000",
                "STALLED_UPLOAD=4900",
                "NOT_READING=400",
                "IDLE_AFTER_READING=400",
                "TLS=1 POLLING=2000"
            })
    void connectionsAreCharged(String connections) throws Exception {
        assertKeepsInvariants("MAX_COPIES=1000 " + connections);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "Delayed, DELAYED=1",
        "Messages with a tenant, TENANTS=10",
        "Grouped messages, GROUPS=100",
        "Named messages, NAMED=1",
        "Idempotency keys, KEYED=1"
    })
    void theManualProvidesEnoughHeap(String row, String options) throws Exception {
        Matcher megabytesPerMillion = Pattern.compile("\\| " + row + "[^|]*\\| (\\d+) MB")
                .matcher(Files.readString(Path.of("../library/docs/limits.md")));
        assertThat(megabytesPerMillion.find()).isTrue();
        long documented = (Long.parseLong(megabytesPerMillion.group(1)) << 20) / 1_000_000; // -Xmx counts in MiB

        assertThat(assertKeepsInvariants("MAX_COPIES=200000 " + options).heapPerMessage())
                .isBetween(documented / 2, documented);
    }
}
