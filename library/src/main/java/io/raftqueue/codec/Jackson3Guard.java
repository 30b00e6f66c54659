package io.raftqueue.codec;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a Jackson 2 mapper refuse the types and annotations of Jackson 3. It would otherwise write a {@code JsonNode}
 * as a bean, without its content, and ignore the annotations. They are recognized by name, once per class.
 */
final class Jackson3Guard {
    private static final String JACKSON_2 = "com.fasterxml.jackson.";
    private static final String JACKSON_3 = "tools.jackson.";
    private static final String REFUSAL = " belongs to Jackson 3, but JsonCodec uses Jackson 2: pass the functions of"
            + " your Jackson 3 mapper to PayloadCodec.of";

    private Jackson3Guard() {}

    static Module module() {
        return new SimpleModule(Jackson3Guard.class.getName())
                .setSerializerModifier(new Writing())
                .setDeserializerModifier(new Reading());
    }

    /** Returns a guarded copy of an application's mapper, or the mapper itself if there is no Jackson 3. */
    static ObjectMapper guard(ObjectMapper mapper, Class<?> origin) {
        boolean present = Stream.of(ApplicationLoader.seeing(origin), JsonCodec.class.getClassLoader())
                .filter(Objects::nonNull)
                .anyMatch(loader -> loader.getResource("tools/jackson/core/JsonParser.class") != null);
        try {
            return present ? mapper.copy().registerModule(module()) : mapper;
        } catch (IllegalStateException e) { // a subclass that cannot be copied, which earlier releases accept
            return mapper;
        }
    }

    /** Jackson keeps only the message of an exception from a module. */
    static boolean isRefusal(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains(REFUSAL);
    }

    /** @param asBean false if the mapper has a serializer or deserializer of its own for the class */
    private static void check(Class<?> type, boolean asBean) {
        if (!type.getName().startsWith(JACKSON_3)) {
            checkAnnotations(type);
        } else if (asBean) {
            throw new IllegalArgumentException(type.getName() + REFUSAL);
        }
    }

    private static void checkAnnotations(@Nullable Class<?> type) {
        if (type == null || type.getName().startsWith("java.") || type.getName().startsWith(JACKSON_3)) {
            return;
        }
        List<AnnotatedElement> elements = new ArrayList<>(List.of(type.getDeclaredFields()));
        elements.add(type);
        List<Executable> executables = new ArrayList<>(List.of(type.getDeclaredMethods()));
        executables.addAll(List.of(type.getDeclaredConstructors()));
        for (Executable executable : executables) {
            elements.add(executable);
            elements.addAll(List.of(executable.getParameters()));
        }
        for (AnnotatedElement element : elements) {
            List<String> names = Stream.of(element.getDeclaredAnnotations())
                    .map(Annotation::annotationType)
                    .map(Class::getName)
                    .toList();
            for (String name : names) {
                // A class may be annotated for both versions.
                if (name.startsWith(JACKSON_3) && !names.contains(JACKSON_2 + name.substring(JACKSON_3.length()))) {
                    throw new IllegalArgumentException("@" + name + " in " + type.getName() + REFUSAL);
                }
            }
        }
        checkAnnotations(type.getSuperclass());
        Stream.of(type.getInterfaces()).forEach(Jackson3Guard::checkAnnotations);
    }

    private static final class Writing extends BeanSerializerModifier {
        @Override
        public JsonSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
            check(bean.getBeanClass(), serializer instanceof BeanSerializerBase);
            return serializer;
        }

        @Override
        public JsonSerializer<?> modifyEnumSerializer(
                SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> serializer) {
            check(bean.getBeanClass(), false);
            return serializer;
        }
    }

    private static final class Reading extends BeanDeserializerModifier {
        @Override
        public JsonDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
            check(
                    bean.getBeanClass(),
                    deserializer instanceof BeanDeserializerBase || deserializer instanceof AbstractDeserializer);
            return deserializer;
        }

        @Override
        public JsonDeserializer<?> modifyEnumDeserializer(
                DeserializationConfig config, JavaType type, BeanDescription bean, JsonDeserializer<?> deserializer) {
            check(bean.getBeanClass(), false);
            return deserializer;
        }
    }
}
