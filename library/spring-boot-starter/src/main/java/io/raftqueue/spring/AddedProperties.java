package io.raftqueue.spring;

import io.raftqueue.Engine;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.ResourceUtils;
import org.springframework.util.unit.DataSize;

/**
 * Binds the properties that {@link RaftQueueProperties} has no component for, because it is a released record: newer
 * options, and {@code raftqueue.queues.NAME.*} from the library's table of settings. It takes part in the binding of that
 * record, so that Spring's check for unknown properties accepts exactly these names. Its values are complete once the
 * record is bound. It also corrects the record's {@linkplain PathProperties paths}.
 */
final class AddedProperties implements ConfigurationPropertiesBindHandlerAdvisor {
    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("raftqueue");
    private static final ConfigurationPropertyName QUEUES = PREFIX.append("queues");

    private final Map<String, Map<String, String>> byQueue = new ConcurrentHashMap<>();

    private volatile @Nullable Transport transport;
    private volatile @Nullable Engine engine;
    private volatile @Nullable String jgroupsStack;
    private volatile @Nullable String jgroupsGroup;
    private volatile @Nullable Duration electionTimeout;
    private volatile @Nullable DataSize maxHeap;
    private volatile @Nullable Integer voters;
    private volatile @Nullable String raftAddress;
    private volatile @Nullable String join;
    private volatile boolean bootstrap;
    private volatile boolean pipelinedListeners;

    /** @throws IllegalArgumentException if the property contradicts its older name */
    Optional<Transport> transport() {
        Optional<Transport> named = Optional.ofNullable(transport);
        Optional<Transport> older = Optional.ofNullable(engine).map(Engine::transport);
        if (named.isPresent() && older.isPresent() && !named.equals(older)) {
            throw new IllegalArgumentException("raftqueue.engine=" + engine + " contradicts raftqueue.transport="
                    + transport + ": remove raftqueue.engine, which is the older name");
        }
        return named.or(() -> older);
    }

    Optional<String> jgroupsStack() {
        return Optional.ofNullable(jgroupsStack).filter(xml -> !xml.isBlank());
    }

    Optional<String> jgroupsGroup() {
        return Optional.ofNullable(jgroupsGroup).filter(name -> !name.isBlank());
    }

    Optional<Duration> electionTimeout() {
        return Optional.ofNullable(electionTimeout);
    }

    Optional<Integer> voters() {
        return Optional.ofNullable(voters);
    }

    Optional<String> raftAddress() {
        return Optional.ofNullable(raftAddress).map(String::strip).filter(address -> !address.isEmpty());
    }

    Optional<String> join() {
        return Optional.ofNullable(join).map(String::strip).filter(address -> !address.isEmpty());
    }

    boolean bootstrap() {
        return bootstrap;
    }

    boolean pipelinedListeners() {
        return pipelinedListeners;
    }

    Optional<DataSize> maxHeap() {
        return Optional.ofNullable(maxHeap);
    }

    /** Returns the values of the settings, by queue and by name. */
    Map<String, Map<String, String>> byQueue() {
        return Map.copyOf(byQueue);
    }

    @Override
    public BindHandler apply(BindHandler strict) {
        BindHandler parent = acceptingEmptyValues(strict);
        return new AbstractBindHandler(parent) {
            @Override
            public @Nullable Object onSuccess(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
                String text = pathText(name, target, context, parent);
                return super.onSuccess(
                        name,
                        target,
                        context,
                        text != null && result instanceof Path found
                                ? PathProperties.resolve(name.toString(), text, found)
                                : result);
            }

            // Spring fails to make a path of a resource in a jar.
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
                    throws Exception {
                String text = pathText(name, target, context, parent);
                return text == null ? super.onFailure(name, target, context, error) : Path.of(text);
            }

            @Override
            public void onFinish(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, @Nullable Object result)
                    throws Exception {
                if (QUEUES.isParentOf(name)) {
                    bindQueue(context.getBinder(), name, parent);
                } else if (PREFIX.equals(name)) {
                    bindOptions(context.getBinder(), parent);
                }
                super.onFinish(name, target, context, result);
            }
        };
    }

    /**
     * Spring converts an empty value, such as that of {@code ${VOTERS:}}, to null, and then reports its property as unknown.
     * Binding it as text marks it as known.
     */
    private static BindHandler acceptingEmptyValues(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public void onFinish(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, @Nullable Object result)
                    throws Exception {
                ConfigurationProperty property = context.getConfigurationProperty();
                if (result == null
                        && PREFIX.isAncestorOf(name)
                        && property != null
                        && property.getName().equals(name)) {
                    context.getBinder().bind(name, Bindable.of(String.class), parent);
                }
                super.onFinish(name, target, context, result);
            }
        };
    }

    /** Drops the empty entry after a trailing comma. Any other may be a missing variable, and is left to be refused. */
    static List<String> entries(List<String> list) {
        int last = list.size() - 1;
        return last > 0 && list.get(last).isBlank() && !list.get(last - 1).isBlank() ? list.subList(0, last) : list;
    }

    /** Returns the value as it was written, if this is one of the record's paths and was not given as a URL. */
    private static @Nullable String pathText(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, BindHandler handler) {
        ConfigurationProperty property = context.getConfigurationProperty();
        boolean path = PREFIX.isAncestorOf(name) && target.getType().resolve() == Path.class;
        if (!path || property == null || !(property.getValue() instanceof CharSequence)) {
            return null;
        }
        String text = context.getBinder()
                .bind(name, Bindable.of(String.class), handler)
                .orElse("");
        return text.isBlank() || ResourceUtils.isUrl(text) ? null : text;
    }

    private void bindOptions(Binder binder, BindHandler handler) {
        binder.bind(PREFIX.append("transport"), Bindable.of(Transport.class), handler)
                .ifBound(value -> transport = value);
        binder.bind(PREFIX.append("engine"), Bindable.of(Engine.class), handler).ifBound(value -> engine = value);
        binder.bind(PREFIX.append("jgroups-stack"), Bindable.of(String.class), handler)
                .ifBound(value -> jgroupsStack = value);
        binder.bind(PREFIX.append("jgroups-group"), Bindable.of(String.class), handler)
                .ifBound(value -> jgroupsGroup = value);
        binder.bind(PREFIX.append("election-timeout"), Bindable.of(Duration.class), handler)
                .ifBound(value -> electionTimeout = value);
        binder.bind(PREFIX.append("max-heap"), Bindable.of(DataSize.class), handler)
                .ifBound(value -> maxHeap = value);
        binder.bind(PREFIX.append("voters"), Bindable.of(Integer.class), handler)
                .ifBound(value -> voters = value);
        binder.bind(PREFIX.append("raft-address"), Bindable.of(String.class), handler)
                .ifBound(value -> raftAddress = value);
        binder.bind(PREFIX.append("join"), Bindable.listOf(String.class), handler)
                .ifBound(value -> join = String.join(",", entries(value)));
        binder.bind(PREFIX.append("bootstrap"), Bindable.of(Boolean.class), handler)
                .ifBound(value -> bootstrap = value);
        binder.bind(PREFIX.append("listener.pipelined"), Bindable.of(Boolean.class), handler)
                .ifBound(value -> pipelinedListeners = value);
    }

    private void bindQueue(Binder binder, ConfigurationPropertyName queue, BindHandler handler) {
        var values = new LinkedHashMap<String, String>();
        for (QueueSetting setting : QueueSetting.ALL) {
            ConfigurationPropertyName name =
                    queue.append(setting.name().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT));
            BindResult<String> text = switch (setting.kind()) {
                case COUNT ->
                    binder.bind(name, Bindable.of(Long.class), handler).map(String::valueOf);
                case BYTES ->
                    binder.bind(name, Bindable.of(DataSize.class), handler).map(size -> Long.toString(size.toBytes()));
                case TIME ->
                    binder.bind(name, Bindable.of(Duration.class), handler)
                            .map(time -> TimeText.of(SettingValues.millis(time)));
                case FLAG ->
                    binder.bind(name, Bindable.of(Boolean.class), handler).map(String::valueOf);
                case TEXT -> binder.bind(name, Bindable.of(String.class), handler);
            };
            text.ifBound(value -> values.put(setting.name(), value));
        }
        if (!values.isEmpty()) {
            byQueue.put(queue.getLastElement(ConfigurationPropertyName.Form.ORIGINAL), values);
        }
    }
}
