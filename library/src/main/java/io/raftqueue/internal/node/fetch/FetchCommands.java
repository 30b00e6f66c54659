package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.Fetches.Fetch;
import io.raftqueue.internal.queue.Result;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the commands by which {@link WaitingCallers} take or lease messages of one queue, and reads their results. Each
 * command asks only for as much as there is memory for.
 */
final class FetchCommands {
    /** The most messages that one command asks for. */
    static final int LARGEST = 1_000;

    static final int LARGEST_BYTES = 4 << 20;

    /** Up to this many messages are read on the thread that brings the result. */
    private static final int FEW = 16;

    private final String queue;
    private final Asking how;
    private final LocalConsumers consumers;
    /** The format level of commands with a limit in bytes. */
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
     * @param there how many messages this member knows of; old members cannot limit the size of others
     * @param bytesThere the size of all messages in the queue that this member knows of
     * @return false when there is no memory: {@code callers} are told when some is free again
     */
    boolean submit(Fetch fetch, int wanted, long there, long bytesThere, WaitingCallers callers) {
        boolean bounded = consumers.backend.formatLevel() >= boundedLevel;
        int asked = bounded ? wanted : (int) Math.min(wanted, there);
        long one = Math.max(1, Math.min(consumers.largestMessage, bytesThere));
        long all = asked > there ? LARGEST_BYTES : Math.min(LARGEST_BYTES, bytesThere);
        long most = asked == 1 ? one : Math.max(one, all);
        long bytes = consumers.memory.reserve(one, most, callers);
        if (bytes == 0) {
            return false;
        }
        fetch.bytes = bytes;
        fetch.messages = bounded || bytes >= bytesThere ? asked : (int) Math.min(asked, bytes / one);
        long limit = bounded && fetch.messages > 1 ? bytes : 0;
        fetch.result = Calls.begin(() -> consumers.backend.submit(
                how.command(queue, fetch.messages, limit, consumers.backend),
                fetch.deadline,
                (@Nullable Result late) -> callers.answered(fetch, late)));
        return true;
    }

    /**
     * Reads the messages of a result at once, because the log does not keep removed ones for long. Never blocks.
     *
     * @param asked when the command was submitted
     */
    void read(Result result, long asked, Consumer<List<FetchedMessage>> then) {
        FetchedMessage.Run run = FetchedMessage.Run.of(result, asked);
        if (run == null) {
            then.accept(List.of()); // empty, or the queue is gone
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
