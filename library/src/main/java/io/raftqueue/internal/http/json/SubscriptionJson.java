package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.Subscription;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.HeaderFilter.Match;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import io.raftqueue.internal.http.Uri;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes subscriptions, such as {@code {"queue":"billing","filter":{"type":["paid"]},"dropWhenFull":true}}. The
 * readers throw IOException for a wrong structure, and IllegalArgumentException for an invalid name or filter.
 */
public final class SubscriptionJson {
    /** The field with a list of subscriptions. */
    public static final String LIST = "subscriptions";

    /** What a listing adds. It is ignored, so that a listed subscription can be changed and sent back. */
    private static final Set<String> READ_ONLY =
            Set.of("published", "unmatched", "backlog", "forwarded", "dropped", "refused", "blocking", "dropping");

    private SubscriptionJson() {}

    /** The fields that have been read of one subscription. */
    private static final class Fields {
        private final Set<String> seen = new HashSet<>();
        private @Nullable String queue;
        private HeaderFilter filter = HeaderFilter.ALL;
        private boolean dropWhenFull;

        void read(String name, JsonParser value) throws IOException {
            checkFirst(name, seen);
            boolean isNull = value.currentToken() == JsonToken.VALUE_NULL;
            switch (name) {
                case "queue" -> queue = isNull ? null : readName(value);
                case "filter" -> filter = isNull ? HeaderFilter.ALL : readFilter(value);
                case "dropWhenFull" -> dropWhenFull = !isNull && Json.flag(name, value);
                default -> skip(name, value, "queue, filter, dropWhenFull");
            }
        }

        Subscription of(String subscriber) {
            return Subscription.of(subscriber).filter(FilterText.format(filter)).dropWhenFull(dropWhenFull);
        }
    }

    /** Reads the subscription of this queue. The body may be empty. */
    public static Subscription read(String queue, byte[] body) throws IOException {
        var fields = new Fields();
        if (!Json.isEmptyBody(body)) {
            Json.object(body, fields::read);
        }
        if (fields.queue != null && !fields.queue.equals(queue)) {
            throw new IOException("it names queue " + fields.queue + ", but the path names " + queue);
        }
        return fields.of(queue);
    }

    /** Reads an object with the field {@link #LIST}. */
    public static List<Subscription> readAll(byte[] body) throws IOException {
        List<Subscription> all = new ArrayList<>();
        Json.object(body, (name, value) -> {
            if (!name.equals(LIST)) {
                skip(name, value, LIST);
                return;
            }
            expect(JsonToken.START_ARRAY, LIST, value);
            while (value.nextToken() != JsonToken.END_ARRAY) {
                var fields = new Fields();
                members("a subscription", value, fields::read);
                if (fields.queue == null) {
                    throw new IOException("subscription " + (all.size() + 1) + " has no queue");
                }
                all.add(fields.of(fields.queue));
            }
        });
        return all;
    }

    private static String readName(JsonParser value) throws IOException {
        String name = Json.text("queue", value);
        if (name.equals(".") || name.equals("..")) {
            throw new IOException("queue name " + name + " is not usable: no URL can address it");
        }
        return name;
    }

    /** Reads a filter alone, and returns its conditions in the form of {@link FilterText}. */
    public static List<String> readFilter(byte[] json) throws IOException {
        try (JsonParser parser = Json.parser(json)) {
            parser.nextToken();
            HeaderFilter filter = readFilter(parser);
            Json.expectEnd(parser);
            return FilterText.format(filter);
        }
    }

    private static HeaderFilter readFilter(JsonParser filter) throws IOException {
        List<Term> terms = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        members("filter", filter, (header, value) -> {
            checkFirst(header, seen);
            int before = terms.size();
            if (value.currentToken() != JsonToken.START_ARRAY) {
                terms.add(readTerm(header, value));
                return;
            }
            while (value.nextToken() != JsonToken.END_ARRAY) {
                terms.add(readTerm(header, value));
            }
            if (terms.size() == before) {
                throw new IOException("header " + Uri.abbreviate(header)
                        + " has no values, so nothing would match; leave it out to accept any");
            }
        });
        return new HeaderFilter(terms);
    }

    /** Headers are text, so a number or a boolean stands for its spelling. */
    private static Term readTerm(String header, JsonParser value) throws IOException {
        if (value.currentToken().isScalarValue() && value.currentToken() != JsonToken.VALUE_NULL) {
            return new Term(header, Match.EQUALS, value.getText());
        }
        String operator = value.currentToken() == JsonToken.START_OBJECT ? value.nextFieldName() : null;
        Term term = null;
        if ("prefix".equals(operator)) {
            value.nextToken();
            term = new Term(header, Match.PREFIX, Json.text("prefix", value));
        } else if ("exists".equals(operator)) {
            value.nextToken();
            term = new Term(header, Json.flag("exists", value) ? Match.PREFIX : Match.ABSENT, "");
        }
        if (term == null || value.nextToken() != JsonToken.END_OBJECT) {
            throw new IOException("each condition for header " + Uri.abbreviate(header)
                    + " must be a value, {\"prefix\":\"eu-\"}, {\"exists\":true} or {\"exists\":false}");
        }
        return term;
    }

    private static void members(String name, JsonParser object, Json.Member reader) throws IOException {
        expect(JsonToken.START_OBJECT, name, object);
        while (object.nextToken() == JsonToken.FIELD_NAME) {
            String member = object.currentName();
            object.nextToken();
            reader.read(member, object);
        }
    }

    private static void expect(JsonToken token, String name, JsonParser value) throws IOException {
        if (value.currentToken() != token) {
            throw new IOException(name + " is " + Json.kind(value.currentToken()) + ", not " + Json.kind(token));
        }
    }

    private static void checkFirst(String name, Set<String> seen) throws IOException {
        if (!seen.add(name)) {
            throw new IOException(Uri.abbreviate(name) + " appears twice");
        }
    }

    private static void skip(String name, JsonParser value, String known) throws IOException {
        if (!READ_ONLY.contains(name)) {
            throw new IOException("field " + Uri.abbreviate(name) + " is not known here; known: " + known);
        }
        value.skipChildren();
    }

    /** Writes the fields of a subscription. */
    public static void write(JsonGenerator json, Subscription subscription) throws IOException {
        json.writeStringField("queue", subscription.queue());
        json.writeObjectFieldStart("filter");
        Map<String, List<Term>> byHeader = FilterText.parseAll(subscription.filter()).terms().stream()
                .collect(Collectors.groupingBy(Term::header, TreeMap::new, Collectors.toList()));
        for (Map.Entry<String, List<Term>> header : byHeader.entrySet()) {
            json.writeArrayFieldStart(header.getKey());
            for (Term term : header.getValue()) {
                writeTerm(json, term);
            }
            json.writeEndArray();
        }
        json.writeEndObject();
        json.writeBooleanField("dropWhenFull", subscription.dropWhenFull());
    }

    private static void writeTerm(JsonGenerator json, Term term) throws IOException {
        if (term.match() == Match.EQUALS) {
            json.writeString(term.value());
            return;
        }
        json.writeStartObject();
        if (term.value().isEmpty()) {
            json.writeBooleanField("exists", term.match() == Match.PREFIX);
        } else {
            json.writeStringField("prefix", term.value());
        }
        json.writeEndObject();
    }
}
