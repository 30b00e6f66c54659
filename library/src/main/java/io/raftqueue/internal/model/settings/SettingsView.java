package io.raftqueue.internal.model.settings;

import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Like {@link SettingValues#byName}, but formats the values on demand, so that it is cheap to keep for every queue. */
public final class SettingsView extends AbstractMap<String, String> {
    private final Settings settings;

    public SettingsView(Settings settings) {
        this.settings = settings;
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {
        return SettingValues.byName(settings).entrySet();
    }

    @Override
    public @Nullable String get(@Nullable Object name) {
        for (QueueSetting setting : QueueSetting.ALL) {
            if (setting.name().equals(name)) {
                return setting.text(settings);
            }
        }
        return null;
    }

    @Override
    public int size() {
        return QueueSetting.ALL.size();
    }
}
