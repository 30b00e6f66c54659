package io.raftqueue.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Ranks speed up the search, and never change its result. */
@Tag("deterministic")
class SortedSlotsTest {
    private long[] keys;
    private int adding;
    private long reads;

    private SortedSlots sorted(LongUnaryOperator rank) {
        return new SortedSlots(
                (slot, other) -> Long.compare(read(slot), keys[other]), slot -> rank.applyAsLong(read(slot)));
    }

    private long read(int slot) {
        reads += slot == adding ? 0 : 1;
        return keys[slot];
    }

    static Stream<LongUnaryOperator> ranks() {
        return Stream.of(key -> key, key -> 0, key -> key >> 60, key -> key < 0 ? Long.MIN_VALUE : key >> 40);
    }

    @ParameterizedTest
    @MethodSource("ranks")
    void agreesWithATreeMap(LongUnaryOperator rank) {
        var random = new Random(1);
        keys = random.longs(5_000)
                .map(key -> key >> random.nextInt(40))
                .distinct()
                .toArray();
        SortedSlots sorted = sorted(rank);
        var model = new TreeMap<Long, Integer>();
        for (int step = 0; step < 60_000; step++) {
            boolean draining = step / 10_000 % 2 == 1 && !model.isEmpty();
            int slot = draining && random.nextBoolean() ? model.firstEntry().getValue() : random.nextInt(keys.length);
            assertThat(sorted.find(slot)).isEqualTo(model.getOrDefault(keys[slot], -1));
            if (model.remove(keys[slot]) != null) {
                sorted.remove(slot);
            } else {
                model.put(keys[slot], slot);
                sorted.add(slot);
            }
        }
        List<Integer> slots = new ArrayList<>();
        sorted.forEach(slots::add);
        assertThat(slots).isEqualTo(List.copyOf(model.values()));
    }

    @Test
    void evenlySpreadRanksNeedFewReads() {
        keys = new Random(1).longs(200_000).toArray();
        SortedSlots sorted = sorted(key -> key);
        for (int slot = 0; slot < keys.length; slot++) {
            adding = slot;
            sorted.add(slot);
        }
        assertThat(reads / keys.length).as("bisection needs 17").isLessThan(2);
    }
}
