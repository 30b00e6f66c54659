package io.raftqueue.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Selects and caches a writer for each payload class, based on the first payload of that class. */
final class JsonWriters {
    private static final Logger LOG = LoggerFactory.getLogger(JsonCodec.class);

    /** Reads a payload as a consumer will. */
    interface Reader {
        Object read(byte[] json) throws IOException;
    }

    private final ObjectMapper mapper;
    private final JavaType type;
    private final Reader reader;
    private final Map<Class<?>, ObjectWriter> writersByClass = new ConcurrentHashMap<>();

    JsonWriters(ObjectMapper mapper, JavaType type, Reader reader) {
        this.mapper = mapper;
        this.type = type;
        this.reader = reader;
    }

    byte[] write(Object value) throws IOException {
        ObjectWriter writer = writersByClass.get(value.getClass());
        if (writer == null) {
            writer = choose(value);
            writersByClass.put(value.getClass(), writer);
        }
        return writer.writeValueAsBytes(value);
    }

    private ObjectWriter choose(Object value) throws IOException {
        Class<?> runtimeClass = value.getClass();
        ObjectWriter declaredWriter = mapper.writerFor(type);
        if (writesAll(runtimeClass)) {
            return declaredWriter;
        }
        ObjectWriter runtimeWriter = mapper.writer();
        Trial runtimeTrial = trial(runtimeWriter, value);
        if (runtimeTrial.problem() == null) {
            return runtimeWriter;
        }
        // A mapper may reject unknown properties, or fail on one that the declared type does not have.
        if (!runtimeTrial.written() || trial(declaredWriter, value).problem() == null) {
            LOG.warn(
                    "payloads of {} are sent with the properties of {} only: {}",
                    runtimeClass.getName(),
                    type.toCanonical(),
                    runtimeTrial.problem());
            return declaredWriter;
        }
        return runtimeWriter;
    }

    /** Whether a writer for the declared type writes all properties of this class. */
    private boolean writesAll(Class<?> runtimeClass) throws IOException {
        return type.hasRawClass(runtimeClass)
                || type.isJavaLangObject()
                || type.isContainerType()
                || type.isReferenceType()
                || mapper.getSerializerProviderInstance().findTypeSerializer(type) != null;
    }

    /** @param problem why the payload could not be written or read back; null when it could */
    private record Trial(boolean written, @Nullable String problem) {}

    private Trial trial(ObjectWriter writer, Object value) throws IOException {
        boolean written = false;
        try {
            byte[] json = writer.writeValueAsBytes(value);
            written = true;
            reader.read(json);
            return new Trial(true, null);
        } catch (OutOfMemoryError e) {
            throw e; // not a problem of the payload class
        } catch (IOException
                | RuntimeException
                | Error e) { // a send must not fail because the sender cannot deserialize it
            if (!written && Jackson3Guard.isRefusal(e)) {
                throw e; // falling back to the declared type would drop the content
            }
            return new Trial(written, new Jackson2Mapper(mapper, mapper.reader()).describe(e));
        }
    }
}
