package io.raftqueue.internal.base.access;

/** A deny list of members whose certificates are still valid, for example because a key may be compromised. */
public interface RefusedMembers {
    /** Whether the member is denied. Thread-safe. */
    boolean refuses(String memberId);
}
