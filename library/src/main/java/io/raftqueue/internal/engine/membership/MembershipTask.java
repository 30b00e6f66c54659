package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A join or removal in progress on the leader. Owned by the Raft thread. */
final class MembershipTask {
    /** Identifies a request. It has the same key when it is sent again. */
    record Key(UUID requester, long requestId) {}

    final Key key;
    final String replyTo;
    final Admin request;
    final long since;
    final long deadline;

    @Nullable
    UUID incarnation;

    @Nullable
    HelloResponse helloResponse;

    boolean contacted;
    long contactedAt;
    /** Whether a change was appended for it, committed or not. */
    boolean started;

    MembershipTask(Key key, String replyTo, Admin request, long now) {
        this.key = key;
        this.replyTo = replyTo;
        this.request = request;
        this.since = now;
        this.deadline = now + TimeUnit.MILLISECONDS.toNanos(request.timeoutMillis());
    }
}
