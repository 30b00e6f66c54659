package io.raftqueue.internal.replica.runtime;

import io.raftqueue.Engine;
import io.raftqueue.internal.jgroups.stack.StackSource;
import io.raftqueue.internal.jgroups.stack.TestedVersion;
import io.raftqueue.internal.log.StoredEngine;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The engine that a node was asked to run.
 *
 * @param engine null for that of its directory
 * @param stack the user's own JGroups stack; null for none
 */
public record EngineChoice(
        @Nullable Engine engine, @Nullable StackSource stack) {

    /** A stack implies the jgroups-raft engine. */
    public EngineChoice {
        if (stack != null) {
            if (engine == Engine.BUILT_IN) {
                throw new IllegalStateException(
                        "the built-in engine uses no JGroups stack: leave the stack out, or choose the jgroups-raft engine");
            }
            engine = Engine.JGROUPS_RAFT;
        }
    }

    /** Refuses an unusable stack or release of jgroups-raft, before the directory is touched. */
    void check(boolean tls) throws IOException {
        if (engine == Engine.JGROUPS_RAFT) {
            TestedVersion.check();
        }
        if (stack != null) {
            stack.check(tls);
        }
    }

    /** Refuses the directory of a member, if its cluster runs something else. */
    void checkDirectory(Path directory, StoredEngine stored) {
        if (engine != null && engine != engineOf(stored)) {
            throw new IllegalStateException(
                    "data directory " + directory + " belongs to a cluster of the " + engineOf(stored)
                            + " engine, not of " + engine
                            + ": start it with that engine; to change engines, take a backup and restore it into a new directory");
        }
        if (engine == null && stored == StoredEngine.OWN_STACK) { // the shipped stack would lack its encryption
            throw new IllegalStateException(
                    "data directory " + directory
                            + " last ran on your own JGroups stack: give it again (-jgroups-stack, jgroupsStack(..) or jgroupsChannel(..)), or choose the shipped one with -engine=jgroups-raft");
        }
    }

    /** Returns what runs on a directory that has passed the checks. */
    StoredEngine resolve(StoredEngine stored) {
        if (stack != null) {
            return StoredEngine.OWN_STACK;
        }
        return (engine == null ? engineOf(stored) : engine) == Engine.BUILT_IN
                ? StoredEngine.BUILT_IN
                : StoredEngine.JGROUPS_RAFT;
    }

    static Engine engineOf(StoredEngine stored) {
        return stored == StoredEngine.BUILT_IN ? Engine.BUILT_IN : Engine.JGROUPS_RAFT;
    }
}
