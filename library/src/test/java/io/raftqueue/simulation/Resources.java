package io.raftqueue.simulation;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/** Closes what a test has opened, in reverse order. Several {@code @AutoClose} fields have no defined order. */
@SuppressWarnings("try") // a resource may throw InterruptedException
public final class Resources implements AutoCloseable {
    private final Deque<AutoCloseable> open = new ConcurrentLinkedDeque<>();

    public <T extends AutoCloseable> T add(T resource) {
        open.push(resource);
        return resource;
    }

    @Override
    public void close() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }
}
