package io.raftqueue.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Setting;
import java.lang.reflect.RecordComponent;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails if a setting is added to the state machine or the API but not everywhere else. */
class QueueSettingTest {
    @Test
    void everySettingHasOneRow() {
        assertThat(QueueSetting.ALL).extracting(QueueSetting::setting).containsExactlyInAnyOrder(Setting.values());
        assertThat(QueueSetting.ALL)
                .extracting(QueueSetting::name)
                .containsExactlyElementsOf(Stream.of(QueueSettings.class.getRecordComponents())
                        .map(RecordComponent::getName)
                        .toList());
    }

    @Test
    void theApiAndTheStateHaveTheSameDefaults() {
        assertThat(SettingValues.toPublic(ReplicatedQueueStats.Settings.INITIAL))
                .isEqualTo(QueueSettings.DEFAULTS);
        for (QueueSetting each : QueueSetting.ALL) {
            assertThat(each.value().applyAsLong(QueueSettings.DEFAULTS))
                    .as(each.name())
                    .isEqualTo(each.setting().initial());
        }
    }

    @Test
    void theApiAndTheStateHaveTheSameBounds() {
        for (QueueSetting each : QueueSetting.ALL) {
            long min = each.setting().min();
            long max = each.setting().max();
            assertThat(changed(each, min)).as(each.name()).isEqualTo(min);
            assertThat(changed(each, max)).as(each.name()).isEqualTo(max);
            if (each.kind() != QueueSetting.Kind.FLAG) {
                assertThatThrownBy(() -> changed(each, min - 1))
                        .as(each.name())
                        .isInstanceOf(IllegalArgumentException.class);
            }
            if (each.kind() != QueueSetting.Kind.FLAG && max < Long.MAX_VALUE) {
                assertThatThrownBy(() -> changed(each, max + 1))
                        .as(each.name())
                        .isInstanceOf(IllegalArgumentException.class);
            }
        }
    }

    @Test
    void formattedValuesParseBack() {
        for (QueueSetting each : QueueSetting.ALL) {
            for (long value :
                    new long[] {each.setting().min(), Math.min(each.setting().max(), 31_622_399_999L)}) {
                assertThat(each.parse(each.text(each.change().apply(QueueSettings.DEFAULTS, value))))
                        .as(each.name())
                        .isEqualTo(value);
            }
        }
    }

    /** Changes one setting, and checks that the copy preserves all others. */
    private static long changed(QueueSetting setting, long value) {
        QueueSettings changed = QueueSetting.change(Map.of(setting, value)).apply(NON_DEFAULTS);
        for (QueueSetting each : QueueSetting.ALL) {
            if (each != setting) {
                assertThat(each.value().applyAsLong(changed))
                        .as("%s, after a change of %s", each.name(), setting.name())
                        .isEqualTo(each.value().applyAsLong(NON_DEFAULTS));
            }
        }
        return setting.value().applyAsLong(changed);
    }

    /** Settings in which no value is the default. */
    private static final QueueSettings NON_DEFAULTS = SettingValues.toPublic(
            ReplicatedQueueStats.Settings.of(setting -> setting.initial() == 0 ? 1 : setting.initial() + 1));
}
