package io.raftqueue.internal.engine.replica;

import java.util.stream.Stream;

/** Work of several steps that a fault can interrupt. {@link DiskView} and the configurations show it. */
enum Activity {
    INSTALLATION,
    REPAIR,
    REJOIN,
    /** A change of the voters, by an operator or by the {@code voters} option. */
    SWAP,
    COMPACTION;

    /** A fault that happened while some member was in this activity. */
    record Interruption(Activity activity, NodeFault fault) {
        /** Returns all pairs. Each is feasible, because a fault may hit any member. */
        static Interruption[] all() {
            return Stream.of(Activity.values())
                    .flatMap(activity -> Stream.of(NodeFault.values()).map(fault -> new Interruption(activity, fault)))
                    .toArray(Interruption[]::new);
        }
    }
}
