package io.raftqueue.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Setting;
import java.lang.reflect.RecordComponent;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fails if a setting is added to the state machine or the API but not everywhere else. */
@Tag("deterministic")
class QueueSettingTest {
    /** Settings in which no value is the default. */
    private static final QueueSettings NON_DEFAULTS = SettingValues.toPublic(
                    ReplicatedQueueStats.Settings.of(setting -> setting.initial() == 0 ? 1 : setting.initial() + 1))
            .deadLetterQueue("failed");

    /** The rows with a single number, by the setting of the state machine that has the same name. */
    private static Map<Setting, QueueSetting> numeric() {
        var rows = new EnumMap<Setting, QueueSetting>(Setting.class);
        for (QueueSetting each : QueueSetting.ALL) {
            if (each.kind() != QueueSetting.Kind.TEXT) {
                rows.put(Setting.valueOf(each.name().replaceAll("[A-Z]", "_$0").toUpperCase(Locale.ROOT)), each);
            }
        }
        return rows;
    }

    @Test
    void everySettingHasOneRow() {
        // A rate is two numbers, and FIFO is part of a QueueDefinition.
        assertThat(EnumSet.complementOf(EnumSet.copyOf(numeric().keySet())))
                .containsExactlyInAnyOrder(Setting.RATE_MESSAGES, Setting.RATE_PERIOD, Setting.FIFO);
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
        numeric()
                .forEach((setting, row) -> assertThat(row.apply(QueueSettings.DEFAULTS, text(row, setting.initial())))
                        .as(row.name())
                        .isEqualTo(QueueSettings.DEFAULTS));
    }

    @Test
    void theApiAndTheStateHaveTheSameBounds() {
        numeric().forEach((setting, row) -> {
            long max = Math.min(setting.max(), 999_999_999_999_999_999L);
            for (long value : new long[] {setting.min(), max}) {
                assertThat(stored(setting, changed(row, text(row, value))))
                        .as(row.name())
                        .isEqualTo(value);
            }
            for (long value : new long[] {setting.min() - 1, max + 1}) {
                assertThatThrownBy(() -> changed(row, text(row, value)))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(row.name());
            }
        });
    }

    @Test
    void aRateHasTheBoundsOfTheState() {
        QueueSetting rate = QueueSetting.named("rateLimit");
        long messages = Setting.RATE_MESSAGES.max();
        long period = Setting.RATE_PERIOD.max();
        assertThat(stored(Setting.RATE_MESSAGES, changed(rate, messages + "/s")))
                .isEqualTo(messages);
        assertThat(stored(Setting.RATE_PERIOD, changed(rate, "1/" + period + "ms")))
                .isEqualTo(period);
        for (String invalid : List.of((messages + 1) + "/s", "1/" + (period + 1) + "ms", "0/s", "10")) {
            assertThatThrownBy(() -> changed(rate, invalid)).hasMessageContaining("rateLimit");
        }
    }

    @Test
    void formattedValuesParseBack() {
        numeric().forEach((setting, row) -> {
            for (long value : new long[] {setting.min(), Math.min(setting.max(), 31_622_399_000L)}) {
                QueueSettings settings = changed(row, text(row, value));
                assertThat(changed(row, row.text(settings))).as(row.name()).isEqualTo(settings);
            }
        });
        for (QueueSetting each : QueueSetting.ALL) {
            assertThat(changed(each, each.text(NON_DEFAULTS))).as(each.name()).isEqualTo(NON_DEFAULTS);
        }
    }

    @Test
    void optionalSettingsAreShownUntilUnset() {
        assertThat(QueueSetting.shown(NON_DEFAULTS)).isEqualTo(QueueSetting.ALL);
        assertThat(QueueSetting.shown(QueueSettings.DEFAULTS)).noneMatch(QueueSetting::optional);
        for (QueueSetting each : QueueSetting.ALL) {
            if (each.optional()) {
                assertThat(QueueSetting.shown(changed(each, ""))).doesNotContain(each);
            }
        }
    }

    private static String text(QueueSetting row, long value) {
        return switch (row.kind()) {
            case TIME -> value % 1000 == 0 ? value / 1000 + "s" : value + "ms";
            case FLAG -> value == 0 || value == 1 ? Boolean.toString(value == 1) : Long.toString(value);
            default -> Long.toString(value);
        };
    }

    /** Returns the value that the state machine gets for these settings. */
    private static long stored(Setting setting, QueueSettings settings) {
        return SettingValues.changed(QueueSettings.DEFAULTS, settings).getOrDefault(setting, setting.initial());
    }

    /** Changes one setting, and checks that the copy preserves all others. */
    private static QueueSettings changed(QueueSetting setting, String value) {
        QueueSettings changed = QueueSetting.change(Map.of(setting, value)).apply(NON_DEFAULTS);
        for (QueueSetting each : QueueSetting.ALL) {
            if (!each.equals(setting)) {
                assertThat(each.text(changed))
                        .as("%s, after a change of %s", each.name(), setting.name())
                        .isEqualTo(each.text(NON_DEFAULTS));
            }
        }
        return changed;
    }
}
