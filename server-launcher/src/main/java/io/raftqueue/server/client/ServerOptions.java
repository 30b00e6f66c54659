package io.raftqueue.server.client;

import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A picocli mixin with the options of every command that connects to a cluster: addresses, credentials and output
 * format.
 */
public final class ServerOptions {
    static final String DEFAULT_SERVER = "localhost:3000";

    /** The variable for {@code --server}. The other options use the same variables as a node. */
    public static final String SERVER = "RAFTQUEUE_SERVER";

    public static final String CONTEXT = "RAFTQUEUE_CONTEXT";

    @Option(
            names = "--server",
            paramLabel = "HOST:PORT,...",
            description = "HTTP addresses of the nodes, tried in order with failover, or a URL such as "
                    + "https://example.com/queue. Default: " + DEFAULT_SERVER + ".")
    private @Nullable String server;

    @Option(
            names = {"--ca", "-ca"},
            paramLabel = "FILE",
            description = "Use https and trust this CA, such as the ca.pem written by \"queue certs\".")
    private @Nullable String ca;

    @Option(
            names = {"--token-file", "-token-file"},
            paramLabel = "FILE",
            description =
                    "File with the access token. Alternatively, set " + ClientCredentials.TOKEN + " to the token.")
    private @Nullable String tokenFile;

    @Option(
            names = "--context",
            paramLabel = "NAME",
            description = "Saved context that supplies the options not given here. See \"queue context -h\".")
    private @Nullable String context;

    @Option(
            names = "--json",
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            description = "Print JSON lines, or tables with --json=false. Default: tables on a terminal, JSON "
                    + "otherwise.")
    private @Nullable Boolean json;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /** Supplies the environment. Implemented by the root command, so that tests can substitute their own. */
    public interface Program {
        Map<String, String> environment();
    }

    Map<String, String> environment() {
        Object program = Objects.requireNonNull(command).root().userObject();
        return program instanceof Program known ? known.environment() : System.getenv();
    }

    /** Whether JSON was asked for, and is not just the default of a pipe. */
    public boolean asksForJson() {
        return Boolean.TRUE.equals(json);
    }

    /** Prints a warning to stderr, once for each command. */
    public void warn(String warning) {
        if (warned.add(warning)) {
            output().note("warning: " + Output.escapeControls(warning));
        }
    }

    /** Returns the output for the command's results. */
    public Output output() {
        return Output.of(Objects.requireNonNull(command).commandLine(), json);
    }

    /**
     * Returns a client for the configured cluster. Sends nothing yet.
     *
     * @throws io.raftqueue.server.client.terminal.CommandFailure if an address is malformed, or a file cannot be read
     */
    public ClusterClient connect() {
        return connect(null);
    }

    /**
     * Like {@link #connect()}, with an explicit server.
     *
     * @param address a positional argument that overrides these options; null for none
     */
    public ClusterClient connect(@Nullable String address) {
        Context all = resolve(address);
        String addresses = all.server() == null ? DEFAULT_SERVER : all.server();
        ServerAddresses servers;
        try {
            servers = ServerAddresses.parseOption(
                    address == null ? "--server" : "HOST:PORT", addresses, all.ca() != null);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.runtime(String.valueOf(e.getMessage()));
        }
        var login = new ClientCredentials.Flags();
        login.ca = all.ca();
        login.tokenFile = all.tokenFile();
        String token = all.token();
        ClientCredentials read = login.read(token == null ? Map.of() : Map.of(ClientCredentials.TOKEN, token), null);
        return new ClusterClient(
                        servers.all(),
                        new ClientCredentials(read.ca(), read.token(), read.tokenFile(), servers.https()))
                .warningTo(this::warn);
    }

    /**
     * Resolves the settings from flags, then variables, then a saved context. A context named with {@code --context}
     * takes precedence over the variables, which may belong to another cluster.
     */
    Context resolve(@Nullable String address) {
        Map<String, String> environment = environment();
        Context fromFlags = new Context(first(address, server), first(ca), first(tokenFile), null);
        Context variables = new Context(
                first(environment.get(SERVER)),
                first(environment.get(OptionValue.variable("ca"))),
                first(environment.get(OptionValue.variable("token-file"))),
                first(environment.get(ClientCredentials.TOKEN)));
        var saved = new Contexts(environment);
        String chosen = first(context);
        if (chosen != null) {
            return fromFlags.or(saved.read(chosen)).or(variables);
        }
        Context explicit = fromFlags.or(variables);
        String name = first(environment.get(CONTEXT));
        if (name == null && explicit.server() == null) { // never send a token that was saved for one cluster to another
            name = saved.selected();
        }
        return name == null ? explicit : explicit.or(saved.read(name));
    }

    private static @Nullable String first(@Nullable String... values) {
        for (String value : values) {
            if (value != null && !value.isBlank()) {
                return value.strip();
            }
        }
        return null;
    }
}
