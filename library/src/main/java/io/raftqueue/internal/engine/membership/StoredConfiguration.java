package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.NodeIdentity;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import org.jspecify.annotations.Nullable;

/** Reads the membership from a data directory, before the node starts. */
public final class StoredConfiguration {
    private StoredConfiguration() {}

    /** Returns the latest configuration, or null if there is none. */
    public static @Nullable Configuration newest(SegmentedLog log) {
        return newest(log, 1);
    }

    /** Returns the latest configuration with at least this many members, or null if there is none. */
    static @Nullable Configuration newest(SegmentedLog log, int members) {
        StoredSnapshot snapshot = log.snapshot();
        Configuration newest = snapshot == null ? null : InternalEntryCodec.decode(snapshot.configuration());
        for (Entry entry : log.internalEntries(log.firstIndex(), log.lastIndex())) {
            Configuration configuration = InternalEntryCodec.decode(entry.payload());
            newest = configuration == null || configuration.members().size() < members ? newest : configuration;
        }
        return newest;
    }

    /** The node's own Raft address in the newest configuration. */
    public static String raftAddress(SegmentedLog log, NodeIdentity identity) {
        Configuration configuration = newest(log);
        Member self = configuration == null ? null : configuration.member(identity.incarnation());
        if (self == null) {
            throw new IllegalStateException("the directory of " + identity.name()
                    + " does not record its Raft address, because it was never a member: specify it");
        }
        return self.raftAddress();
    }
}
