package io.raftqueue.internal.spi;

import io.raftqueue.CancelResult;

/** The result of a cancellation by id, as JMX and the command line show it. */
public final class CancelText {

    private CancelText() {}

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
