package io.raftqueue.internal.base.access;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.text.LargestUser;
import java.util.Arrays;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes from a refusal the queues and tenants that its caller may not see. Every interface applies it where an error leaves
 * the node, so the node's log and embedded callers keep the full text.
 *
 * <p>A refusal names a queue that the caller did not address in two ways. The queue of its {@link ErrorCause}, such as a
 * topic's subscriber, is visible with any role for that queue. The {@link LargestUser} comes with its size and its tenant,
 * and needs the role {@code browse}.
 *
 * @param roles whether the caller has a role for a queue
 */
public record VisibleNames(BiPredicate<ClientRole, String> roles) {
    public static final VisibleNames ALL = new VisibleNames((role, queue) -> true);

    /** Stands for a queue that the caller may not see. No queue can have this name. */
    public static final String HIDDEN = "(hidden)";

    /** Returns the name of the queue, or {@link #HIDDEN}. */
    public String queue(String queue) {
        return Arrays.stream(ClientRole.values()).anyMatch(role -> roles.test(role, queue)) ? queue : HIDDEN;
    }

    /** Returns the cause for this caller. Its tenant stays, because that is always the tenant of the caller's own message. */
    public @Nullable ErrorCause cause(@Nullable ErrorCause cause) {
        return cause == null || hiddenQueue(cause) == null
                ? cause
                : ErrorCause.of(cause.code(), HIDDEN, cause.tenant());
    }

    /** Returns the message of a refusal for this caller. */
    public String text(String text, @Nullable ErrorCause cause) {
        String shortened = LargestUser.hideUnless(queue -> roles.test(ClientRole.BROWSE, queue), text);
        String hidden = cause == null ? null : hiddenQueue(cause);
        // Only after these nouns, because the name of a queue may also be a word of the text.
        return hidden == null
                ? shortened
                : shortened.replaceAll(
                        "\\b(queue|subscriber|topic) " + Pattern.quote(hidden) + "(?!\\.?[\\w-])", "$1 " + HIDDEN);
    }

    /** A refusal for a missing role keeps its queue, which the caller has asked for and needs the role for. */
    private @Nullable String hiddenQueue(ErrorCause cause) {
        String queue = cause.queue();
        return queue == null
                        || cause.code() == ErrorCode.NOT_ALLOWED
                        || queue(queue).equals(queue)
                ? null
                : queue;
    }
}
