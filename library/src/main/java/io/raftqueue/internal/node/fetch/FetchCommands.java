package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.Fetches.Fetch;
import io.raftqueue.internal.queue.Result;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the take and lease commands of {@link WaitingCallers}, and reads their results. Each command requests only as
 * much as the memory limit allows.
 */
final class FetchCommands {
    /** The maximum number of messages per command. */
    static final int LARGEST = 1_000;

    static final int LARGEST_BYTES = 4 << 20;

    /** Up to this many messages are read inline on the thread that delivers the result. */
    private static final int FEW = 16;

    private final String queue;
    private final Asking how;
    private final LocalConsumers consumers;
    /** The format level of commands with a byte limit. */
    private final int boundedLevel;

    FetchCommands(String queue, Asking how, LocalConsumers consumers) {
        this.queue = queue;
        this.how = how;
        this.consumers = consumers;

        this.boundedLevel = how.command(queue, 1, 1, consumers.backend).level();
    }

    /**
     * Reserves memory for a fetch of up to {@code wanted} messages, and submits its command.
     *
     * @param available the number of messages known to this member; older members cannot limit the size of any others
     * @param availableBytes the total size of the queue's messages known to this member
     * @return false if there is no memory; {@code callers} is notified when some is released
     */
    boolean submit(Fetch fetch, int wanted, long there, long bytesThere, WaitingCallers callers) {
        boolean bounded = consumers.backend.formatLevel() >= boundedLevel;
        int requested = bounded ? wanted : (int) Math.min(wanted, there);
        long one = Math.max(1, Math.min(consumers.largestMessage, bytesThere));
        long all = requested > there ? LARGEST_BYTES : Math.min(LARGEST_BYTES, bytesThere);
        long most = requested == 1 ? one : Math.max(one, all);
        long bytes = consumers.memory.reserve(one, most, callers);
        if (bytes == 0) {
            return false;
        }
        fetch.bytes = bytes;
        fetch.messages = bounded || bytes >= bytesThere ? requested : (int) Math.min(requested, bytes / one);
        long limit = bounded && fetch.messages > 1 ? bytes : 0;
        fetch.result = Calls.begin(() -> consumers.backend.submit(
                how.command(queue, fetch.messages, limit, consumers.backend),
                fetch.deadline,
                (@Nullable Result late) -> callers.answered(fetch, late)));
        return true;
    }

    /**
     * Reads a result's messages immediately, because the log retains removed messages only briefly. Never blocks.
     *
     * @param submittedAt when the command was submitted
     */
    void read(Result result, long submittedAt, Consumer<List<FetchedMessage>> then) {
        FetchedMessage.Run run = FetchedMessage.Run.of(result, submittedAt);
        if (run == null) {
            then.accept(List.of()); // the queue is empty or was deleted
            return;
        }
        List<FetchedMessage> atHand =
                run.count() <= FEW ? FetchedMessage.read(queue, run, consumers.backend, false) : List.of();
        if (atHand.isEmpty()) {
            consumers.readers.execute(() -> then.accept(FetchedMessage.read(queue, run, consumers.backend, true)));
        } else {
            then.accept(atHand);
        }
    }
}
