package io.raftqueue.internal.node;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import io.raftqueue.MessageOutcome;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.ContentTypes;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.AbstractMap;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The public view of an outcome. It is also a map with the fields of the HTTP API, so that a controller can return it to a
 * mapper that ignores Jackson's annotations, such as Gson.
 */
final class ReportedOutcome extends AbstractMap<String, Object> implements MessageOutcome {

    /** Reads decimals exactly, so that they are written again as they were. */
    private static final ObjectReader ANY_JSON = new ObjectMapper()
            .readerFor(Object.class)
            .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS, DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private final String queue;
    private final StoredOutcome stored;
    private final State state;

    /** Its result or error text. */
    private final @Nullable MessageBody body;

    private final @Nullable MessageBody progress;
    private final DefaultResultCodecs codecs;

    private ReportedOutcome(String queue, OutcomeSource.Report report, State state, DefaultResultCodecs codecs) {
        this.queue = queue;
        this.stored = report.outcome();
        this.state = state;
        this.body = report.body();
        this.progress = report.progress();
        this.codecs = codecs;
    }

    /**
     * @param supported whether all members can keep outcomes
     * @throws IllegalArgumentException if the queue cannot tell
     */
    static MessageOutcome of(String queue, OutcomeSource.Report report, boolean supported, DefaultResultCodecs codecs) {
        StoredOutcome.Attempts attempts = report.outcome().attempts();
        State state = switch (attempts == null ? report.outcome().kind() : OutcomeKind.of(attempts.state())) {
            case READY -> State.READY;
            case LEASED -> State.LEASED;
            case DELAYED -> State.DELAYED;
            case FAILED, REJECTED, EXPIRED_AS_DEAD_LETTER, REDRIVEN -> State.DEAD;
            case DONE -> State.DONE;
            case EXPIRED -> State.EXPIRED;
            case CANCELLED -> State.CANCELLED;
            case TAKEN, MOVED -> State.TAKEN;
            case UNKNOWN -> State.UNKNOWN;
            case NOT_KEPT ->
                throw new IllegalArgumentException(
                        "queue " + queue + " does not keep outcomes: set its keepOutcomes to a duration, such as 1h"
                                + (!supported ? ", once every member runs a release that has outcomes (0.5.0)" : ""));
            case FORWARDED ->
                throw new IllegalArgumentException(
                        "queue " + queue
                                + " is a topic, and a forwarded send has no outcome: each subscriber has a copy with an id of its own; look it up in a subscriber by its key");
        };
        return new ReportedOutcome(queue, report, state, codecs);
    }

    @Override
    public State state() {
        return state;
    }

    @Override
    public boolean isCancelled() {
        return state == State.CANCELLED || stored.hasCancelledLease();
    }

    @Override
    public long id() {
        return stored.id();
    }

    @Override
    public <R> @Nullable R result(Class<R> type) {
        return result(codecs.forReading(type, body));
    }

    @Override
    public <R> @Nullable R result(PayloadCodec<R> codec) {
        return state == State.DONE && body != null
                ? AckResults.decode("result", queue, FetchedMessage.encoded(id(), body), codec)
                : null;
    }

    @Override
    public @Nullable String error() {
        return state == State.DEAD && body != null
                ? new String(body.payload(), StandardCharsets.UTF_8)
                : stored.kind().defaultError();
    }

    @Override
    public <R> @Nullable R progress(Class<R> type) {
        return progress(codecs.forReading(type, progress));
    }

    @Override
    public <R> @Nullable R progress(PayloadCodec<R> codec) {
        return progress == null
                ? null
                : AckResults.decode("progress", queue, FetchedMessage.encoded(id(), progress), codec);
    }

    @Override
    public int deliveryCount() {
        return stored.attempts() == null ? 0 : stored.attempts().deliveries();
    }

    @Override
    public @Nullable String lastError() {
        return isPending() && body != null ? new String(body.payload(), StandardCharsets.UTF_8) : null;
    }

    @Override
    public @Nullable String movedTo() {
        return stored.movedTo();
    }

    @Override
    public long movedId() {
        return stored.movedId();
    }

    /** What Jackson 2 and 3 write, for example when a controller returns this outcome: the fields of the HTTP API. */
    @JsonValue
    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("state", state.name().toLowerCase(Locale.ROOT));
        if (id() != 0) {
            json.put("id", Long.toString(id()));
        }
        String error = error();
        if (error != null) {
            json.put("error", error);
        }
        String movedTo = movedTo();
        if (movedTo != null) {
            json.put("movedTo", movedTo);
            json.put("movedId", Long.toString(movedId()));
        }
        if (state == State.DONE && body != null) {
            json.put("contentType", body.contentType());
            add("result", body, json);
        }
        if (deliveryCount() > 0) {
            json.put("deliveryCount", deliveryCount());
        }
        String lastError = lastError();
        if (lastError != null) {
            json.put("lastError", lastError);
        }
        if (stored.hasCancelledLease()) {
            json.put("cancelled", true);
        }
        if (progress != null) {
            add("progress", progress, json);
        }
        return json;
    }

    private static void add(String field, MessageBody value, Map<String, Object> json) {
        if (!embed(field, value, json)) {
            json.put(field + "Base64", Base64.getEncoder().encodeToString(value.payload()));
        }
    }

    /** Adds a value that is JSON or text. Returns false for any other, also if it is not what its content type says. */
    private static boolean embed(String field, MessageBody result, Map<String, Object> json) {
        try {
            if (ContentTypes.isJson(result.contentType())) {
                json.put(field, ANY_JSON.readValue(result.payload()));
            } else if (ContentTypes.isUtf8Text(result.contentType())) {
                json.put(
                        field,
                        StandardCharsets.UTF_8
                                .newDecoder()
                                .decode(ByteBuffer.wrap(result.payload()))
                                .toString());
            }
            return json.containsKey(field);
        } catch (IOException | NumberFormatException malformed) {
            return false;
        }
    }

    @Override
    public Set<Entry<String, Object>> entrySet() {
        return Collections.unmodifiableMap(toJson()).entrySet();
    }

    /** The fields do not name the queue, so equal maps may be the outcomes of different messages. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ReportedOutcome that
                && queue.equals(that.queue)
                && stored.equals(that.stored)
                && Objects.equals(body, that.body);
    }

    @Override
    public int hashCode() {
        return Objects.hash(queue, stored);
    }

    @Override
    public String toString() {
        return "message " + id() + " of queue " + queue + ": " + state.name().toLowerCase(Locale.ROOT)
                + (movedTo() == null ? "" : ", now message " + movedId() + " of queue " + movedTo());
    }
}
