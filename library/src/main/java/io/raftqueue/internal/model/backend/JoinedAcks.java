package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link QueueBackend#joinAcks}: holds a thread's acks back until its next other command, and passes them on
 * together. Fetches and returns are never held, because their order is decided under a lock. Thread-safe.
 *
 * @param <C> the type of the backend's calls
 */
public final class JoinedAcks<C> {
    @SuppressWarnings("ThreadLocalUsage") // the state is per backend
    private final ThreadLocal<@Nullable List<C>> held = new ThreadLocal<>();

    private final Consumer<List<C>> backend;

    /** @param backend queues calls in one step, so that they share a request and a log entry */
    public JoinedAcks(Consumer<List<C>> backend) {
        this.backend = backend;
    }

    public void during(Runnable submissions) {
        List<C> outer = held.get();
        List<C> calls = outer == null ? new ArrayList<>(2) : outer;
        held.set(calls);
        try {
            submissions.run();
        } finally {
            held.set(outer);
            flush(calls);
        }
    }

    public void submit(C call, Command command) {
        List<C> calls = held.get();
        if (calls == null) {
            backend.accept(List.of(call));
            return;
        }
        calls.add(call);
        if (!(command.unwrap() instanceof DeliveryCommand.Ack)) {
            flush(calls);
        }
    }

    /** Whether an ack of the current thread is being held back. */
    public boolean holdsAny() {
        List<C> calls = held.get();
        return calls != null && !calls.isEmpty();
    }

    private void flush(List<C> calls) {
        if (!calls.isEmpty()) {
            List<C> together = List.copyOf(calls);
            calls.clear();
            backend.accept(together);
        }
    }
}
