package io.raftqueue.internal.base.text;

/** The words that the messages about a lost majority share. */
public final class RecoveryAdvice {
    /** The first steps of a recovery. A node cannot tell whether stopping it deletes its directory. */
    public static final String STOP_ALL_NODES =
            "keep the remaining volumes (a Kubernetes Deployment deletes each with its pod), then stop all nodes";

    private RecoveryAdvice() {}
}
