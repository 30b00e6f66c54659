package io.raftqueue.internal.remote;

import io.raftqueue.internal.access.ClientRole;

/** The permissions of one client. */
public interface ClientPermissions {
    boolean allows(ClientRole role, String queue);
}
