package io.raftqueue.server.client;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.text.HostPort.Use;
import io.raftqueue.server.client.terminal.Given;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options of every command that speaks to a running cluster, as a picocli mixin: where it is, who asks, and how the
 * answer is printed.
 */
public final class ServerOptions {
    static final String DEFAULT_SERVER = "localhost:3000";

    /** For {@code --server}; the variables for the others are those of a node. */
    public static final String SERVER = "RAFTQUEUE_SERVER";

    public static final String CONTEXT = "RAFTQUEUE_CONTEXT";

    @Option(
            names = "--server",
            paramLabel = "HOST:PORT,...",
            description = "HTTP addresses of nodes. When one does not answer, the next is asked. Default: "
                    + DEFAULT_SERVER + ".")
    private @Nullable String server;

    @Option(
            names = {"--ca", "-ca"},
            paramLabel = "FILE",
            description = "Speak https, and trust this CA: the ca.pem that \"queue certs\" wrote.")
    private @Nullable String ca;

    @Option(
            names = {"--token-file", "-token-file"},
            paramLabel = "FILE",
            description = "File with the token to show. " + Login.TOKEN + " may have the token itself.")
    private @Nullable String tokenFile;

    @Option(
            names = "--context",
            paramLabel = "NAME",
            description = "Take what is not given here from this saved context: see \"queue context -h\".")
    private @Nullable String context;

    @Option(
            names = "--json",
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            description = "Print a line of JSON for each thing, also on a terminal; =false for tables, also in a pipe.")
    private @Nullable Boolean json;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    /** What the whole program knows. {@code Main}'s first command has it, and so tests can give another one. */
    public interface Program {
        Map<String, String> environment();
    }

    Map<String, String> environment() {
        Object program = Objects.requireNonNull(command).root().userObject();
        return program instanceof Program known ? known.environment() : System.getenv();
    }

    /** Where the results of the command go. */
    public Output output() {
        return Output.of(Objects.requireNonNull(command).commandLine(), json);
    }

    /**
     * A client for the cluster that was named. Nothing is sent yet.
     *
     * @throws CommandFailure if an address is malformed, or a file cannot be read
     */
    public ClusterClient connect() {
        return connect(null);
    }

    /**
     * As {@link #connect()}, to one server.
     *
     * @param address from the command line, outside of these options; null for none
     */
    public ClusterClient connect(@Nullable String address) {
        Context all = given(address);
        String named = all.server() == null ? DEFAULT_SERVER : all.server();
        boolean https = named.contains("https://");
        var servers = new ArrayList<HostPort>();
        for (String one : List.of(named.split("\\s*[,;]\\s*|\\s+"))) {
            String bare = one.replaceFirst("^https?://", "").replaceFirst("/$", "");
            HostPort parsed = Given.address(address == null ? "--server" : "HOST:PORT", bare, Use.TO_REACH);
            if (!servers.contains(parsed)) {
                servers.add(parsed);
            }
        }
        var login = new Login.Flags();
        login.ca = all.ca();
        login.tokenFile = all.tokenFile();
        String token = all.token();
        Login read = login.read(token == null ? Map.of() : Map.of(Login.TOKEN, token), null);
        return new ClusterClient(List.copyOf(servers), new Login(read.ca(), read.token(), https || read.ca() != null));
    }

    /**
     * What flags and variables say, and else a saved context. One that is typed goes before the variables, which may be of
     * another cluster.
     */
    Context given(@Nullable String address) {
        Map<String, String> environment = environment();
        Context typed = new Context(first(address, server), first(ca), first(tokenFile), null);
        Context variables = new Context(
                first(environment.get(SERVER)),
                first(environment.get(Given.variable("ca"))),
                first(environment.get(Given.variable("token-file"))),
                first(environment.get(Login.TOKEN)));
        var saved = new Contexts(environment);
        String chosen = first(context);
        if (chosen != null) {
            return typed.or(saved.read(chosen)).or(variables);
        }
        Context here = typed.or(variables);
        String name = first(environment.get(CONTEXT));
        if (name == null && here.server() == null) { // a token that was saved for one cluster is not shown to another
            name = saved.selected();
        }
        return name == null ? here : here.or(saved.read(name));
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
