package io.raftqueue.server;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.HostPort.Use;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.VoterCount;
import io.raftqueue.internal.engine.replica.runtime.OwnAddress;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The validated settings of a node.
 *
 * @param directory the path as given
 * @param raftBind the Raft listen address; null to use the advertised address
 * @param httpJoin HTTP address of a node whose cluster to join; null without -paddr
 * @param hosts host names that browsers may use for the HTTP address
 * @param members {@code id=host:port} of each initial member; empty without -members
 * @param voters 0 without -voters
 * @param electionTimeout null for the default
 * @param protection the TLS, access and JMX settings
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
        int voters,
        @Nullable Duration electionTimeout,
        TransportSettings transport,
        SecuritySettings protection) {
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
        OptionValue<String> id = OptionValue.text("id", flags.id, environment, "");
        if (id.value().isEmpty()) {
            throw CommandFailure.usage("-id is missing: every node needs a unique name, as in -id=node01");
        }
        if (!isId(id.value())) {
            throw CommandFailure.usage(id.source() + "=" + id.value()
                    + " is not a valid name: use 1 to 128 of the letters A-Z a-z, digits, dot, dash and "
                    + "underscore");
        }
        OptionValue<Boolean> leader = Flags.bool("leader", flags.leader, environment);
        OptionValue<String> paddr = OptionValue.text("paddr", flags.paddr, environment, "");
        OptionValue<String> members = OptionValue.text("members", flags.members, environment, "");
        checkBootstrapFlags(leader, paddr, members);

        Map<String, HostPort> membership = parseMembers(members);
        int voters = parseVoters(OptionValue.text("voters", flags.voters, environment, ""), members, membership.size());
        OptionValue<String> raddr = OptionValue.text("raddr", flags.raddr, environment, "");
        HostPort listed = membership.get(id.value());
        // With -voters, the nodes share one configuration, whose -raddr is meant for the unlisted ones.
        HostPort raft = voters > 0 && listed != null ? listed : raftAddress(raddr, members, listed);
        if (listed == null && !membership.isEmpty()) {
            checkUnlisted(id.value(), voters, raddr, members, membership.containsValue(raft));
        }
        OptionValue<String> rbind = OptionValue.text("rbind", flags.rbind, environment, "");
        HostPort raftBind =
                rbind.value().isEmpty() ? null : OptionValue.address(rbind.source(), rbind.value(), Use.BIND);
        OptionValue<String> haddr = OptionValue.text("haddr", flags.haddr, environment, DEFAULT_HADDR);
        HostPort http = OptionValue.address(haddr.source(), haddr.value(), Use.BIND);
        if (paddr.value().indexOf(',') >= 0) {
            throw CommandFailure.usage(paddr.source() + " takes one address: that of any node of the cluster");
        }
        HostPort httpJoin =
                paddr.value().isEmpty() ? null : OptionValue.address(paddr.source(), paddr.value(), Use.CONNECT);
        HostPort listening = raftBind == null ? raft : raftBind;
        if (listening.port() == http.port() && listening.host().equals(http.host())) {
            throw CommandFailure.usage(
                    "Raft and HTTP cannot share " + http + ": use another port for -raddr or -haddr");
        }
        SecuritySettings protection = SecuritySettings.of(flags, environment, id.value());
        if (!Flags.bool("insecure", flags.insecure, environment).value()) {
            var exposure = new ExposureCheck(protection, id.value(), raft, membership);
            exposure.checkRaft(raddr.source(), raft);
            exposure.checkRaft(rbind.source(), raftBind);
            exposure.checkHttp(haddr.source(), http);
        }
        String directory = directory(OptionValue.raw("dir", flags.dir, environment, "./data/" + id.value()));
        return new Settings(
                id.value(),
                leader.value(),
                directory,
                raft,
                raftBind,
                http,
                httpJoin,
                parseHosts(OptionValue.text("host", flags.host, environment, "")),
                membership.entrySet().stream()
                        .map(member -> member.getKey() + "=" + member.getValue())
                        .toList(),
                voters,
                electionTimeout(OptionValue.text("election-timeout", flags.electionTimeout, environment, "")),
                TransportSettings.of(flags, environment),
                protection);
    }

    private static @Nullable Duration electionTimeout(OptionValue<String> option) {
        return option.value().isEmpty()
                ? null
                : OptionValue.duration(
                        option.source(),
                        option.value(),
                        TimeLimits.MIN_ELECTION_TIMEOUT,
                        TimeLimits.MAX_ELECTION_TIMEOUT);
    }

    /** Whether this is a valid id. It also names the default directory, so {@code .} and {@code ..} are not allowed. */
    static boolean isId(String text) {
        return Name.isValid(text) && !text.equals(".") && !text.equals("..");
    }

    private static void checkBootstrapFlags(
            OptionValue<Boolean> leader, OptionValue<String> paddr, OptionValue<String> members) {
        if (leader.value() && !paddr.value().isEmpty()) {
            throw CommandFailure.usage(leader.source() + " starts a new cluster, " + paddr.source()
                    + " joins an existing one: remove one of them");
        }
        if (!members.value().isEmpty() && (leader.value() || !paddr.value().isEmpty())) {
            throw CommandFailure.usage(members.source()
                    + " lists the initial members and cannot be combined with -leader or -paddr: leave "
                    + (leader.value() ? leader.source() : paddr.source()) + " out");
        }
    }

    private static List<String> parseHosts(OptionValue<String> hosts) {
        if (hosts.value().isEmpty()) {
            return List.of();
        }
        List<String> names = List.of(hosts.value().split(",", -1));
        for (String name : names) {
            if (!HOST.matcher(name).matches()) {
                throw CommandFailure.usage(
                        hosts.source() + ": '" + name + "' is not a valid host name: use names without ports, as in "
                                + "-host=queue1.internal,queue.example.org");
            }
        }
        return names;
    }

    private static Map<String, HostPort> parseMembers(OptionValue<String> members) {
        Map<String, HostPort> parsed = new LinkedHashMap<>();
        if (members.value().isEmpty()) {
            return parsed;
        }
        for (String member : members.value().split("\\s*[,;]\\s*|\\s+", -1)) {
            int equals = member.indexOf('=');
            if (equals < 1 || !isId(member.substring(0, equals))) {
                throw CommandFailure.usage(members.source() + ": '" + member + "' is not a valid member: write "
                        + "node01=host1:3001,node02=host2:3001,node03=host3:3001");
            }
            HostPort address = OptionValue.address(members.source(), member.substring(equals + 1), Use.CONNECT);
            if (parsed.containsValue(address)) {
                throw CommandFailure.usage(
                        members.source() + ": two members have the address " + address + ": addresses must be unique");
            }
            if (parsed.put(member.substring(0, equals), address) != null) {
                throw CommandFailure.usage(members.source() + ": " + member.substring(0, equals)
                        + " is listed twice: member ids must be unique");
            }
        }
        if (parsed.size() > MAX_MEMBERS) {
            throw CommandFailure.usage(
                    members.source() + " has " + parsed.size() + " members: at most " + MAX_MEMBERS + " are supported");
        }
        return parsed;
    }

    private static int parseVoters(OptionValue<String> option, OptionValue<String> members, int listed) {
        int voters;
        try {
            voters = option.value().isEmpty() ? 0 : VoterCount.parse(option.source(), option.value());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(CommandFailure.oneLine(e));
        }
        if (voters > 0 && listed > 0 && listed != voters) {
            throw CommandFailure.usage(VoterCount.describeWrongList(option.source(), voters, members.source(), listed));
        }
        return voters;
    }

    private static void checkUnlisted(
            String id, int voters, OptionValue<String> raddr, OptionValue<String> members, boolean addressIsListed) {
        String unlisted = members.source() + " does not include " + id;
        if (voters == 0) {
            throw CommandFailure.usage(
                    unlisted
                            + ": correct -id or the list, or set -voters on every node, so that further nodes join as standbys");
        }
        if (raddr.value().isEmpty()) {
            throw CommandFailure.usage(
                    unlisted + ", so it needs -raddr: the address at which the other members reach it");
        }
        if (addressIsListed) {
            throw CommandFailure.usage(unlisted + ", but gives " + raddr.source() + "=" + raddr.value()
                    + " to another node: use that node's id, or another address");
        }
    }

    private static HostPort raftAddress(
            OptionValue<String> raddr, OptionValue<String> members, @Nullable HostPort listed) {
        if (raddr.value().isEmpty()) {
            return listed != null ? listed : OptionValue.address(raddr.source(), DEFAULT_RADDR, Use.CONNECT);
        }
        HostPort configured = OptionValue.address(raddr.source(), raddr.value(), Use.CONNECT);
        if (listed != null && !listed.equals(configured)) {
            throw CommandFailure.usage(raddr.source() + "=" + configured + " is not this node's address in "
                    + members.source() + ", which is " + listed + ": leave " + raddr.source()
                    + " out, or use -rbind=" + configured + " to listen there");
        }
        return configured;
    }

    /** Whether only this machine can reach the address. An empty host means all interfaces, so it never is. */
    static boolean isLoopback(String source, HostPort address) {
        if (address.host().isEmpty()) {
            return false;
        }
        try {
            return Stream.of(
                            InetAddress.getAllByName(resolveOwn(source, address).getHostString()))
                    .allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException e) {
            throw unknownHost(source, address);
        }
    }

    /** Resolves an address of this node, and waits briefly if its host is not known yet. */
    static InetSocketAddress resolveOwn(String source, HostPort address) {
        InetAddress resolved = OwnAddress.SYSTEM.await(address);
        if (resolved == null) {
            throw unknownHost(source, address);
        }
        return new InetSocketAddress(resolved, address.port());
    }

    private static CommandFailure unknownHost(String source, HostPort address) {
        return CommandFailure.runtime("the host of " + source + "=" + address
                + " cannot be resolved: check the name and this machine's DNS configuration");
    }

    /**
     * Normalizes the directory: the shell does not expand {@code -dir=~/queue}, and a file with Windows line endings
     * adds a carriage return. If a directory with the literal name exists, it is used instead, because it may hold the
     * node's data.
     */
    private static String directory(OptionValue<String> configured) {
        String literal = configured.value();
        checkPath(literal);
        String normalized = OptionValue.expandHome(literal.strip());
        if (!normalized.equals(literal) && isDirectory(Path.of(literal))) {
            LOG.warn(
                    "{}: using the existing directory named \"{}\" instead of {}",
                    configured.source(),
                    literal.replace("\r", "\\r"),
                    normalized);
            return literal;
        }
        return normalized;
    }

    private static boolean isDirectory(Path path) {
        try {
            return PortableFiles.is(path, BasicFileAttributes::isDirectory);
        } catch (AccessDeniedException e) {
            return false; // the working directory may be another user's, as with sudo
        } catch (IOException e) {
            throw CommandFailure.runtime(
                    "cannot tell whether " + path + " holds this node's data: " + CommandFailure.oneLine(e));
        }
    }

    private static void checkPath(String directory) {
        try {
            Path unused = Path.of(directory);
        } catch (InvalidPathException e) {
            throw CommandFailure.runtime(
                    "-dir=" + directory + " is not a valid path (" + e.getReason() + "): use another directory");
        }
    }

    /** Returns the host names that browsers may use: those of -host, and the advertised one. */
    String[] browserNames() {
        String known = advertisedHttp().host();
        return Stream.concat(
                        hosts.stream(),
                        Stream.of(known).filter(host -> HOST.matcher(host).matches()))
                .distinct()
                .toArray(String[]::new);
    }

    /**
     * Returns the host that other machines use for this one, even if HTTP listens only on loopback, as behind a proxy.
     */
    String externalHost() {
        return isLoopback("-haddr", http) ? raft.host() : advertisedHttp().host();
    }

    /**
     * Returns the HTTP address for clients. If HTTP listens on all interfaces, the host is that of the Raft address.
     */
    HostPort advertisedHttp() {
        return http.host().isEmpty() ? new HostPort(raft.host(), http.port()) : http;
    }

    /** Returns the request body for {@code POST /join}. */
    String joinBody() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", id)
                .put("address", raft.toString())
                .toString();
    }
}
