package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;

/**
 * A jgroups-raft entry that keeps the index and the cluster time. It is never marked as internal, because {@code RAFT}
 * would parse it as a membership command of its own.
 */
final class StoredEntry extends LogEntry {

    final Entry entry;

    StoredEntry(Entry entry) {
        super(entry.term(), entry.payload());
        this.entry = entry;
    }

    static LogEntries wrap(List<Entry> entries) {
        var wrapped = new LogEntries();
        entries.forEach(entry -> wrapped.add(new StoredEntry(entry)));
        return wrapped;
    }

    static List<Entry> unwrap(LogEntries entries) {
        List<Entry> unwrapped = new ArrayList<>(entries.size());
        entries.forEach(wrapped -> unwrapped.add(((StoredEntry) wrapped).entry));
        return unwrapped;
    }
}
