package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.TopicRefusals;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The message move tasks of SQS: redrives that empty a dead-letter queue.
 *
 * <p>Without a {@code DestinationArn}, each message returns to the queue that it came from. Messages that came from no current
 * source stay, and the task fails with {@code CouldNotDetermineMessageSource} after it has moved the others.
 */
final class MoveTaskActions {
    private static final int MAX_RATE = 500;
    private static final int MAX_RESULTS = 10;
    private static final String TASK_ID = "taskId";
    private static final String SOURCE_ARN = "sourceArn";

    private MoveTaskActions() {}

    static CompletableFuture<Response> start(SqsRequest request) {
        Struct parameters = request.parameters();
        String source = request.authorized(queueName(Field.SOURCE_ARN, parameters.required(Field.SOURCE_ARN)));
        String arn = parameters.text(Field.DESTINATION_ARN);
        String destination = arn == null || arn.isEmpty() ? null : queueName(Field.DESTINATION_ARN, arn);
        int rate = parameters.number(Field.MAX_NUMBER_OF_MESSAGES_PER_SECOND, 1, MAX_RATE, 0);
        return current(request, source).thenCompose(queue -> {
            List<String> origins = request.queues().allStats().stream()
                    .filter(each -> source.equals(each.settings().deadLetterQueue()))
                    .map(ReplicatedQueueStats::name)
                    .toList();
            List<String> targets = destination == null ? origins : List.of(destination);
            targets.forEach(target -> request.authorize(Operation.MANAGE, source, target));
            if (origins.isEmpty()) {
                throw SqsError.INVALID_PARAMETER_VALUE.exception(
                        "Source queue must be configured as a Dead Letter Queue.");
            } else if (source.equals(destination)) {
                throw SqsError.INVALID_PARAMETER_VALUE.exception("Source queue and destination queue must differ.");
            }
            request.describe(source, "to " + (destination == null ? "its sources" : destination));
            var start = new StartRedrive(
                    source,
                    false,
                    source,
                    destination == null,
                    targets,
                    List.of(),
                    null,
                    rate,
                    System.currentTimeMillis());
            return request.respond(
                    request.queues().startRedrive(start),
                    result -> new Struct().with(Field.TASK_HANDLE, handle(request, queue, started(result))));
        });
    }

    private static RedriveProgress started(Result result) {
        if (!(result instanceof Result.Refused refused)) {
            return ((Result.Redrives) result).redrives().get(0);
        }
        throw switch (refused.reason()) {
            case NO_SUCH_QUEUE -> notFound(Field.SOURCE_ARN);
            case QUEUE_REQUIRED -> notFound(Field.DESTINATION_ARN);
            case DEAD_LETTER_KIND ->
                SqsError.INVALID_PARAMETER_VALUE.exception(
                        "Source queue and destination queue must both be FIFO queues or both be standard queues.");
            case IS_TOPIC -> SqsError.INVALID_PARAMETER_VALUE.exception(TopicRefusals.describe(null, refused));
            case TOO_MANY_REDRIVES ->
                SqsError.INVALID_PARAMETER_VALUE.exception(
                        "There is already a task running. Only one active task is allowed for a source queue arn at a given time.");
            default -> new IllegalStateException("unexpected result of a redrive: " + result);
        };
    }

    static CompletableFuture<Response> list(SqsRequest request) {
        String source = request.authorized(
                queueName(Field.SOURCE_ARN, request.parameters().required(Field.SOURCE_ARN)));
        int max = request.parameters().number(Field.MAX_RESULTS, 1, MAX_RESULTS, 1);
        return request.respond(
                current(request, source),
                queue -> new Struct()
                        .with(
                                Field.RESULTS,
                                queue.redrives().stream()
                                        .filter(RedriveProgress::drainsQueue)
                                        .limit(max)
                                        .map(task -> describe(request, queue, task))
                                        .toList()));
    }

    private static Struct describe(SqsRequest request, ReplicatedQueueStats queue, RedriveProgress task) {
        String status = switch (task.state()) {
            case RUNNING, TARGET_FULL, DISK_FULL, HEAP_FULL -> "RUNNING";
            case COMPLETED -> "COMPLETED";
            case CANCELLED -> "CANCELLED";
            case TARGET_DELETED, ORIGIN_UNKNOWN -> "FAILED";
        };
        String failure = switch (task.state()) {
            case TARGET_DELETED -> SqsError.QUEUE_DOES_NOT_EXIST.code;
            case ORIGIN_UNKNOWN -> "CouldNotDetermineMessageSource";
            default -> null;
        };
        return new Struct()
                .with(Field.TASK_HANDLE, task.state().hasEnded() ? null : handle(request, queue, task))
                .with(Field.STATUS, status)
                .with(Field.FAILURE_REASON, failure)
                .with(Field.SOURCE_ARN, arn(request, queue.name()))
                .with(Field.DESTINATION_ARN, task.target() == null ? null : arn(request, task.target()))
                .with(Field.MAX_NUMBER_OF_MESSAGES_PER_SECOND, task.rate() == 0 ? null : task.rate())
                .with(Field.APPROXIMATE_NUMBER_OF_MESSAGES_MOVED, task.moved())
                .with(Field.APPROXIMATE_NUMBER_OF_MESSAGES_TO_MOVE, task.total())
                .with(Field.STARTED_TIMESTAMP, task.startedAtMillis());
    }

    static CompletableFuture<Response> cancel(SqsRequest request) {
        Map<String, String> handle = parseHandle(request.parameters().required(Field.TASK_HANDLE));
        String source = request.authorized(queueName(Field.TASK_HANDLE, handle.getOrDefault(SOURCE_ARN, "")));
        return current(request, source).thenCompose(queue -> {
            RedriveProgress task = queue.redrives().stream()
                    .filter(each -> taskId(queue, each).equals(handle.get(TASK_ID)))
                    .findFirst()
                    .orElseThrow(MoveTaskActions::noSuchTask);
            return request.respond(request.queues().cancelRedrive(source, task.id()), MoveTaskActions::cancelled);
        });
    }

    /** A cancelled task is no error, because an SDK repeats a request whose response was lost. */
    private static Struct cancelled(Result.Redrives result) {
        RedriveProgress task = result.redrives().stream().findFirst().orElseThrow(MoveTaskActions::noSuchTask);
        if (task.state() != RedriveProgress.State.CANCELLED) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception(
                    "Only a running task can be cancelled, and this one has ended.");
        }
        return new Struct().with(Field.APPROXIMATE_NUMBER_OF_MESSAGES_MOVED, task.moved());
    }

    /** Returns a handle in Amazon's form: JSON in Base64. */
    private static String handle(SqsRequest request, ReplicatedQueueStats queue, RedriveProgress task) {
        String text = JsonText.object(json -> {
            json.writeStringField(TASK_ID, taskId(queue, task));
            json.writeStringField(SOURCE_ARN, arn(request, queue.name()));
        });
        return Base64.getEncoder().encodeToString(text.strip().getBytes(StandardCharsets.UTF_8));
    }

    private static Map<String, String> parseHandle(String handle) {
        var members = new HashMap<String, String>();
        try {
            Json.object(Base64.getDecoder().decode(handle), (name, value) -> {
                if (!(name.equals(TASK_ID) || name.equals(SOURCE_ARN))
                        || !value.currentToken().isScalarValue()) {
                    throw new IOException("unexpected member");
                }
                members.put(name, value.getText());
            });
        } catch (IOException | IllegalArgumentException malformed) {
            throw invalid(Field.TASK_HANDLE);
        }
        return members;
    }

    /** Includes the queue's uid, so that a handle is not valid for a recreated queue. */
    private static String taskId(ReplicatedQueueStats queue, RedriveProgress task) {
        return UUID.nameUUIDFromBytes((queue.uid() + " " + task.id()).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    private static CompletableFuture<ReplicatedQueueStats> current(SqsRequest request, String source) {
        return request.readBarrier().thenApply(confirmed -> {
            ReplicatedQueueStats queue = request.queues().stats(source);
            if (queue == null) {
                throw notFound(Field.SOURCE_ARN);
            }
            return queue;
        });
    }

    private static String arn(SqsRequest request, String queue) {
        return Identifiers.queueArn(Identifiers.region(request.call()), queue);
    }

    private static String queueName(Field field, String arn) {
        if (!RedrivePolicy.isQueueArn(arn)) {
            throw invalid(field);
        }
        return Identifiers.queueName(arn);
    }

    private static SqsException invalid(Field field) {
        return SqsError.INVALID_PARAMETER_VALUE.exception("Value for parameter " + field.jsonName + " is invalid.");
    }

    private static SqsException notFound(Field field) {
        return SqsError.RESOURCE_NOT_FOUND.exception(
                "The resource that you specified for the " + field.jsonName + " parameter doesn't exist.");
    }

    private static SqsException noSuchTask() {
        return SqsError.RESOURCE_NOT_FOUND.exception("Task does not exist.");
    }
}
