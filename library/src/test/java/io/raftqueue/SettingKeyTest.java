package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SettingKeyTest {

    private static final Map<Type, Object> SAMPLES = Map.ofEntries(
            Map.entry(Long.class, 5_000_000_000L),
            Map.entry(Integer.class, 7),
            Map.entry(Boolean.class, true),
            Map.entry(String.class, "failed"),
            Map.entry(Duration.class, Duration.ofMillis(90_500)),
            Map.entry(RateLimit.class, new RateLimit(3, Duration.ofSeconds(7))));

    @Test
    @SuppressWarnings("unchecked") // the sample has the declared type
    void everySettingIsSetWithItsType() throws Exception {
        try (RaftNode node = TestNodes.temporary()) {
            node.queue("failed", String.class).set();
            RaftQueue<String> queue = node.queue("orders", String.class);
            Map<String, String> defaults = queue.settings();
            List<String> names = new ArrayList<>();
            for (Field field : SettingKey.class.getFields()) {
                var key = (SettingKey<Object>) field.get(null);
                Object value = SAMPLES.get(((ParameterizedType) field.getGenericType()).getActualTypeArguments()[0]);
                names.add(key.toString());
                assertThat(field.getName().replace("_", "")).isEqualToIgnoringCase(key.toString());

                queue.set(key.to(value));
                assertThat(queue.settings())
                        .containsEntry(key.toString(), value instanceof Duration ? "90500ms" : value.toString());
                if (value instanceof String || value instanceof RateLimit) {
                    queue.set(key.to(null));
                } else {
                    queue.changeSettings(defaults);
                }
                assertThat(queue.settings()).isEqualTo(defaults);
            }
            assertThat(names).containsExactlyInAnyOrderElementsOf(defaults.keySet());
        }
    }

    @Test
    void aValueOutOfRangeIsRefusedAndAShortTimeIsNotZero() {
        assertThatThrownBy(() -> SettingKey.LEASE.to(ChronoUnit.FOREVER.getDuration()))
                .hasMessageContainingAll("lease", "366d");

        assertThat(SettingKey.TIME_TO_LIVE.to(Duration.ofNanos(1)).value()).isEqualTo("1ms");
    }
}
