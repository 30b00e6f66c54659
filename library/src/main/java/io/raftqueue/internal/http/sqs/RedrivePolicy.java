package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import org.jspecify.annotations.Nullable;

/** The attribute {@code RedrivePolicy}: the settings {@code deadLetterQueue} and {@code maxDeliveries}. */
record RedrivePolicy(String targetArn, long maxReceiveCount) {
    private static final String TARGET = "deadLetterTargetArn";
    private static final String COUNT = "maxReceiveCount";
    private static final int MAX_COUNT = 1_000;
    private static final int DEFAULT_COUNT = 10;
    private static final int MAX_ARN_LENGTH = 256;

    /** Returns the policy of a queue, or null. A label keeps the ARN as it was given, so that it reads back equal. */
    static @Nullable RedrivePolicy of(ReplicatedQueueStats queue, String region) {
        String target = queue.settings().deadLetterQueue();
        if (target == null) {
            return null;
        }
        String given = QueueAttribute.REDRIVE_POLICY.label(queue);
        return new RedrivePolicy(
                Identifiers.queueName(given).equals(target) ? given : Identifiers.queueArn(region, target),
                queue.settings().get(Setting.MAX_DELIVERIES));
    }

    static RedrivePolicy parse(String json) {
        var members = new HashMap<String, String>();
        try {
            Json.object(json.getBytes(StandardCharsets.UTF_8), (name, value) -> {
                if (!(name.equals(TARGET) || name.equals(COUNT))
                        || !value.currentToken().isScalarValue()) {
                    throw new IOException("it takes only " + TARGET + " and " + COUNT);
                }
                members.put(name, value.getText());
            });
        } catch (IOException e) {
            throw invalid(Json.errorMessage(e));
        }
        String arn = members.get(TARGET);
        if (arn == null || !isQueueArn(arn)) {
            throw invalid(TARGET + " must be the QueueArn of a queue");
        }
        String count = members.get(COUNT);
        return new RedrivePolicy(
                arn,
                count == null
                        ? DEFAULT_COUNT
                        : Struct.number(COUNT, count, 1, MAX_COUNT, SqsError.INVALID_ATTRIBUTE_VALUE));
    }

    static boolean isQueueArn(String arn) {
        return arn.length() <= MAX_ARN_LENGTH && Text.isPrintable(arn) && Name.isValid(Identifiers.queueName(arn));
    }

    private static SqsException invalid(String reason) {
        return SqsError.INVALID_ATTRIBUTE_VALUE.exception("RedrivePolicy is invalid: " + reason);
    }

    String target() {
        return Identifiers.queueName(targetArn);
    }

    String toJson() {
        return JsonText.object(json -> {
            json.writeStringField(TARGET, targetArn);
            json.writeNumberField(COUNT, maxReceiveCount);
        });
    }
}
