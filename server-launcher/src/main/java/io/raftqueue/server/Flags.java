package io.raftqueue.server;

import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;

/** The flags of a node. Flags that are not on the command line are read from the environment. */
final class Flags {
    static final String ENGINE_HELP = "The older name of -transport: built-in is direct, and jgroups-raft is jgroups.";

    static final String VARIABLE_PREFIX = "RAFTQUEUE_";
    /**
     * Matches Kubernetes service variables such as RAFTQUEUE_PORT, RAFTQUEUE_SERVICE_HOST and
     * RAFTQUEUE_HTTP_PORT_3000_TCP_ADDR.
     */
    private static final Pattern KUBERNETES_VARIABLE =
            Pattern.compile("([A-Z0-9_]+_)?(SERVICE_HOST|SERVICE_PORT[A-Z0-9_]*|PORT(_[0-9]+_[A-Z0-9_]+)?)");

    @Option(
            names = {"-id", "--id"},
            paramLabel = "NAME",
            description = "Unique name of this node. Required.")
    @Nullable
    String id;

    @Option(
            names = {"-leader", "--leader"},
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            converter = GoBoolean.class,
            description = "Bootstrap a new cluster with this node as its first member. Default: false.")
    @Nullable
    Boolean leader;

    @Option(
            names = {"-raddr", "--raddr"},
            paramLabel = "HOST:PORT",
            description = "Raft address advertised to the other members. Default: " + Settings.DEFAULT_RADDR + ".")
    @Nullable
    String raddr;

    @Option(
            names = {"-haddr", "--haddr"},
            paramLabel = "[HOST]:PORT",
            description = "HTTP listen address; :3000 binds all interfaces. Default: " + Settings.DEFAULT_HADDR + ".")
    @Nullable
    String haddr;

    @Option(
            names = {"-paddr", "--paddr"},
            paramLabel = "HOST:PORT",
            description = "Join the cluster of the node at this HTTP address.")
    @Nullable
    String paddr;

    @Option(
            names = {"-dir", "--dir"},
            paramLabel = "DIR",
            description = "Data directory. Default: ./data/NAME.")
    @Nullable
    String dir;

    @Option(
            names = {"-members", "--members"},
            paramLabel = "ID=HOST:PORT,...",
            description = "Initial members, identical on every node. Replaces -leader and -paddr.")
    @Nullable
    String members;

    @Option(
            names = {"-voters", "--voters"},
            paramLabel = "N",
            description =
                    "Keep 3, 5 or 7 voters, so that nodes can come and go; further nodes are standbys. Use the same value on every node.")
    @Nullable
    String voters;

    @Option(
            names = {"-rbind", "--rbind"},
            paramLabel = "[HOST]:PORT",
            description = "Raft listen address, if different from -raddr (containers, NAT).")
    @Nullable
    String rbind;

    @Option(
            names = {"-election-timeout", "--election-timeout"},
            paramLabel = "DURATION",
            description =
                    "How long the leader may be silent before an election, 250ms to 30s. Use the same value on every node. Default: 1s.")
    @Nullable
    String electionTimeout;

    @Option(
            names = {"-transport", "--transport"},
            paramLabel = "NAME",
            description =
                    "How the nodes reach each other: direct or jgroups, the same on every node. Default: that of -dir, or direct.")
    @Nullable
    String transport;

    @Option(
            names = {"-engine", "--engine"},
            paramLabel = "NAME",
            description = ENGINE_HELP)
    @Nullable
    String engine;

    @Option(
            names = {"-jgroups-stack", "--jgroups-stack"},
            paramLabel = "FILE",
            description = "Use this JGroups XML stack as the transport.")
    @Nullable
    String jgroupsStack;

    @Option(
            names = {"-jgroups-group", "--jgroups-group"},
            paramLabel = "NAME",
            description = "The group that -jgroups-stack connects to; give each cluster its own. Default: raftqueue.")
    @Nullable
    String jgroupsGroup;

    @Option(
            names = {"-host", "--host"},
            paramLabel = "NAME,...",
            description = "Host names that browsers may use for -haddr, besides localhost and IP addresses. Other "
                    + "clients are not restricted.")
    @Nullable
    String host;

    @Option(
            names = {"-tls", "--tls"},
            paramLabel = "FILE",
            description = "This node's certificate, key and trusted CA: a file or directory written by \"queue "
                    + "certs\", or a directory with tls.crt, tls.key and ca.crt.")
    @Nullable
    String tls;

    @Option(
            names = {"-tls-mode", "--tls-mode"},
            paramLabel = "MODE",
            description = "require or prefer. With prefer, plaintext connections are also accepted, for a rolling "
                    + "migration to or from TLS. Default: require.")
    @Nullable
    String tlsMode;

    @Option(
            names = {"-access", "--access"},
            paramLabel = "FILE",
            description = "Access file with the clients' token hashes and roles, written by \"queue token\".")
    @Nullable
    String access;

    @Option(
            names = {"-jmx", "--jmx"},
            paramLabel = "PORT",
            description = "Port for remote JMX clients such as JConsole and VisualVM. Requires -tls and -access.")
    @Nullable
    String jmx;

    @Mixin
    final ClientCredentials.Flags login = new ClientCredentials.Flags();

    @Option(
            names = {"-insecure", "--insecure"},
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            converter = GoBoolean.class,
            description = "Allow non-loopback addresses without -tls and -access. Anyone who can connect then has full "
                    + "access. Default: false.")
    @Nullable
    Boolean insecure;

    // picocli handles these two itself.
    @Option(
            names = {"-h", "-help", "--help"},
            scope = ScopeType.INHERIT,
            usageHelp = true,
            description = "Print this help and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean help;

    @Option(
            names = {"-V", "-version", "--version"},
            versionHelp = true,
            description = "Print the version and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean version;

    /** Like {@link OptionValue#text}, for booleans. */
    static OptionValue<Boolean> bool(String name, @Nullable Boolean flag, Map<String, String> environment) {
        if (flag != null) {
            return new OptionValue<>("-" + name, flag);
        }
        String value = environment.getOrDefault(OptionValue.variable(name), "").strip();
        if (value.isEmpty()) {
            return new OptionValue<>("-" + name, false);
        }
        try {
            return new OptionValue<>(OptionValue.variable(name), new GoBoolean().convert(value));
        } catch (TypeConversionException e) {
            throw CommandFailure.usage(OptionValue.variable(name) + "=" + value + " is " + e.getMessage());
        }
    }

    /** Returns the variables that have the prefix but match no flag, except Kubernetes service variables. */
    static List<String> unknown(Map<String, String> environment) {
        List<String> candidates = environment.keySet().stream()
                .filter(name -> name.startsWith(VARIABLE_PREFIX)
                        && !KUBERNETES_VARIABLE
                                .matcher(name.substring(VARIABLE_PREFIX.length()))
                                .matches())
                .sorted()
                .toList();
        if (candidates.isEmpty()) {
            return candidates;
        }
        Set<String> known = CommandSpec.forAnnotatedObject(new Flags()).options().stream()
                .map(flag -> OptionValue.variable(flag.names()[0].substring(1)))
                .collect(Collectors.toSet());
        known.addAll(List.of(ClientCredentials.TOKEN, ServerOptions.SERVER, ServerOptions.CONTEXT));
        return candidates.stream().filter(name -> !known.contains(name)).toList();
    }

    /** Returns what to use instead of one of the library's options, or null if none has this name. */
    static @Nullable String adviceFor(String name, UnaryOperator<String> spelling) {
        return NodeOption.ofProperty(name)
                .map(option -> "use " + spelling.apply(option.flag())
                        + (option == NodeOption.JOIN ? ", with the HTTP address of any member" : ""))
                .orElse(null);
    }

    /** Accepts the same spellings of true and false as Go's flag package. */
    static final class GoBoolean implements ITypeConverter<Boolean> {
        @Override
        public Boolean convert(String value) {
            return switch (value.strip()) {
                case "1", "t", "T", "true", "TRUE", "True" -> true;
                case "0", "f", "F", "false", "FALSE", "False" -> false;
                default -> throw new TypeConversionException("not a boolean: use true, false, 1, 0, t or f");
            };
        }
    }
}
