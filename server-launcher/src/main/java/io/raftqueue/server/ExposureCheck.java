package io.raftqueue.server;

import io.raftqueue.internal.base.text.HostPort;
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
record ExposureCheck(SecuritySettings protection, String id, HostPort raft, Map<String, HostPort> members) {
    void checkRaft(String source, @Nullable HostPort address) {
        if (address != null && !protection.securesRaft() && !Settings.isLoopback(source, address)) {
            throw rejection(source, address, protection.tls() == null, false);
        }
    }

    void checkHttp(String source, HostPort address) {
        boolean secured = protection.securesRaft() && protection.access() != null;
        if (!secured && !Settings.isLoopback(source, address)) {
            throw rejection(source, address, protection.tls() == null, protection.access() == null);
        }
    }

    private CommandFailure rejection(String source, HostPort address, boolean noTls, boolean noAccess) {
        String prefix = source + "=" + address + " can be reached from other machines, ";
        if (!noTls && !noAccess) {
            return CommandFailure.usage(prefix
                    + "and -tls-mode=prefer accepts unauthenticated plaintext connections: add -insecure for the "
                    + "duration of the migration, or remove -tls-mode");
        }
        var missing = new ArrayList<String>();
        var remedy = new ArrayList<String>();
        if (noTls) {
            missing.add("-tls=certs/" + id + ".pem");
            remedy.add("  queue certs -cluster=queues " + nodes());
        }
        if (noAccess) {
            missing.add("-access=" + Settings.DEFAULT_ACCESS);
            remedy.add("  queue token ops admin");
        }
        String flags = String.join(" ", missing);
        remedy.add(0, "To secure this node, run");
        remedy.add("and start it with " + flags);
        return CommandFailure.usage(
                prefix + "and anyone who connects would have full access: add " + flags
                        + " (the commands at the end create " + (missing.size() == 1 ? "this file" : "these files")
                        + "), use a loopback address, or accept it with -insecure",
                List.copyOf(remedy));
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
