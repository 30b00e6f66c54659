package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.RawQueues.Change;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The actions on the tags of a queue, which are kept in its labels. */
final class TagActions {
    private static final String PREFIX = "tag:";
    private static final int MAX_TAGS = 50;
    private static final int MAX_KEY_LENGTH = 128;
    private static final int MAX_VALUE_LENGTH = 256;

    private TagActions() {}

    static CompletableFuture<Response> list(SqsRequest request) {
        return request.respond(request.current(request.queue()), queue -> {
            Map<String, String> tags = tags(queue);
            return new Struct().with(Field.TAGS, tags.isEmpty() ? null : tags);
        });
    }

    static CompletableFuture<Response> tag(SqsRequest request) {
        String name = request.queue();
        Map<String, String> tags = request.parameters().textMap(Field.TAGS);
        if (tags.isEmpty()) {
            throw Struct.missing(Field.TAGS);
        }
        var change = new Change(Map.of(), null, labels(tags), Set.of());
        request.describe(name, tags.keySet());
        return request.current(name).thenCompose(queue -> {
            var keys = new HashSet<>(tags(queue).keySet());
            keys.addAll(tags.keySet());
            checkCount(keys.size());
            return request.respond(request.queues().update(name, change));
        });
    }

    static CompletableFuture<Response> untag(SqsRequest request) {
        String name = request.queue();
        List<String> keys = request.parameters().texts(Field.TAG_KEYS);
        if (keys.isEmpty()) {
            throw Struct.missing(Field.TAG_KEYS);
        }
        Set<String> labels = keys.stream().map(TagActions::labelName).collect(Collectors.toSet());
        checkCount(labels.size());
        request.describe(name, keys);
        return request.respond(request.queues().update(name, new Change(Map.of(), null, Map.of(), labels)));
    }

    private static Map<String, String> tags(ReplicatedQueueStats queue) {
        var tags = new TreeMap<String, String>();
        queue.metadata().labels().forEach((name, value) -> {
            if (name.startsWith(PREFIX)) {
                tags.put(name.substring(PREFIX.length()), value);
            }
        });
        return tags;
    }

    /** Validates the tags, and returns them as labels. */
    static Map<String, String> labels(Map<String, String> tags) {
        checkCount(tags.size());
        var labels = new HashMap<String, String>();
        tags.forEach((key, value) -> {
            if (value.codePointCount(0, value.length()) > MAX_VALUE_LENGTH || !Text.isXml(value)) {
                throw invalid(key, "its value must have at most " + MAX_VALUE_LENGTH + " characters of XML 1.0");
            }
            labels.put(labelName(key), value);
        });
        return labels;
    }

    private static String labelName(String key) {
        if (key.isEmpty() || key.length() > MAX_KEY_LENGTH || !Text.isXml(key)) {
            throw invalid(key, "its key must have 1 to " + MAX_KEY_LENGTH + " characters of XML 1.0");
        }
        return PREFIX + key;
    }

    private static void checkCount(int count) {
        if (count > MAX_TAGS) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception("a queue has at most " + MAX_TAGS + " tags, not " + count);
        }
    }

    private static SqsException invalid(String key, String reason) {
        return SqsError.INVALID_PARAMETER_VALUE.exception("tag " + Uri.abbreviate(key) + " is invalid: " + reason);
    }
}
