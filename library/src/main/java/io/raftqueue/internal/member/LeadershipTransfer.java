package io.raftqueue.internal.member;

import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Repeatedly requests a leadership transfer from the replica until the status shows the new leader. */
final class LeadershipTransfer {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Supplier<NodeStatus> currentStatus;
    private final Consumer<String> requestTransfer;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final String target;
    private final long deadline;
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    LeadershipTransfer(
            Supplier<NodeStatus> currentStatus,
            Consumer<String> requestTransfer,
            Clock clock,
            ScheduledExecutorService timer,
            String target,
            long deadline) {
        this.currentStatus = currentStatus;
        this.requestTransfer = requestTransfer;
        this.clock = clock;
        this.timer = timer;
        this.target = target;
        this.deadline = deadline;
    }

    CompletableFuture<Void> start() {
        NodeStatus status = currentStatus.get();
        MemberStatus next = status.members().stream()
                .filter(member -> member.id().equals(target))
                .findFirst()
                .orElse(null);
        if (next == null) {
            done.completeExceptionally(new MembershipException(Reason.UNKNOWN_MEMBER, "no member is called " + target));
        } else if (target.equals(status.leaderId())) {
            done.complete(null);
        } else if (status.leaderId() == null) {
            done.completeExceptionally(new NoLeaderException(
                    "not applied: there is no leader to transfer leadership from; the members will elect "
                            + "one automatically"));
        } else if (!status.id().equals(status.leaderId())) {
            reject("only the leader can transfer leadership, and the leader is " + status.leaderId()
                    + ": send the request there");
        } else if (!next.voter()) {
            reject(target + " is not a voter yet: retry when it has caught up");
        } else if (!next.reachable()) {
            reject(target + " is unreachable");
        } else {
            poll();
        }
        return done;
    }

    private void reject(String reason) {
        done.completeExceptionally(new MembershipException(Reason.CONFLICT, "nothing was changed: " + reason));
    }

    private void poll() {
        NodeStatus status = currentStatus.get();
        String leader = status.leaderId();
        if (target.equals(leader)) {
            done.complete(null);
        } else if (leader != null && !leader.equals(status.id())) {
            done.completeExceptionally(new MembershipException(
                    Reason.CONFLICT, leader + " was elected in the meantime: send the request there"));
        } else if (clock.nanoTime() - deadline >= 0) {
            done.completeExceptionally(new OutcomeUnknownException(
                    target + " did not become the leader in time, but still may; a retry is safe (" + status + ")"));
        } else {
            requestTransfer.accept(target);
            var unused = timer.schedule(this::poll, POLL_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
        }
    }
}
