package io.raftqueue.server;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.text.HostPort.Use;
import io.raftqueue.internal.text.Name;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checked settings of a node.
 *
 * @param directory the path as given
 * @param raftBind where to listen for Raft; null for the advertised address
 * @param httpJoin HTTP address of a node whose cluster to join; null without -paddr
 * @param hosts host names by which browsers may reach the HTTP address
 * @param members {@code id=host:port} of the fixed first membership; empty without -members
 * @param protection what keeps strangers out
 */
record Settings(
        String id,
        boolean leader,
        String directory,
        HostPort raft,
        @Nullable HostPort raftBind,
        HostPort http,
        @Nullable HostPort httpJoin,
        List<String> hosts,
        List<String> members,
        Protection protection) {
    static final String DEFAULT_RADDR = "localhost:3001";
    static final String DEFAULT_HADDR = "localhost:3000";
    static final String DEFAULT_ACCESS = "access.txt";

    private static final Logger LOG = LoggerFactory.getLogger(Settings.class);
    private static final int MAX_MEMBERS = 7;

    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._-]{1,253}");

    Settings {
        hosts = List.copyOf(hosts);
        members = List.copyOf(members);
    }

    /** @throws CommandFailure if settings are malformed or contradict each other */
    static Settings of(Flags flags, Map<String, String> environment) {
        Given<String> id = Given.text("id", flags.id, environment, "");
        if (id.value().isEmpty()) {
            throw CommandFailure.usage("-id is missing: every server needs a unique name, as in -id=node01");
        }
        if (!isId(id.value())) {
            throw CommandFailure.usage(id.source() + "=" + id.value()
                    + " cannot be a name: use 1 to 128 of the letters A-Z a-z, digits, dot, dash and underscore");
        }
        Given<Boolean> leader = Flags.bool("leader", flags.leader, environment);
        Given<String> paddr = Given.text("paddr", flags.paddr, environment, "");
        Given<String> members = Given.text("members", flags.members, environment, "");
        checkOneBeginning(leader, paddr, members);

        Map<String, HostPort> membership = parseMembers(members, id.value());
        Given<String> raddr = Given.text("raddr", flags.raddr, environment, "");
        HostPort raft = raftAddress(raddr, members, membership.get(id.value()));
        Given<String> rbind = Given.text("rbind", flags.rbind, environment, "");
        HostPort raftBind =
                rbind.value().isEmpty() ? null : Given.address(rbind.source(), rbind.value(), Use.TO_LISTEN);
        Given<String> haddr = Given.text("haddr", flags.haddr, environment, DEFAULT_HADDR);
        HostPort http = Given.address(haddr.source(), haddr.value(), Use.TO_LISTEN);
        if (paddr.value().indexOf(',') >= 0) {
            throw CommandFailure.usage(paddr.source() + " takes one address: that of any node of the cluster");
        }
        HostPort httpJoin = paddr.value().isEmpty() ? null : Given.address(paddr.source(), paddr.value(), Use.TO_REACH);
        HostPort listening = raftBind == null ? raft : raftBind;
        if (listening.port() == http.port() && listening.host().equals(http.host())) {
            throw CommandFailure.usage("Raft and HTTP cannot share " + http + ": give -raddr or -haddr another port");
        }
        Protection protection = Protection.of(flags, environment, id.value());
        if (!Flags.bool("insecure", flags.insecure, environment).value()) {
            var gate = new Gate(protection, id.value(), raft, membership);
            gate.raft(raddr.source(), raft);
            gate.raft(rbind.source(), raftBind);
            gate.http(haddr.source(), http);
        }
        String directory = directory(Given.asTyped("dir", flags.dir, environment, "./data/" + id.value()));
        return new Settings(
                id.value(),
                leader.value(),
                directory,
                raft,
                raftBind,
                http,
                httpJoin,
                parseHosts(Given.text("host", flags.host, environment, "")),
                membership.entrySet().stream()
                        .map(member -> member.getKey() + "=" + member.getValue())
                        .toList(),
                protection);
    }

    /** Whether this is a valid id. It also names the default directory, so {@code .} and {@code ..} are not allowed. */
    static boolean isId(String text) {
        return Name.isValid(text) && !text.equals(".") && !text.equals("..");
    }

    private static void checkOneBeginning(Given<Boolean> leader, Given<String> paddr, Given<String> members) {
        if (leader.value() && !paddr.value().isEmpty()) {
            throw CommandFailure.usage(leader.source() + " starts a new cluster, " + paddr.source()
                    + " joins an existing one: leave one of them out");
        }
        if (!members.value().isEmpty() && (leader.value() || !paddr.value().isEmpty())) {
            throw CommandFailure.usage(members.source() + " says who begins the cluster, so it goes with neither "
                    + "-leader nor -paddr: leave " + (leader.value() ? leader.source() : paddr.source()) + " out");
        }
    }

    private static List<String> parseHosts(Given<String> hosts) {
        if (hosts.value().isEmpty()) {
            return List.of();
        }
        List<String> names = List.of(hosts.value().split(",", -1));
        for (String name : names) {
            if (!HOST.matcher(name).matches()) {
                throw CommandFailure.usage(
                        hosts.source() + ": '" + name
                                + "' is no host name: write names without ports, as in -host=queue1.internal,queue.example.org");
            }
        }
        return names;
    }

    private static Map<String, HostPort> parseMembers(Given<String> members, String self) {
        Map<String, HostPort> parsed = new LinkedHashMap<>();
        if (members.value().isEmpty()) {
            return parsed;
        }
        for (String member : members.value().split("\\s*[,;]\\s*|\\s+", -1)) {
            int equals = member.indexOf('=');
            if (equals < 1 || !isId(member.substring(0, equals))) {
                throw CommandFailure.usage(members.source() + ": '" + member
                        + "' is no member: write node01=host1:3001,node02=host2:3001,node03=host3:3001");
            }
            HostPort address = Given.address(members.source(), member.substring(equals + 1), Use.TO_REACH);
            if (parsed.containsValue(address)) {
                throw CommandFailure.usage(members.source() + ": two members have the address " + address
                        + ": every member needs its own");
            }
            if (parsed.put(member.substring(0, equals), address) != null) {
                throw CommandFailure.usage(members.source() + ": " + member.substring(0, equals)
                        + " is there twice: every member needs its own name");
            }
        }
        if (parsed.size() > MAX_MEMBERS) {
            throw CommandFailure.usage(
                    members.source() + " has " + parsed.size() + " members: at most " + MAX_MEMBERS + " make sense");
        }
        if (!parsed.containsKey(self)) {
            throw CommandFailure.usage(members.source() + " does not name " + self
                    + ": the list is the same on every node and contains each of them");
        }
        return parsed;
    }

    private static HostPort raftAddress(Given<String> raddr, Given<String> members, @Nullable HostPort listed) {
        if (raddr.value().isEmpty()) {
            return listed != null ? listed : Given.address(raddr.source(), DEFAULT_RADDR, Use.TO_REACH);
        }
        HostPort given = Given.address(raddr.source(), raddr.value(), Use.TO_REACH);
        if (listed != null && !listed.equals(given)) {
            throw CommandFailure.usage(raddr.source() + "=" + given + " is not this node's address in "
                    + members.source() + ", which is " + listed + ": leave " + raddr.source()
                    + " out, or use -rbind=" + given + " to listen there");
        }
        return given;
    }

    /** Whether only this machine can reach the address. An empty host means all interfaces, so it never is. */
    static boolean isLoopback(String source, HostPort address) {
        if (address.host().isEmpty()) {
            return false;
        }
        try {
            for (InetAddress each : InetAddress.getAllByName(address.host())) {
                if (!each.isLoopbackAddress()) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException e) {
            throw CommandFailure.runtime("the host of " + source + "=" + address
                    + " cannot be resolved: correct the name, or make this machine's resolver know it");
        }
    }

    /**
     * The shell leaves {@code -dir=~/queue} as it is, and a file with Windows line ends adds a character. What was meant
     * counts, unless a directory has the odd name: it may have the node's data.
     */
    private static String directory(Given<String> given) {
        String typed = given.value();
        checkPath(typed);
        String meant = Given.atHome(typed.strip());
        if (!meant.equals(typed) && Files.isDirectory(Path.of(typed))) {
            LOG.warn(
                    "{}: uses the directory that is called \"{}\", because it exists, and not {}",
                    given.source(),
                    typed.replace("\r", "\\r"),
                    meant);
            return typed;
        }
        return meant;
    }

    private static void checkPath(String directory) {
        try {
            Path unused = Path.of(directory);
        } catch (InvalidPathException e) {
            throw CommandFailure.runtime(
                    "-dir=" + directory + " cannot be a directory (" + e.getReason() + "): give another path");
        }
    }

    /** The host names that browsers may use: those of -host, and the one that the other members use. */
    String[] browserNames() {
        String known = advertisedHttp().host();
        return Stream.concat(
                        hosts.stream(),
                        Stream.of(known).filter(host -> HOST.matcher(host).matches()))
                .distinct()
                .toArray(String[]::new);
    }

    /** How other machines reach this one, also if HTTP is for this one alone, as behind a proxy. */
    String hostForOthers() {
        return isLoopback("-haddr", http) ? raft.host() : advertisedHttp().host();
    }

    /** The HTTP address for clients. If that is all interfaces, it has the host that the other members use. */
    HostPort advertisedHttp() {
        return http.host().isEmpty() ? new HostPort(raft.host(), http.port()) : http;
    }

    /** What {@code POST /join} takes. */
    String joinBody() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", id)
                .put("address", raft.toString())
                .toString();
    }
}
