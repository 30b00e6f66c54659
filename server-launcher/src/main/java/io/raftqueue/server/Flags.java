package io.raftqueue.server;

import io.raftqueue.server.client.Login;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;

/** The flags of a node. Those that are not on the command line are read from the environment. */
final class Flags {
    private static final String ENVIRONMENT = "RAFTQUEUE_";
    /** As in RAFTQUEUE_PORT, RAFTQUEUE_SERVICE_HOST, RAFTQUEUE_HTTP_PORT_3000_TCP_ADDR. */
    private static final Pattern OF_KUBERNETES =
            Pattern.compile("([A-Z0-9_]+_)?(SERVICE_HOST|SERVICE_PORT[A-Z0-9_]*|PORT(_[0-9]+_[A-Z0-9_]+)?)");

    @Option(
            names = {"-id", "--id"},
            paramLabel = "NAME",
            description = "Unique name of this server. Required.")
    @Nullable
    String id;

    @Option(
            names = {"-leader", "--leader"},
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            converter = GoBoolean.class,
            description = "Start a new cluster, of this node. Default: false.")
    @Nullable
    Boolean leader;

    @Option(
            names = {"-raddr", "--raddr"},
            paramLabel = "HOST:PORT",
            description = "Raft address, as the other members reach it. Default: " + Settings.DEFAULT_RADDR + ".")
    @Nullable
    String raddr;

    @Option(
            names = {"-haddr", "--haddr"},
            paramLabel = "[HOST]:PORT",
            description = "HTTP address; :3000 means all interfaces. Default: " + Settings.DEFAULT_HADDR + ".")
    @Nullable
    String haddr;

    @Option(
            names = {"-paddr", "--paddr"},
            paramLabel = "HOST:PORT",
            description = "HTTP address of any existing node, to join its cluster.")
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
            description = "A fixed first membership, the same on every node; instead of -leader and -paddr.")
    @Nullable
    String members;

    @Option(
            names = {"-rbind", "--rbind"},
            paramLabel = "[HOST]:PORT",
            description = "Where to listen for Raft when that is not -raddr (containers, NAT).")
    @Nullable
    String rbind;

    @Option(
            names = {"-host", "--host"},
            paramLabel = "NAME,...",
            description = "Names by which browsers reach -haddr, beside localhost and IP addresses. Others need none.")
    @Nullable
    String host;

    @Option(
            names = {"-tls", "--tls"},
            paramLabel = "FILE",
            description =
                    "Certificate, key and trusted CA of this node: the file or the folder that \"queue certs\" wrote,"
                            + " or a folder with tls.crt, tls.key and ca.crt.")
    @Nullable
    String tls;

    @Option(
            names = {"-tls-mode", "--tls-mode"},
            paramLabel = "MODE",
            description = "With prefer, plain connections are accepted, too: for the way from plain to TLS and back."
                    + " Default: require.")
    @Nullable
    String tlsMode;

    @Option(
            names = {"-access", "--access"},
            paramLabel = "FILE",
            description = "Who may do what: the file to which \"queue token\" adds clients.")
    @Nullable
    String access;

    @Option(
            names = {"-jmx", "--jmx"},
            paramLabel = "PORT",
            description = "Port for JConsole and VisualVM on other machines. It needs -tls and -access.")
    @Nullable
    String jmx;

    @Mixin
    final Login.Flags login = new Login.Flags();

    @Option(
            names = {"-insecure", "--insecure"},
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            converter = GoBoolean.class,
            description = "Allow addresses that other machines can reach without -tls and -access. Whoever reaches them"
                    + " can then do everything. Default: false.")
    @Nullable
    Boolean insecure;

    // picocli handles these two itself.
    @Option(
            names = {"-h", "-help", "--help"},
            scope = ScopeType.INHERIT,
            usageHelp = true,
            description = "Print this text and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean help;

    @Option(
            names = {"-V", "-version", "--version"},
            versionHelp = true,
            description = "Print the version and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean version;

    /** As {@link Given#text}, for booleans. */
    static Given<Boolean> bool(String name, @Nullable Boolean flag, Map<String, String> environment) {
        if (flag != null) {
            return new Given<>("-" + name, flag);
        }
        String value = environment.getOrDefault(Given.variable(name), "").strip();
        if (value.isEmpty()) {
            return new Given<>("-" + name, false);
        }
        try {
            return new Given<>(Given.variable(name), new GoBoolean().convert(value));
        } catch (TypeConversionException e) {
            throw CommandFailure.usage(Given.variable(name) + "=" + value + " is " + e.getMessage());
        }
    }

    /** Variables that look like settings and are none. Those that Kubernetes makes for a service are left out. */
    static List<String> unknown(Map<String, String> environment) {
        List<String> named = environment.keySet().stream()
                .filter(name -> name.startsWith(ENVIRONMENT)
                        && !OF_KUBERNETES
                                .matcher(name.substring(ENVIRONMENT.length()))
                                .matches())
                .sorted()
                .toList();
        if (named.isEmpty()) {
            return named;
        }
        Set<String> known = CommandSpec.forAnnotatedObject(new Flags()).options().stream()
                .map(flag -> Given.variable(flag.names()[0].substring(1)))
                .collect(Collectors.toSet());
        known.addAll(List.of(Login.TOKEN, ServerOptions.SERVER, ServerOptions.CONTEXT));
        return named.stream().filter(name -> !known.contains(name)).toList();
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
