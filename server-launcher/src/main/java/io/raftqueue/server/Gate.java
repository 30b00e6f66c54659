package io.raftqueue.server;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rejects non-loopback addresses that are not secured, and explains how to secure them.
 *
 * @param members the members of -members, by id; empty without that flag
 */
record Gate(Protection protection, String id, HostPort raft, Map<String, HostPort> members) {
    void raft(String source, @Nullable HostPort address) {
        if (address != null && !protection.closesRaft() && !Settings.isLoopback(source, address)) {
            throw refusal(source, address, protection.tls() == null, false);
        }
    }

    void http(String source, HostPort address) {
        boolean closed = protection.closesRaft() && protection.access() != null;
        if (!closed && !Settings.isLoopback(source, address)) {
            throw refusal(source, address, protection.tls() == null, protection.access() == null);
        }
    }

    private CommandFailure refusal(String source, HostPort address, boolean noTls, boolean noAccess) {
        String reached = source + "=" + address + " can be reached from other machines, ";
        if (!noTls && !noAccess) {
            return CommandFailure.usage(reached
                    + "and -tls-mode=prefer accepts unauthenticated plaintext connections: add -insecure for the "
                    + "duration of the migration, or remove -tls-mode");
        }
        var missing = new ArrayList<String>();
        var cure = new ArrayList<String>();
        if (noTls) {
            missing.add("-tls=certs/" + id + ".pem");
            cure.add("  queue certs -cluster=queues " + nodes());
        }
        if (noAccess) {
            missing.add("-access=" + Settings.DEFAULT_ACCESS);
            cure.add("  queue token ops admin");
        }
        String flags = String.join(" ", missing);
        cure.add(0, "To secure this node, run");
        cure.add("and start it with " + flags);
        return CommandFailure.usage(
                reached + "and anyone who connects would have full access: add " + flags
                        + " (the commands at the end create " + (missing.size() == 1 ? "this file" : "these files")
                        + "), use a loopback address, or accept it with -insecure",
                List.copyOf(cure));
    }

    private String nodes() {
        Map<String, HostPort> known = members.isEmpty() ? Map.of(id, raft) : members;
        return known.entrySet().stream()
                .map(member -> member.getKey() + "=" + host(member.getValue()))
                .collect(Collectors.joining(" "));
    }

    /** Returns the host name that other machines use for this one. */
    private static String host(HostPort address) {
        try {
            return address.host().equals("localhost")
                    ? InetAddress.getLocalHost().getHostName()
                    : address.host();
        } catch (UnknownHostException e) {
            return address.host();
        }
    }
}
