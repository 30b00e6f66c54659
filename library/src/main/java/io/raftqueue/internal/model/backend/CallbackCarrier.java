package io.raftqueue.internal.model.backend;

import java.util.concurrent.Executor;

/** A backend's thread that can run one callback of the application, once nothing else depends on that thread. */
public interface CallbackCarrier {
    /**
     * Offers a callback to this thread, which must be the calling one.
     *
     * @param here runs it on this thread, if that turns out to be free after its current task
     * @param elsewhere runs it otherwise
     * @return false if the thread declines it
     */
    boolean tryCarry(Runnable callback, Executor here, Executor elsewhere);
}
