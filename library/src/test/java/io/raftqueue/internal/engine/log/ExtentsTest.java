package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ExtentsTest {
    @Test
    void behavesLikeAnArray() {
        Random random = new Random(1);
        Extents extents = new Extents();
        long[] model = new long[4_000];
        Arrays.fill(model, Extents.NONE);
        for (int step = 0; step < 3_000; step++) {
            int from = step < 500 ? 5 * step : random.nextInt(3_000);
            int to = from + 1 + random.nextInt(step > 500 && step % 200 == 0 ? 900 : 5);
            long file = random.nextInt(6) - 1L;
            assertThat(files(extents.put(from, to, file), from, to)).isEqualTo(Arrays.copyOfRange(model, from, to));
            Arrays.fill(model, from, to, file);
            int id = random.nextInt(model.length);
            assertThat(extents.fileOf(id)).isEqualTo(model[id]);
        }
        assertThat(files(extents.put(0, model.length, Extents.NONE), 0, model.length))
                .isEqualTo(model);
        assertThat(extents.memoryBytes()).isZero();
    }

    private static long[] files(List<Extents.Extent> extents, int from, int to) {
        long[] files = new long[to - from];
        Arrays.fill(files, Extents.NONE);
        extents.forEach(each -> Arrays.fill(files, (int) each.from() - from, (int) each.to() - from, each.file()));
        return files;
    }

    @Test
    void anExtentTakesAboutThreeBytesAlsoAfterCompaction() {
        Extents extents = new Extents();
        for (long firstFile : new long[] {2, 5_001}) {
            for (long i = 0; i < 1_000; i++) {
                extents.put(5 * i, 5 * i + 5, firstFile + 2 * i);
            }
            assertThat(extents.memoryBytes()).isBetween(2_000L, 4_000L);
        }
    }
}
