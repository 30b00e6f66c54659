package io.raftqueue.internal.model.spi;

import io.raftqueue.CancelResult;

/** The result of a cancellation by id, as JMX and the command line show it. */
public final class CancelText {

    private CancelText() {}

    /** Whether a name that no message has may have been meant as an id. */
    public static boolean mayBeId(String name) {
        return name.matches("[1-9]\\d{0,17}");
    }

    public static String of(String queue, long id, CancelResult result) {
        return "message " + id + " of queue " + queue
                + switch (result) {
                    case REMOVED -> " is cancelled";
                    case MARKED -> " is cancelled, and stays leased until its handler stops";
                    case GONE -> " was not cancelled: it has already ended, or was never sent";
                    case DEAD -> " was not cancelled: it is a dead letter, which can be deleted";
                };
    }
}
