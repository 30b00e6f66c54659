package io.raftqueue.internal.model.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.simulation.SampleSettings;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.math.BigInteger;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the table of settings against the state machine and the released record. */
@Tag("deterministic")
class QueueSettingTest {
    private static final Settings NON_DEFAULTS =
            QueueSetting.change(SampleSettings.all()).apply(Settings.INITIAL);

    /** The rows with a single number. */
    static Stream<QueueSetting> numeric() {
        return QueueSetting.ALL.stream().filter(each -> each.kind() != QueueSetting.Kind.TEXT);
    }

    @Test
    void everySettingHasOneRow() {
        // FIFO is part of a QueueDefinition.
        assertThat(QueueSetting.ALL.stream().flatMap(row -> row.stored().stream()))
                .as("add a row to QueueSetting.ALL")
                .containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(EnumSet.of(Setting.FIFO)));
        numeric()
                .forEach(row -> assertThat(row.stored())
                        .containsExactly(Setting.valueOf(
                                row.name().replaceAll("[A-Z]", "_$0").toUpperCase(Locale.ROOT))));
        assertThat(QueueSetting.ALL)
                .extracting(QueueSetting::name)
                .startsWith(Stream.of(QueueSettings.class.getRecordComponents())
                        .map(RecordComponent::getName)
                        .toArray(String[]::new));
    }

    @Test
    void theRecordAndTheStateHaveTheSameDefaults() {
        assertThat(SettingValues.toPublic(Settings.INITIAL)).isEqualTo(QueueSettings.DEFAULTS);
        assertThat(SettingValues.withPublic(Settings.INITIAL, QueueSettings.DEFAULTS))
                .isEqualTo(Settings.INITIAL);
    }

    @Test
    void theRecordCarriesItsSettingsAndLeavesLaterOnesAlone() {
        List<String> inRecord = Stream.of(QueueSettings.class.getRecordComponents())
                .map(RecordComponent::getName)
                .toList();
        Settings set = SettingValues.withPublic(Settings.INITIAL, SettingValues.toPublic(NON_DEFAULTS));
        Settings reset = SettingValues.withPublic(NON_DEFAULTS, QueueSettings.DEFAULTS);
        for (QueueSetting row : QueueSetting.ALL) {
            boolean carried = inRecord.contains(row.name());
            assertThat(row.text(carried ? set : reset)).as(row.name()).isEqualTo(SampleSettings.of(row));
            assertThat(row.text(carried ? reset : set)).as(row.name()).isEqualTo(row.defaultText());
            if (!carried) {
                assertThatThrownBy(() -> SettingValues.changeOfPublic(Map.of(row.name(), SampleSettings.of(row))))
                        .hasMessageStartingWith(row.name() + " cannot be changed through a wrapper");
            }
        }
    }

    @Test
    void theRecordHasTheBoundsOfTheState() throws ReflectiveOperationException {
        for (RecordComponent component : QueueSettings.class.getRecordComponents()) {
            QueueSetting row = QueueSetting.named(component.getName());
            if (row.kind() == QueueSetting.Kind.TEXT || row.kind() == QueueSetting.Kind.FLAG) {
                continue;
            }
            Setting stored = row.stored().get(0);
            for (long value : new long[] {stored.min(), stored.max()}) {
                assertThat(withComponent(component, value)).isEqualTo(changed(row, text(row, value)));
            }
            // Beyond the range of its type, a value wraps around to a negative one.
            for (long value : new long[] {stored.min() - 1, stored.max() + 1}) {
                assertThatThrownBy(() -> withComponent(component, value))
                        .isInstanceOf(InvocationTargetException.class)
                        .cause()
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(row.name());
            }
        }
    }

    private static Settings withComponent(RecordComponent component, long value) throws ReflectiveOperationException {
        Object argument = Map.<Class<?>, Object>of(
                        long.class, value, int.class, (int) value, Duration.class, Duration.ofMillis(value))
                .get(component.getType());
        Object copy = QueueSettings.class
                .getMethod(component.getName(), component.getType())
                .invoke(SettingValues.toPublic(NON_DEFAULTS), argument);
        return SettingValues.withPublic(NON_DEFAULTS, (QueueSettings) copy);
    }

    @ParameterizedTest
    @MethodSource("numeric")
    void aRowHasTheBoundsOfTheState(QueueSetting row) {
        Setting stored = row.stored().get(0);
        for (long value : new long[] {stored.min(), stored.max()}) {
            Settings settings = changed(row, text(row, value));
            assertThat(settings.get(stored)).isEqualTo(value);
            assertThat(changed(row, row.text(settings))).isEqualTo(settings);
        }
        String above = BigInteger.valueOf(stored.max()).add(BigInteger.ONE) + unit(row);
        for (String invalid : List.of(text(row, stored.min() - 1), above)) {
            assertThatThrownBy(() -> changed(row, invalid))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageStartingWith(row.name());
        }
    }

    @Test
    void aRateHasTheBoundsOfTheState() {
        QueueSetting rate = QueueSetting.named("rateLimit");
        long messages = Setting.RATE_MESSAGES.max();
        long period = Setting.RATE_PERIOD.max();
        assertThat(changed(rate, messages + "/s").get(Setting.RATE_MESSAGES)).isEqualTo(messages);
        assertThat(changed(rate, "1/" + period + "ms").get(Setting.RATE_PERIOD)).isEqualTo(period);
        for (String invalid : List.of((messages + 1) + "/s", "1/" + (period + 1) + "ms", "0/s", "10")) {
            assertThatThrownBy(() -> changed(rate, invalid)).hasMessageContaining("rateLimit");
        }
    }

    @Test
    void bothHalvesOfARateChangeTogether() {
        assertThat(SettingValues.changed(NON_DEFAULTS, changed(QueueSetting.named("rateLimit"), "8/s")))
                .isEqualTo(Map.of(Setting.RATE_MESSAGES, 8L, Setting.RATE_PERIOD, 1_000L));
    }

    @Test
    void formattedValuesParseBack() {
        assertThat(SettingValues.byName(NON_DEFAULTS)).containsExactlyEntriesOf(SampleSettings.all());
        assertThat(QueueSetting.change(SettingValues.byName(Settings.INITIAL)).apply(NON_DEFAULTS))
                .isEqualTo(Settings.INITIAL);
    }

    @Test
    void optionalSettingsAreShownUntilUnset() {
        assertThat(shown(NON_DEFAULTS)).isEqualTo(QueueSetting.ALL);
        assertThat(shown(Settings.INITIAL))
                .as("the settings that clients of 0.2.0 expect")
                .isEqualTo(QueueSetting.ALL.subList(0, QueueSetting.ALL.indexOf(QueueSetting.named("rateLimit"))));
        for (QueueSetting each : QueueSetting.ALL) {
            if (each.optional()) {
                assertThat(shown(changed(each, ""))).doesNotContain(each);
            }
        }
    }

    private static List<QueueSetting> shown(Settings settings) {
        return new QueueDefinition(settings, Map.of(), List.of()).shown();
    }

    private static String text(QueueSetting row, long value) {
        return row.kind() == QueueSetting.Kind.FLAG && value >= 0 ? Boolean.toString(value == 1) : value + unit(row);
    }

    private static String unit(QueueSetting row) {
        return row.kind() == QueueSetting.Kind.TIME ? "ms" : "";
    }

    /** Changes one setting, and checks that the copy preserves all others. */
    private static Settings changed(QueueSetting setting, String value) {
        Settings changed = QueueSetting.change(Map.of(setting.name(), value)).apply(NON_DEFAULTS);
        var expected = new HashMap<>(SampleSettings.all());
        expected.put(setting.name(), setting.text(changed));
        assertThat(SettingValues.byName(changed)).isEqualTo(expected);
        return changed;
    }
}
