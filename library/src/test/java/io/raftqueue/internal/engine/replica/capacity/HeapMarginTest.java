package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.QueueMetadata;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who can still send when large queues and tenants have left only the margin of the heap. */
@Tag("deterministic")
class HeapMarginTest extends SmallHeapFixture {
    @ParameterizedTest
    @ValueSource(ints = {20, 200})
    void anyNumberOfLargeTenantsLeavesRoomForANewOne(int tenants) {
        fillWithTenants("q", tenants, 10);
        fillWithTenants("q", tenants, 1);

        assertThat(rejection(sendAs("new", 10))).isNull();
        assertThat(rejection(sendAs("large19", 1)).errorCause())
                .isEqualTo(ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, "q", "large19"));
    }

    @Test
    void largeBatchesToEmptyQueuesLeaveTheMarginToSmallTenants() {
        fillWithLabelsExcept(200_000);
        fillWithTenants("q", 2, 100);

        for (int queue = 1; queue < 12; queue++) {
            applyIfAdmitted(delayed("idle" + queue, 2_500));
        }

        assertThat(rejection(sendAs("new", 1))).isNull();
        assertThat(rejection(keyed("idle0", 0))).isNull();
    }

    /** The first tables of ten queues take far more than a message, and the publisher cannot split its request. */
    @Test
    void aPublishToEmptySubscribersFitsIntoTheMargin() {
        apply(subscribe("t", 10));
        fillWithLabelsExcept(200_000);
        fillWithTenants("q", 2, 100);
        applyUntilRejected(tenant -> sendAs("small" + tenant, 20));
        for (int queue = 0; queue < 12; queue++) {
            fillWithTenants("idle" + queue, 1, 100);
        }

        assertThat(isRejected(delayed("s0", 1_500)))
                .as("a batch of the same size")
                .isTrue();
        assertThat(rejection(sendCopies("t", 1, ofTenant("new")))).isNull();
    }

    /** The topic holds the keys, and is the largest of the queues that a send grows. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void smallQueuesThatUseTheirOverdraftLeaveRoomForASmallTenant(boolean withKeys) {
        apply(subscribe("t", subscriber("q", false)));
        fillWithLabelsExcept(20_000);
        int sent = 0;
        for (long before = -1; before < state.appliedIndex(); ) {
            before = state.appliedIndex();
            for (int tenant = 0; tenant < 8; tenant++) {
                applyIfAdmitted(
                        withKeys ? keyedAs("large" + tenant, sent++) : sendCopies("t", 1, ofTenant("large" + tenant)));
            }
            for (int queue = 0; queue < 12; queue++) {
                applyIfAdmitted(delayed("idle" + queue, 8));
            }
        }

        assertThat(rejection(sendCopies("t", 1, ofTenant("new")))).isNull();
    }

    /** In a heap of 256 MB, a queue with its first tables is still tiny. The labels take all of the margin. */
    @Test
    void newTenantsOfTinyQueuesLeaveRoomForAnEmptyQueue() {
        int queues = 600;
        IntStream.range(0, queues).forEach(queue -> apply(sendCopies("tiny" + queue, 1, ofTenant("first"))));
        fillWithLabelsExcept(256 << 20, -3_000_000);

        for (long before = -1, round = 0; before < state.appliedIndex(); round++) {
            before = state.appliedIndex();
            for (int queue = 0; queue < queues; queue++) {
                applyIfAdmitted(sendCopies("tiny" + queue, 20, ofTenant("first")));
                applyIfAdmitted(sendCopies("tiny" + queue, 1, ofTenant("new" + round)));
            }
        }

        assertThat(rejection(keyed("idle0", 0))).isNull();
    }

    /** The first message of a tenant makes a queue larger than one that holds only a few keys. */
    @Test
    void firstMessagesOfEmptyQueuesLeaveRoomForOneThatStaysSmaller() {
        int queues = 600;
        IntStream.range(0, queues).forEach(queue -> apply(new Command.Configure("empty" + queue, 0, 0)));
        apply(keyed("idle0", 0));
        fillWithLabelsExcept(256 << 20, -7_500_000);

        int admitted = applyUntilRejected(queue -> sendCopies("empty" + queue, 1, ofTenant("first")));

        assertThat(admitted).isBetween(1, queues - 1);
        assertThat(rejection(keyed("idle0", 1))).isNull();
    }

    private void fillWithLabelsExcept(long bytes) {
        fillWithLabelsExcept(32 << 20, bytes);
    }

    /** Leaves these bytes beside the margin of the heap. Labels stand for the messages of many medium queues. */
    private void fillWithLabelsExcept(long heap, long bytes) {
        var usages = new QueueUsages(() -> this.state);
        capacity = new HeapCapacity(new HeapBudget(heap), usages, () -> 0);
        IntStream.range(0, 12).forEach(queue -> apply(new Command.Configure("idle" + queue, 0, 0)));
        apply(new Command.Configure("q", 0, 0));
        long belowMargin = heap / 16 * 11 / 64 * 63;
        String value = "v".repeat(QueueMetadata.MAX_VALUE_LENGTH);
        for (int label = 0; capacity.used() + usages.promisedHeap() < belowMargin - bytes; label++) {
            var labels = Map.of("tag:" + label, value);
            var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, null, labels, Set.of(), 0);
            apply(new Command.Configure("medium" + label / 50, Map.of(), options));
            capacity.refresh();
        }
    }

    private void fillWithTenants(String queue, int tenants, int batchSize) {
        for (long before = -1; before < state.appliedIndex(); ) {
            before = state.appliedIndex();
            for (int tenant = 0; tenant < tenants; tenant++) {
                applyIfAdmitted(sendCopies(queue, batchSize, ofTenant("large" + tenant)));
            }
        }
    }
}
