package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The actions that list queues: in the order of their names, and only those that the client has a role for. */
final class ListActions {
    private static final int MAX_RESULTS = 1_000;

    /** The rest of a token is the last name of its page. */
    private static final String TOKEN_PREFIX = "after-";

    private ListActions() {}

    static CompletableFuture<Response> queues(SqsRequest request) {
        String prefix = request.parameters().text(Field.QUEUE_NAME_PREFIX);
        return request.respond(
                request.readBarrier(),
                confirmed -> page(
                        request,
                        Field.QUEUE_URLS,
                        queue -> prefix == null || queue.name().startsWith(prefix)));
    }

    static CompletableFuture<Response> deadLetterSources(SqsRequest request) {
        return request.respond(
                request.current(request.queue()),
                target -> page(
                        request,
                        Field.SOURCE_QUEUE_URLS,
                        queue -> target.name().equals(queue.settings().deadLetterQueue())));
    }

    private static Struct page(SqsRequest request, Field field, Predicate<ReplicatedQueueStats> filter) {
        int max = request.parameters().number(Field.MAX_RESULTS, 1, MAX_RESULTS, MAX_RESULTS);
        String after = after(request.parameters());
        List<String> names = request.queues().allStats().stream()
                .filter(filter)
                .map(ReplicatedQueueStats::name)
                .filter(name -> name.compareTo(after) > 0 && request.maySee(name))
                .sorted()
                .toList();
        List<String> urls = names.stream()
                .limit(max)
                .map(name -> Identifiers.queueUrl(request.call(), name))
                .toList();
        return new Struct()
                .with(field, urls.isEmpty() && field == Field.QUEUE_URLS ? null : urls)
                .with(Field.NEXT_TOKEN, names.size() > max ? TOKEN_PREFIX + names.get(max - 1) : null);
    }

    private static String after(Struct parameters) {
        String token = parameters.text(Field.NEXT_TOKEN);
        if (token == null || token.isEmpty()) {
            return "";
        } else if (!token.startsWith(TOKEN_PREFIX) || !Name.isValid(token.substring(TOKEN_PREFIX.length()))) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception("NextToken must be that of the previous page");
        }
        return token.substring(TOKEN_PREFIX.length());
    }
}
