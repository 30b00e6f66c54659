package io.raftqueue.internal.http.auth;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The identity and permissions of a request's caller.
 *
 * @param client null if no valid token was presented
 * @param unrestricted whether the caller has full access, because tokens are not enforced
 * @param authError why authentication failed, for the error message
 * @param onUnenforced runs when a check passes only because tokens are not enforced
 * @param onRefused gets the missing role and the queue of each check that fails
 */
public record Principal(
        @Nullable Client client,
        boolean unrestricted,
        String authError,
        Runnable onUnenforced,
        BiConsumer<ClientRole, String> onRefused) {
    public static final Principal UNRESTRICTED = new Principal(null, true, "");

    Principal(@Nullable Client client, boolean unrestricted, String authError) {
        this(client, unrestricted, authError, () -> {}, (role, queue) -> {});
    }

    /** Returns the principal of the same request after it was authenticated again. */
    Principal withClient(@Nullable Client other, String otherAuthError) {
        return new Principal(other, unrestricted, otherAuthError, onUnenforced, onRefused);
    }

    /** Whether the caller is unauthenticated, in which case the server spends few resources on the request. */
    public boolean isUnauthenticated() {
        return !unrestricted && client == null;
    }

    public String name() {
        return client == null ? "-" : client.name();
    }

    /** Whether the caller may see more than the node's basic health. */
    public boolean seesDetails() {
        return unrestricted || (client != null && client.maySomewhere(ClientRole.BROWSE));
    }

    /** For filtering what the caller sees. Use {@link #admits} if a missing role rejects the request. */
    public boolean may(ClientRole role, String queue) {
        return unrestricted || (client != null && client.may(role, queue));
    }

    /** Returns what a refusal may tell this caller. */
    public VisibleNames visibleNames() {
        return new VisibleNames(this::may);
    }

    /** Whether the caller has this role for all queues and for the node itself. */
    public boolean mayEverywhere(ClientRole role) {
        return unrestricted || (client != null && client.mayEverywhere(role));
    }

    /** Whether a request that needs one of these roles for the queue is served. A refusal is written to the audit log. */
    public boolean admits(String queue, ClientRole... sufficient) {
        for (ClientRole role : sufficient) {
            if (client != null && client.may(role, queue)) {
                return true;
            }
        }
        if (unrestricted) {
            onUnenforced.run();
        } else {
            onRefused.accept(sufficient[0], queue);
        }
        return unrestricted;
    }

    /** Rejects the request with 403 if the caller lacks this role for the queue. */
    public void check(ClientRole role, String queue) {
        if (!admits(queue, role)) {
            throw forbidden(role, queue);
        }
    }

    /** Whether the token alone would authorize this request. */
    boolean satisfies(Permission permission, Uri uri) {
        try {
            new Principal(client, false, authError).check(permission, uri);
            return true;
        } catch (Problem.Rejection rejection) {
            return false;
        }
    }

    /** Rejects the request with 401 or 403 if the caller may not make it. {@link AccessControl} audits that rejection. */
    public void check(Permission permission, Uri uri) {
        ClientRole role = permission.role();
        if (!permission.requiresToken() || unrestricted) {
            return;
        }
        if (client == null) {
            String roleName = role == null ? "send" : role.word();
            throw Problem.NO_TOKEN.reject(authError + ": this needs " + (role == null ? "a role" : "role " + roleName)
                    + "; \"queue token NAME " + roleName
                    + "\" on a node creates a token, to send as \"Authorization: Bearer TOKEN\"");
        }
        if (role == null) {
            return;
        }
        switch (permission.scope()) {
            case ANY_CLIENT -> {}
            case QUEUE_IN_PATH -> require(role, uri.path().get(1));
            case NAMED_QUEUE -> require(role, permission.queue());
            case ANY_QUEUE -> {
                if (!client.maySomewhere(role)) {
                    throw forbidden(role, null, "some queue");
                }
            }
            case ALL_QUEUES -> {
                if (!client.mayEverywhere(role)) {
                    throw forbidden(role, null, "all queues");
                }
            }
        }
    }

    private void require(ClientRole role, String queue) {
        if (!may(role, queue)) {
            throw forbidden(role, queue);
        }
    }

    /** Returns the rejection for a caller that lacks this role for this queue. */
    public Problem.Rejection forbidden(ClientRole role, String queue) {
        return forbidden(role, Name.isValid(queue) ? queue : null, "queue " + Uri.abbreviate(queue));
    }

    private Problem.Rejection forbidden(ClientRole role, @Nullable String queue, String scope) {
        return Problem.NOT_ALLOWED.reject(
                ErrorCause.of(ErrorCode.NOT_ALLOWED, queue),
                "this needs role " + role.word() + " for " + scope + ", and client " + name()
                        + " has only: " + (client == null ? "nothing" : client.allowed())
                        + "; to grant it, edit the client's line in the access file");
    }
}
