package io.raftqueue.internal.model.spi;

import io.raftqueue.NodeDirectory;
import java.util.List;
import java.util.function.Predicate;

/** A {@link NodeDirectory} that also reports what the released record {@link NodeDirectory.Stored} has no component for. */
public interface ExportSource {
    /** Receives each message, and whether it expires by the TTL of its queue instead of its own. */
    interface Sink {
        void accept(NodeDirectory.Stored message, boolean ttlFromQueue);
    }

    /** Like {@link NodeDirectory#messages}. */
    List<String> export(Predicate<String> queues, Sink sink);
}
