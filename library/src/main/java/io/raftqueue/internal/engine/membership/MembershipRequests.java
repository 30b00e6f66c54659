package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The joins and removals requested through this member. Resends them to the leader until it responds or the deadline
 * passes. {@link MembershipChanges} carries them out there. Owned by the Raft thread.
 */
public final class MembershipRequests {
    private static final long RESEND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Limited, because any peer can send such requests. */
    static final int MAX_PENDING = 256;

    /** The request id of a node that asks to join. Requests of members have larger ids. */
    public static final long SELF_JOIN_REQUEST_ID = 0;

    private static final long SELF_JOIN_MILLIS = TimeUnit.SECONDS.toMillis(10);

    private static final class Pending {
        final Admin request;
        final CompletableFuture<JoinOutcome> caller;
        final long since;
        final long deadline;
        final boolean wasMember;
        boolean sent;
        long sentAt;

        Pending(Admin request, CompletableFuture<JoinOutcome> caller, long since, long deadline, boolean wasMember) {
            this.request = request;
            this.caller = caller;
            this.since = since;
            this.deadline = deadline;
            this.wasMember = wasMember;
        }

        /**
         * A leader may hold a removal back until its timeout, so one that gets it late is given only the rest. That includes half of the
         * time that this node waits beyond the deadline, in which a new leader can still commit the change.
         */
        Admin requestAt(long now) {
            if (request.kind() == Admin.Kind.JOIN) {
                return request;
            }
            long millis = Math.min(request.timeoutMillis(), millisUntil(deadline + RESEND_NANOS / 2, now));
            return new Admin(
                    request.requestId(), request.kind(), request.id(), request.raftAddress(), request.force(), millis);
        }
    }

    private final Consensus consensus;
    private final BooleanSupplier hasLeader;
    private final ObjLongConsumer<Admin> toLeader;
    private final Supplier<String> state;
    private final Map<Long, Pending> pending = new LinkedHashMap<>();
    private long nextId;

    /**
     * @param firstId an id that no earlier run of this node used
     * @param hasLeader whether a leader is known
     * @param toLeader sends a request to the leader, at the given time
     */
    MembershipRequests(
            long firstId,
            Consensus consensus,
            BooleanSupplier hasLeader,
            ObjLongConsumer<Admin> toLeader,
            Supplier<String> state) {
        this.nextId = firstId;
        this.consensus = consensus;
        this.hasLeader = hasLeader;
        this.toLeader = toLeader;
        this.state = state;
    }

    /** Returns the request with which a node asks to be added. */
    static Admin selfJoin(LocalNode self) {
        return new Admin(
                SELF_JOIN_REQUEST_ID, Admin.Kind.JOIN, self.name(), self.raftAddress(), false, SELF_JOIN_MILLIS);
    }

    public void add(
            Admin.Kind kind,
            String id,
            String raftAddress,
            boolean force,
            CompletableFuture<JoinOutcome> caller,
            long deadline,
            long now) {
        if (pending.size() >= MAX_PENDING) {
            caller.completeExceptionally(new OverloadedException("not applied: " + pending.size()
                    + " joins and removals already wait on this node; retry later (" + state.get() + ")"));
            return;
        }
        long millis = millisUntil(deadline, now);
        long requestId = nextId++;
        pending.put(
                requestId,
                new Pending(
                        new Admin(requestId, kind, id, raftAddress, force, millis),
                        caller,
                        now,
                        deadline,
                        isMember(id)));
        tick(now);
    }

    private static long millisUntil(long deadline, long now) {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - now));
    }

    private boolean isMember(String id) {
        Configuration configuration = consensus.configuration();
        return configuration != null && configuration.members().stream().anyMatch(m -> m.id().equals(id));
    }

    void tick(long now) {
        for (Pending p : List.copyOf(pending.values())) {
            // The leader responds at the deadline. If it does not, this node fails the request a little later.
            if (now - p.deadline >= (p.sent ? RESEND_NANOS : 0)) {
                pending.remove(p.request.requestId());
                String message = describe(p.request) + " got no response from a leader within "
                        + TimeText.rounded(TimeUnit.NANOSECONDS.toMillis(now - p.since)) + "; repeating it is safe ("
                        + state.get()
                        + ")";
                // The leader may have started the change.
                p.caller.completeExceptionally(
                        p.sent ? new OutcomeUnknownException(message) : new NoLeaderException(message));
            } else if (hasLeader.getAsBoolean() && (!p.sent || now - p.sentAt >= RESEND_NANOS)) {
                p.sent = true;
                p.sentAt = now;
                toLeader.accept(p.requestAt(now), now);
            }
        }
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    public void leaderChanged(long now) {
        pending.values().forEach(p -> p.sentAt = now - RESEND_NANOS);
        tick(now);
    }

    void onResponse(AdminResponse response) {
        Pending p = pending.get(response.requestId());
        if (p == null || response.outcome() == AdminResponse.Status.TRY_AGAIN) {
            return; // tick() sends it again
        }
        pending.remove(response.requestId());
        switch (response.outcome()) {
            case DONE -> p.caller.complete(JoinOutcome.VOTER);
            case CATCHING_UP -> p.caller.complete(JoinOutcome.CATCHING_UP);
            case UNREACHABLE ->
                p.caller.completeExceptionally(new MembershipException(Reason.UNREACHABLE, response.text()));
            case UNKNOWN_MEMBER -> {
                if (p.wasMember) { // removed by a leader that stepped down before it could respond
                    p.caller.complete(JoinOutcome.VOTER);
                } else {
                    p.caller.completeExceptionally(new MembershipException(Reason.UNKNOWN_MEMBER, response.text()));
                }
            }
            case CHANGE_IN_PROGRESS -> p.caller.completeExceptionally(conflict(ErrorCode.CHANGE_IN_PROGRESS, response));
            case JOIN_CANCELLED -> p.caller.completeExceptionally(conflict(ErrorCode.JOIN_CANCELLED, response));
            default -> p.caller.completeExceptionally(conflict(ErrorCode.CONFLICT, response));
        }
    }

    private static MembershipException conflict(ErrorCode code, AdminResponse response) {
        return new MembershipException(Reason.CONFLICT, ErrorCause.of(code), response.text());
    }

    /** Converts the outcome of a request into the response for the requester. */
    static AdminResponse toResponse(long requestId, @Nullable JoinOutcome done, @Nullable Throwable failure) {
        if (failure == null) {
            return new AdminResponse(
                    requestId,
                    done == JoinOutcome.VOTER ? AdminResponse.Status.DONE : AdminResponse.Status.CATCHING_UP,
                    "");
        }
        String text = String.valueOf(failure.getMessage());
        if (failure instanceof MembershipException e) {
            return new AdminResponse(
                    requestId,
                    switch (e.errorCause().code()) {
                        case UNREACHABLE -> AdminResponse.Status.UNREACHABLE;
                        case NOT_FOUND -> AdminResponse.Status.UNKNOWN_MEMBER;
                        case CHANGE_IN_PROGRESS -> AdminResponse.Status.CHANGE_IN_PROGRESS;
                        case JOIN_CANCELLED -> AdminResponse.Status.JOIN_CANCELLED;
                        default -> AdminResponse.Status.CONFLICT;
                    },
                    text);
        }
        return new AdminResponse(requestId, AdminResponse.Status.TRY_AGAIN, text);
    }

    private static String describe(Admin request) {
        return request.kind() == Admin.Kind.JOIN
                ? "join of " + request.id() + " at " + request.raftAddress()
                : "removal of " + request.id();
    }

    /** Fails all requests at shutdown. The leader may still carry out those that were sent. */
    public void close(Supplier<? extends RuntimeException> notApplied) {
        new ArrayList<>(pending.values())
                .forEach(p -> p.caller.completeExceptionally(
                        p.sent
                                ? new OutcomeUnknownException(describe(p.request)
                                        + " was sent to the leader, but this node stopped before the "
                                        + "response; repeating it on another node is safe")
                                : notApplied.get()));
        pending.clear();
    }
}
