package io.raftqueue.benchmark.bare;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;

/** Sends each body to its own log and to all followers at the same time, and commits it once a majority has stored it. */
final class BareLeader {
    private final List<Batcher> members = new ArrayList<>();

    @GuardedBy("this")
    private final Queue<Runnable> uncommitted = new ArrayDeque<>();

    @GuardedBy("this")
    private final long[] storedByMember;

    @GuardedBy("this")
    private long committed;

    /** @param followers each responds to bodies with the count of all that it has stored */
    BareLeader(Path log, List<Link> followers) throws IOException {
        storedByMember = new long[1 + followers.size()];
        members.add(BareLog.start(log, count -> stored(0, count)));
        for (Link follower : followers) {
            int member = members.size();
            members.add(follower.startWriter());
            follower.startReader(count -> stored(member, ByteBuffer.wrap(count).getLong()));
        }
    }

    synchronized void append(byte[] body, Runnable onCommit) {
        uncommitted.add(onCommit);
        members.forEach(member -> member.add(body));
    }

    private void stored(int member, long count) {
        commit(member, count).forEach(Runnable::run);
    }

    private synchronized List<Runnable> commit(int member, long count) {
        storedByMember[member] = count;
        long[] sorted = storedByMember.clone();
        Arrays.sort(sorted);
        List<Runnable> callbacks = new ArrayList<>();
        for (; committed < sorted[(sorted.length - 1) / 2]; committed++) {
            callbacks.add(uncommitted.remove());
        }
        return callbacks;
    }
}
