package io.raftqueue.spring.lifecycle;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import java.time.Duration;

/** A backlog that nobody reads until the traffic has ended. It is larger than a segment, so that a sealed file holds part of it. */
final class Archive {
    /** So many of the first messages lie in the first segment. */
    static final int SEALED = 20;

    private static final int MESSAGES = 40;
    private static final String PADDING = "x".repeat(500_000);

    private final Service service;
    private final RaftQueue<String> queue;

    Archive(Service service, RaftNode node) {
        this.service = service;
        this.queue = node.queue("archive", PayloadCodec.string());
    }

    /** Returns the text that begins this message, and occurs in no other. */
    static String beginning(int number) {
        return "archive/backlog/" + number + ";";
    }

    void fill() {
        for (int number = 0; number < MESSAGES; number++) {
            String payload = beginning(number) + PADDING;
            queue.send(payload);
            service.log(Kind.SENT, nameOf(payload), "");
        }
    }

    /** A message with a wrong payload is not reported as finished, and so remains outstanding. */
    void drain() throws InterruptedException {
        for (Delivery<String> next; (next = queue.lease(Duration.ZERO)) != null; next.ack()) {
            if (next.payload().endsWith(";" + PADDING)) {
                service.log(Kind.FINISHED, nameOf(next.payload()), "");
            }
        }
    }

    private static String nameOf(String payload) {
        return payload.substring(0, payload.indexOf(';'));
    }
}
