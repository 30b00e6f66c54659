package io.raftqueue.internal.base.heap;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class MemoryLimitsTest {
    /** Every other limit counts as outside the budget, so that a new one cannot be forgotten here. */
    private static final Set<String> WITHIN_BUDGET = Set.of(
            "stateInShortHeap",
            "outcomes",
            "outcomeWaits",
            "demands",
            "stateForSends",
            "stateForLeases",
            "stateWithReserve",
            "leaseReserve",
            "retryRecords",
            "plainMessageDetails",
            "logIndex",
            "fetchedMessages",
            "unstoredLogIndex",
            "httpBodies",
            "connectionsInFullHeap",
            "callsInFullHeap",
            "callsWithBodiesInFullHeap",
            "largeBatches",
            "largestBatch");

    private static Map<String, Long> all(MemoryLimits limits) throws ReflectiveOperationException {
        Map<String, Long> all = new TreeMap<>();
        for (Method method : MemoryLimits.class.getDeclaredMethods()) {
            if (Modifier.isPublic(method.getModifiers()) && method.getReturnType() == long.class) {
                all.put(method.getName(), (Long) method.invoke(limits));
            }
        }
        all.keySet().removeAll(Set.of("heap", "budget"));
        return all;
    }

    @ParameterizedTest(name = "{0} MiB")
    @ValueSource(longs = {64, 128, 256, 512, 1_024, 4_096, 65_536})
    void theBudgetAndAllLimitsOutsideItFitIntoTheHeap(long mebibytes) throws ReflectiveOperationException {
        var limits = new MemoryLimits(mebibytes << 20);
        Map<String, Long> outside = all(limits);
        outside.keySet().removeAll(WITHIN_BUDGET);

        assertThat(outside)
                .containsKeys("inboundFrames", "raftInbox", "forwardedBatches", "logTailCache", "unwrittenLog");
        assertThat(outside.values()).allMatch(bytes -> bytes > 0);
        assertThat(limits.budget()
                        + outside.values().stream().mapToLong(Long::longValue).sum())
                .as("the budget and %s", outside)
                .isLessThanOrEqualTo(limits.heap());
    }

    @ParameterizedTest(name = "{0} MiB")
    @ValueSource(longs = {64, 256, 4_096})
    void eachLimitWithinTheBudgetLeavesHeadroom(long mebibytes) throws ReflectiveOperationException {
        var limits = new MemoryLimits(mebibytes << 20);
        Map<String, Long> all = all(limits);
        assertThat(WITHIN_BUDGET).allSatisfy(name -> assertThat(all.get(name)).isLessThan(limits.budget()));
        assertThat(limits.stateForSends()).isLessThan(limits.stateForLeases());
    }
}
