package io.raftqueue.internal.node;

import io.raftqueue.SendResult;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.stream.LongStream;

/** Converts the state machine's result of a send to return values. Throws if the send was rejected. */
final class SendResults {
    private SendResults() {}

    static List<Long> ids(ReplicatedNode node, String queue, Result result) {
        if (result instanceof Result.Sent sent) {
            return sent.count() == 1
                    ? List.of(sent.firstId())
                    : LongStream.range(sent.firstId(), sent.firstId() + sent.count())
                            .boxed()
                            .toList();
        } else if (result instanceof Result.SentEach sent) {
            return sent.ids();
        } else if (result instanceof Result.SentWithStatus sent) {
            return sent.outcomes().stream().map(Result.SendOutcome::id).toList();
        }
        throw node.refusals.of(queue, result);
    }

    /** The command must be one that reports outcomes, or that has no keys and no names. */
    static List<SendResult> of(ReplicatedNode node, String queue, Result result) {
        if (result instanceof Result.SentWithStatus sent) {
            return sent.outcomes().stream()
                    .map(each -> new SendResult(each.id(), status(each.kind()), each.replacedId(), each.leasedId()))
                    .toList();
        }
        return ids(node, queue, result).stream()
                .map(id -> new SendResult(id, SendResult.Status.STORED, 0, 0))
                .toList();
    }

    private static SendResult.Status status(Result.SendOutcome.Kind kind) {
        return switch (kind) {
            case STORED -> SendResult.Status.STORED;
            case REPLACED -> SendResult.Status.REPLACED;
            case KEPT -> SendResult.Status.KEPT;
            case DUPLICATE -> SendResult.Status.DUPLICATE;
        };
    }
}
