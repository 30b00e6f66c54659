package io.raftqueue.internal.node;

import com.fasterxml.jackson.core.type.TypeReference;
import io.raftqueue.codec.JsonCodec;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.codec.PayloadTypes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.spi.ResultCodecs;
import java.lang.reflect.Type;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the codec of a result or progress value that is set or read without one.
 *
 * @param payloads the codec of the queue handle
 */
record DefaultResultCodecs(PayloadCodec<?> payloads) {

    private static final Pattern JSON_TYPE = Pattern.compile("(?i)[^;]*[/+]json\\s*(;.*)?");

    @SuppressWarnings("unchecked") // the class is that of the value
    PayloadCodec<Object> forWriting(Object value) {
        if (payloads instanceof ResultCodecs own) {
            return own.forResult((Class<Object>) value.getClass());
        }
        Type generic = new PayloadTypes(withoutMixIn -> null).withPolymorphicArguments(value);
        TypeReference<Object> type = reference(generic == null ? Object.class : generic);
        return payloads instanceof JsonCodec<?> json ? json.forResults(type) : JsonCodec.of(type);
    }

    /** Text and bytes may have been stored as JSON or as they are, so the content type decides. */
    @SuppressWarnings("unchecked") // the type has been compared
    <R> PayloadCodec<R> forReading(Class<R> type, @Nullable MessageBody stored) {
        boolean storedAsJson =
                stored != null && JSON_TYPE.matcher(stored.contentType()).matches();
        boolean verbatim = type == String.class || type == byte[].class;
        if (payloads instanceof ResultCodecs own && !(verbatim && storedAsJson)) {
            return own.forResult(type);
        } else if (verbatim && !storedAsJson) {
            return (PayloadCodec<R>) (type == String.class ? PayloadCodec.string() : PayloadCodec.bytes());
        }
        return payloads instanceof JsonCodec<?> json ? json.forResults(reference(type)) : JsonCodec.of(type);
    }

    private static <R> TypeReference<R> reference(Type type) {
        return new TypeReference<>() {
            @Override
            public Type getType() {
                return type;
            }
        };
    }
}
