package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.access.Client;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import org.jspecify.annotations.Nullable;

/**
 * Who made a request, and what he may do.
 *
 * @param client null if he showed no valid token
 * @param free whether he may do everything, because tokens are not needed here, or not yet
 * @param flaw what is wrong with his token, or that there is none
 */
public record Principal(@Nullable Client client, boolean free, String flaw) {
    public static final Principal ANYBODY = new Principal(null, true, "");

    /** Whether nothing is known about him: nobody spends much on his requests. */
    public boolean isStranger() {
        return !free && client == null;
    }

    public String name() {
        return client == null ? "-" : client.name();
    }

    /** Whether he may hear more than whether the node is well. */
    public boolean seesDetails() {
        return free || (client != null && client.maySomewhere(ClientRole.BROWSE));
    }

    public boolean may(ClientRole role, String queue) {
        return free || (client != null && client.may(role, queue));
    }

    /** Whether he may do this with all queues, and with the node itself. */
    public boolean mayEverywhere(ClientRole role) {
        return free || (client != null && client.mayEverywhere(role));
    }

    /** Throws a refusal with 403 if he may not do this with the queue. */
    public void check(ClientRole role, String queue) {
        if (!may(role, queue)) {
            throw forbidden(role, "queue " + Uri.shortened(queue));
        }
    }

    /** Whether his token alone is enough for this request. */
    boolean meets(Permission permission, Uri uri) {
        try {
            new Principal(client, false, flaw).check(permission, uri);
            return true;
        } catch (Problem.Refusal refusal) {
            return false;
        }
    }

    /** Throws a refusal with 401 or 403 if he may not make this request. */
    public void check(Permission permission, Uri uri) {
        ClientRole role = permission.role();
        if (!permission.requiresToken() || free) {
            return;
        }
        if (client == null) {
            String word = role == null ? "send" : role.word();
            throw Problem.NO_TOKEN.refuse(flaw + ": this needs " + (role == null ? "a role" : "role " + word)
                    + "; \"queue token NAME " + word + "\" on a node makes a token, to send as"
                    + " \"Authorization: Bearer TOKEN\"");
        }
        if (role == null) {
            return;
        }
        switch (permission.scope()) {
            case ANY_CLIENT -> {}
            case QUEUE_IN_PATH -> check(role, uri.path().get(1));
            case NAMED_QUEUE -> check(role, permission.queue());
            case SOME_QUEUE -> {
                if (!client.maySomewhere(role)) {
                    throw forbidden(role, "some queue");
                }
            }
            case ALL_QUEUES -> {
                if (!client.mayEverywhere(role)) {
                    throw forbidden(role, "all queues");
                }
            }
        }
    }

    private Problem.Refusal forbidden(ClientRole role, String queue) {
        return Problem.NOT_ALLOWED.refuse("this needs role " + role.word() + " for " + queue + ", and client " + name()
                + " has only: " + (client == null ? "nothing" : client.allowed())
                + "; its line in the access file can be changed");
    }
}
