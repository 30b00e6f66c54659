package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jgroups.Message;
import org.jgroups.stack.Protocol;

/** Counts the outgoing messages in which {@link #TEXT} is readable, and the bytes of all. */
public class Wiretap extends Protocol {
    static final String TEXT = "a confidential order";

    final AtomicLong readable = new AtomicLong();
    final AtomicLong bytes = new AtomicLong();

    /** The threads that sent the readable messages. */
    final Set<String> threads = ConcurrentHashMap.newKeySet();

    @Override
    public Object down(Message message) {
        if (message.hasArray() && message.getLength() > 0) {
            bytes.addAndGet(message.getLength());
            if (new String(message.getArray(), message.getOffset(), message.getLength(), ISO_8859_1).contains(TEXT)) {
                readable.incrementAndGet();
                threads.add(Thread.currentThread().getName());
            }
        }
        return down_prot.down(message);
    }
}
