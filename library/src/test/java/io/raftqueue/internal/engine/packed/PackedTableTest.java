package io.raftqueue.internal.engine.packed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class PackedTableTest {
    private static final int COLUMNS = 4;
    private static final long[] EXTREMES = {Long.MIN_VALUE, -256, -1, 1, 255, 256, 1L << 56, Long.MAX_VALUE};

    private static final Summary BITS = Summary.union(0, 2, value -> 1L << (value & 63));
    private static final Summary LOWEST = Summary.minimum(3, 3);

    /** The table grows to three levels and shrinks to nothing, twice. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tableAndItsFrozenCopiesBehaveLikeSortedSets(boolean subkey) {
        Random random = new Random(1);
        PackedTable table = subkey ? PackedTable.withSubkey() : PackedTable.withKey();
        int keys = subkey ? 2 : 1;
        NavigableSet<long[]> model = new TreeSet<>((one, other) -> Arrays.compare(one, 0, keys, other, 0, keys));
        List<Runnable> checks = new ArrayList<>();
        for (int step = 0; step < 80_000; step++) {
            long[] row = {random.nextInt(subkey ? 300 : 40_000) - 100, value(random), value(random), value(random)};
            if (step / 20_000 % 2 == 0 == random.nextInt(10) > 0) {
                table.put(row);
                model.remove(row);
                model.add(row);
            } else {
                long[] victim = model.ceiling(row) == null ? model.floor(row) : model.ceiling(row);
                row = victim == null || step % 50 == 0 ? row : victim;
                table.remove(row[0], row[1]);
                model.remove(row);
            }
            if (step % 20 == 0) {
                assertThat(table.size()).isEqualTo(model.size());
                assertThat(values(table.floor(row[0], row[1]))).isEqualTo(model.floor(row));
                assertThat(values(table.ceiling(row[0]))).isEqualTo(model.ceiling(new long[] {row[0], Long.MIN_VALUE}));
                assertThat(table.find(row[0], row[1]) != null).isEqualTo(model.contains(row));
            }
            if (step % 500 == 0 && !subkey) {
                compareSummaries(table, model, row);
            }
            if (step % 7_001 == 0) {
                PackedTable frozen = step % 2 == 0 ? table.copy() : new Image(bytes -> {}).freeze(table);
                List<long[]> expected = List.copyOf(model);
                checks.add(() -> assertThat(Arrays.deepEquals(rows(frozen).toArray(), expected.toArray()))
                        .isTrue());
            }
        }
        checks.forEach(Runnable::run);
        model.forEach(row -> table.remove(row[0], row[1]));
        assertThat(table.first()).isNull();
    }

    private static void compareSummaries(PackedTable table, NavigableSet<long[]> model, long[] from) {
        assertThat(table.summarize(LOWEST))
                .isEqualTo(model.stream()
                        .mapToLong(row -> row[3])
                        .filter(value -> value > 0)
                        .min()
                        .orElse(Long.MAX_VALUE));
        assertThat(values(table.firstMatch(LOWEST, 999_999, from[0])))
                .isEqualTo(model.tailSet(from).stream()
                        .filter(row -> row[3] > 0 && row[3] < 1_000_000)
                        .findFirst()
                        .orElse(null));
        assertThat(values(table.firstMatch(BITS, 1L << 63, from[0])))
                .isEqualTo(model.tailSet(from).stream()
                        .filter(row -> (row[2] & 63) == 63)
                        .findFirst()
                        .orElse(null));
    }

    private static long value(Random random) {
        return switch (random.nextInt(400)) {
            case 0 -> EXTREMES[random.nextInt(EXTREMES.length)];
            case 1 -> random.nextLong() >> random.nextInt(Long.SIZE);
            default -> random.nextInt(4) == 0 ? 0 : 1_000_000 + random.nextInt(256);
        };
    }

    private static long @Nullable [] values(@Nullable Row row) {
        return row == null
                ? null
                : IntStream.range(0, COLUMNS).mapToLong(row::get).toArray();
    }

    private static List<long[]> rows(PackedTable table) {
        List<long[]> rows = new ArrayList<>();
        table.forEach(row -> rows.add(values(row)));
        return rows;
    }

    private static PackedTable times(int count) {
        PackedTable table = PackedTable.withKey();
        for (long id = 1; id <= count; id++) {
            table.put(id, 7, id % 3 == 0 ? 0 : 1_800_000_000_000L + id, id);
        }
        return table;
    }

    @Test
    void memoryFollowsTheRowsThatAreLeft() {
        PackedTable table = times(100_000);
        assertThat(table.heapBytes()).as("a byte for each column that varies").isBetween(300_000L, 500_000L);

        IntStream.rangeClosed(1, 100_000).filter(id -> id % 100 > 0).forEach(table::remove);

        assertThat(table.heapBytes()).isBetween(3_000L, 20_000L);
    }

    @Test
    void changeReadsAndCopiesOnlyItsOwnPage() {
        PackedTable table = times(100_000);
        long[] read = {0};
        long[] copied = {0};
        Summary counted = Summary.union(0, 3, value -> {
            read[0]++;
            return value < 0 ? 1 : 0;
        });
        table.summarize(counted);
        PackedTable frozen = new Image(bytes -> copied[0] += bytes).freeze(table);
        read[0] = 0;

        table.put(77_777, 7, 0, -5);

        assertThat(values(table.firstMatch(counted, 1, 0))).containsExactly(77_777, 7, 0, -5);
        assertThat(read[0]).isLessThanOrEqualTo(2 * Page.MAX_ROWS);
        assertThat(copied[0]).isBetween(1L, 4_000L);
        assertThat(values(frozen.find(77_777))).endsWith(77_777);
    }
}
