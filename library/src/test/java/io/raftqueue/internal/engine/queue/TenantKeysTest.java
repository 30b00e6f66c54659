package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.wire.WireReader;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class TenantKeysTest {

    @Test
    void countsFollowTheKeysWithinOneGenerationAndSurviveSnapshots() {
        var random = new Random(1);
        var exact = new ArrayDeque<>(Collections.nCopies(500, ""));
        var keys = new TenantKeys(500);
        var restored = new TenantKeys(500);
        for (int round = 0; round < 60; round++) {
            for (int i = 0; i < 300; i++) {
                String tenant = random.nextInt(4) > 0 ? "large" + round / 20 : "small" + random.nextInt(50);
                exact.add(tenant);
                keys.add(tenant);
                restored.add(tenant);
            }
            int expired = Math.max(0, exact.size() - 3_000);
            IntStream.range(0, expired).forEach(i -> exact.remove());
            keys.removeOldest(expired);
            restored.removeOldest(expired);
            restored = TenantKeys.read(new WireReader("keys", Images.bytesOf(restored::write)), exact.size());

            assertThat(Images.bytesOf(restored::write)).isEqualTo(Images.bytesOf(keys::write));
            for (String tenant : List.of("", "large0", "large1", "large2")) {
                assertThat(keys.count(tenant) - Collections.frequency(exact, tenant))
                        .isBetween(-256L, 256L);
            }
        }
        assertThat(keys.largest()).contains("large2");

        keys.removeOldest(exact.size());
        assertThat(keys.hasTenants()).isFalse();
        assertThat(keys.largest()).isEmpty();
    }

    @Test
    void bytesArePinned() {
        var keys = new TenantKeys(3);
        IntStream.range(0, 1_024).forEach(i -> keys.add("a"));

        assertThat(HexFormat.of().formatHex(Images.bytesOf(keys::write)))
                .isEqualTo("04800200000301c1e188cb02800202c1e188cb02800203c1e188cb02800204c1e188cb028002010161");
    }
}
