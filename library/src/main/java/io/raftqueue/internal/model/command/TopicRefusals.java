package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ReleasedPhrase;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The cause and the remedy of each refusal that {@linkplain Result.Refused#queue names a queue}. */
public final class TopicRefusals {
    private TopicRefusals() {}

    /**
     * Returns the message of the exception.
     *
     * @param topic the queue that was sent or subscribed to; null if it is not known
     */
    public static String describe(@Nullable String topic, Result.Refused refused) {
        String other = Objects.requireNonNull(refused.queue());
        String subscriber =
                "nothing was sent: subscriber " + other + (topic == null ? " of the topic" : " of topic " + topic);
        String message = "message " + (refused.at() + 1);
        return switch (refused.reason()) {
            case QUEUE_FULL ->
                subscriber + " is full"
                        + forTenant(refused.tenant())
                        + ", and all subscribers get a message or none; consume or purge its messages, raise its limit,"
                        + " or subscribe it with dropWhenFull and the same filter (\"queue status\" shows the whole command)";
            case TOO_LARGE ->
                subscriber + " accepts no message as large as " + message
                        + " (its setting maxMessageBytes); send a reference, or raise the limit";
            case EXPIRES_FIRST ->
                subscriber + " would let " + message + " expire before its delay ends; use a longer time to live or a"
                        + " shorter delay, in the send or in the subscriber's settings";
            case TOO_MANY_COPIES ->
                "nothing was sent: the messages for topic " + other
                        + ", multiplied by its subscriptions, are more than " + Subscriber.MAX_COPIES
                        + "; send them in smaller batches";
            case IS_TOPIC ->
                "nothing was changed: queue " + other + " is a topic, which forwards what it gets. It cannot be a"
                        + " subscriber, a dead-letter queue or the target of another queue's redrive, which could form"
                        + " a cycle; choose another queue, or remove its subscriptions";
            case IS_SUBSCRIBER ->
                "nothing was changed: queue " + topic + " subscribes to topic " + other + ", and a topic cannot be a"
                        + " subscriber, which could form a cycle; subscribe to topic " + other + " instead";
            case GETS_DEAD_LETTERS ->
                "nothing was changed: queue " + topic
                        + " cannot become a topic, because it is the dead-letter queue of queue " + other
                        + " or the target of its running redrive; change that first, or choose another name";
            case IN_USE ->
                "nothing was changed: queue " + other + " is in use. Messages were received from it, and as a topic it"
                        + " would give its consumers no more. Check the name; or convert it explicitly, which needs the"
                        + " role admin: convertToTopic in Java, POST /queues/" + other
                        + "/subscriptions:convert, or queue subscribe --convert";
            case TOO_MANY_SUBSCRIBERS ->
                "nothing was changed: topic " + other + " would have more than " + Subscriber.MAX_SUBSCRIBERS
                        + " subscriptions; remove one, or let several consumers share a queue";
            default -> throw new IllegalArgumentException(refused + " does not name a queue");
        };
    }

    private static String forTenant(@Nullable String tenant) {
        if (Result.Refused.NO_TENANT.equals(tenant)) {
            return " for such messages (tenantMaxMessages, " + ReleasedPhrase.NO_TENANT_FULL + ")";
        }
        return tenant == null ? "" : " for tenant " + tenant + " (tenantMaxMessages)";
    }
}
