package io.raftqueue.simulation;

import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.settings.QueueSetting;
import java.util.LinkedHashMap;
import java.util.Map;

/** A valid value other than the default for every queue setting, so that a new one is tested without a new test. */
public final class SampleSettings {
    /** The value of {@code deadLetterQueue}. */
    public static final String DEAD_LETTER_QUEUE = "failed";

    private SampleSettings() {}

    /** Returns the values by name, as they are shown. They can be applied together. */
    public static Map<String, String> all() {
        var values = new LinkedHashMap<String, String>();
        QueueSetting.ALL.forEach(setting -> values.put(setting.name(), of(setting)));
        return values;
    }

    public static String of(QueueSetting setting) {
        if (setting.kind() == QueueSetting.Kind.TEXT) {
            return setting.equals(QueueSetting.DEAD_LETTER_QUEUE) ? DEAD_LETTER_QUEUE : "7/s";
        }
        Setting stored = setting.stored().get(0);
        // Distinct, so that a mix-up shows, and ascending, so that the delay is shorter than the time to live.
        long value = stored.initial() == stored.max()
                ? stored.min()
                : stored.initial() + Math.min(stored.number(), stored.max() - stored.initial());
        return switch (setting.kind()) {
            case TIME -> TimeText.of(value);
            case FLAG -> Boolean.toString(value == 1);
            default -> Long.toString(value);
        };
    }
}
