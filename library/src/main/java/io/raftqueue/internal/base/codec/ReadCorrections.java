package io.raftqueue.internal.base.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.deser.std.DateDeserializers.SqlDateDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.StdDateFormat;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.sql.Date;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Corrects two cases in which Jackson 2 misreads its own output. Nothing is written differently. */
public final class ReadCorrections extends BeanDeserializerModifier {
    /**
     * By the context, which holds a mapper's deserializers. A copy starts with empty caches, and some programs create a
     * codec for every send.
     */
    private static final Map<DeserializationContext, SoftReference<ObjectMapper>> COPIES =
            Collections.synchronizedMap(new WeakHashMap<>());

    private ReadCorrections() {}

    public static Module module() {
        return new SimpleModule(ReadCorrections.class.getName()).setDeserializerModifier(new ReadCorrections());
    }

    /** Returns a corrected reader with the current settings of an application's mapper. */
    public static ObjectReader readerOf(ObjectMapper mapper) {
        SoftReference<ObjectMapper> cached = COPIES.get(mapper.getDeserializationContext());
        ObjectMapper copy = cached == null ? null : cached.get();
        if (copy == null) {
            try {
                copy = mapper.copy().registerModule(module());
            } catch (IllegalStateException e) { // a subclass that cannot be copied; its senders are warned instead
                return mapper.reader();
            }
            COPIES.put(mapper.getDeserializationContext(), new SoftReference<>(copy));
        }
        return copy.reader(mapper.getInjectableValues())
                .with(mapper.getDeserializationConfig())
                .with(mapper.getFactory());
    }

    @Override
    public JsonDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
        return deserializer.getClass() == SqlDateDeserializer.class && config.getDateFormat() instanceof StdDateFormat
                ? new LocalSqlDate()
                : deserializer;
    }

    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
        List<SettableBeanProperty> properties = new ArrayList<>();
        builder.getProperties().forEachRemaining(properties::add);
        for (SettableBeanProperty property : properties) {
            if (property instanceof SetterlessProperty) {
                builder.addOrReplaceProperty(
                        new GetterOnly(property, new PayloadFields(config::findMixInClassFor)), true);
            }
        }
        return builder;
    }

    /**
     * Jackson writes the day in the JVM's time zone, but reads it in UTC. For a property with a format of its own, the
     * superclass creates a standard deserializer.
     */
    private static final class LocalSqlDate extends SqlDateDeserializer {
        private static final Pattern DAY = Pattern.compile("\\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\\d|3[01])");

        @Override
        public Date deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            String text = parser.hasToken(JsonToken.VALUE_STRING) ? parser.getText() : "";
            Date validated = super.deserialize(parser, context);
            return DAY.matcher(text).matches() ? Date.valueOf(text) : validated;
        }
    }

    /**
     * Jackson adds to the collection of a getter without a setter. That is wrong if the getter derives it from other
     * properties, and so already returns the content. Jackson goes first, so that what it reads correctly stays so.
     */
    private static final class GetterOnly extends SettableBeanProperty.Delegating {
        private final PayloadFields fields;

        GetterOnly(SettableBeanProperty delegate, PayloadFields fields) {
            super(delegate);
            this.fields = fields;
        }

        @Override
        protected SettableBeanProperty withDelegate(SettableBeanProperty changed) {
            return new GetterOnly(changed, fields);
        }

        @Override
        public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean)
                throws IOException {
            Object current =
                    parser.hasToken(JsonToken.VALUE_NULL) ? null : getMember().getValue(bean);
            Collection<?> content = current == null ? null : PayloadFields.elements(current);
            if (content == null || content.isEmpty()) {
                delegate.deserializeAndSet(parser, context, bean);
                return;
            }
            TokenBuffer json = context.bufferAsCopyOfValue(parser);
            List<Object> before = new ArrayList<>(content);
            try {
                delegate.deserializeAndSet(json.asParserOnFirstToken(), context, bean);
            } catch (JsonMappingException | UnsupportedOperationException e) { // it may be unmodifiable
                if (!isSame(current, delegate.deserialize(json.asParserOnFirstToken(), context))) {
                    throw e;
                }
            }
            if (getMember().getValue(bean) instanceof Collection<?> after && after.size() == 2 * before.size()) {
                undoDoubling(before, after);
            }
        }

        @SuppressWarnings("unchecked") // the collection gets its own elements back
        private void undoDoubling(List<Object> before, Collection<?> after) {
            Collection<Object> original = before;
            Collection<Object> added = new ArrayList<Object>(after).subList(before.size(), after.size());
            if (after instanceof Set) {
                original = new HashSet<>(before);
                added = new HashSet<>(after);
                added.removeAll(original);
            }
            if (isSame(original, added)) {
                after.clear();
                ((Collection<Object>) after).addAll(before);
            }
        }

        /** Called for a property that was read before the constructor ran. */
        @Override
        public void set(Object bean, Object value) throws IOException {
            if (!isSame(getMember().getValue(bean), value)) {
                delegate.set(bean, value);
            }
        }

        private boolean isSame(@Nullable Object current, @Nullable Object read) {
            var comparison = new PayloadComparison(fields);
            return comparison.differences("", read, current).isEmpty()
                    && (comparison.isComplete() || Objects.equals(read, current));
        }
    }
}
