package io.raftqueue.spring.internal.outbox;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A row of the outbox table.
 *
 * @param orderKey shared by the rows that must be sent in order, or null
 * @param options the headers and send options as JSON, so that a new option needs no migration
 */
@SuppressWarnings("ArrayRecordComponent")
record OutboxRow(
        long seq,
        String id,
        String queue,
        @Nullable String orderKey,
        String contentType,
        byte[] payload,
        String options) {
    /** Not the application's mapper: its settings must not change a stored format. */
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    /** How the options of a row with a tenant begin. */
    static final String TENANT_PREFIX = "{\"tenantKey\":\"";

    /** The length of a {@linkplain #tenantKey(String) tenant key}: the prefix and a UUID. */
    static final int TENANT_KEY_LENGTH = TENANT_PREFIX.length() + 36;

    /**
     * The stored form of the options. Times are in ISO 8601.
     *
     * @param tenantKey a digest of the queue and the tenant, whose name is among the headers. It comes first and has a fixed
     *     length, so that SQL can select by tenant in a table that has no column for it, whatever its collation
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonPropertyOrder("tenantKey")
    record Options(
            @Nullable String tenantKey,
            @Nullable Map<String, String> headers,
            @Nullable String group,
            @Nullable String delay,
            @Nullable String timeToLive,
            int priority,
            @Nullable String name,
            boolean keepExisting,
            @Nullable String at) {}

    /** Messages of one name need an order too, or an older one could replace a newer one. */
    static @Nullable String orderKeyOf(String queue, SendOptions options) {
        if (options.group() != null) {
            return queue + " group " + options.group();
        }
        return options.name() == null ? null : queue + " name " + options.name();
    }

    /** Returns what the rows of one tenant in one queue share, from the start of their options; null without a tenant. */
    static @Nullable String tenantKey(String options) {
        return options.startsWith(TENANT_PREFIX) && options.length() >= TENANT_KEY_LENGTH
                ? options.substring(0, TENANT_KEY_LENGTH)
                : null;
    }

    static String toJson(String queue, SendOptions options) {
        String tenant = options.tenant();
        try {
            return JSON.writeValueAsString(new Options(
                    tenant == null
                            ? null
                            : UUID.nameUUIDFromBytes((queue + " " + tenant).getBytes(StandardCharsets.UTF_8))
                                    .toString(),
                    options.headers(),
                    options.group(),
                    Objects.toString(options.delay(), null),
                    Objects.toString(options.timeToLive(), null),
                    options.priority(),
                    options.name(),
                    options.keepExisting(),
                    Objects.toString(options.at(), null)));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the send options cannot be stored: " + e.getOriginalMessage(), e);
        }
    }

    /** @throws IllegalArgumentException if the row was edited into something invalid */
    SendOptions sendOptions() {
        try {
            Options stored = JSON.readValue(options, Options.class);
            return new SendOptions(
                    id,
                    Objects.requireNonNullElse(stored.headers(), Map.of()),
                    stored.group(),
                    stored.delay() == null ? null : Duration.parse(stored.delay()),
                    stored.timeToLive() == null ? null : Duration.parse(stored.timeToLive()),
                    stored.priority(),
                    stored.name(),
                    stored.keepExisting(),
                    stored.at() == null ? null : Instant.parse(stored.at()));
        } catch (JsonProcessingException | RuntimeException e) {
            throw new IllegalArgumentException("the column options is invalid: " + e.getMessage(), e);
        }
    }

    /** Returns the payload for the raw codec, which sends only the bytes, the content type and the headers. */
    EncodedMessage message() {
        return new EncodedMessage(seq, payload, contentType, Map.of(), Instant.EPOCH, null);
    }
}
