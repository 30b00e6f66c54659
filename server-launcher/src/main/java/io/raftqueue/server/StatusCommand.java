package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.MemberTexts;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the members of a cluster as one of its nodes sees them. */
@Command(
        name = "status",
        customSynopsis = {
            "queue status [HOST:PORT] [--ca=FILE] [--token-file=FILE]",
            "       queue status --watch[=SECONDS] [--server=HOST:PORT,...] [--ca=FILE] [--token-file=FILE]"
        },
        description = "Show current problems (on stderr) and the cluster's members, as seen by the node at this HTTP "
                + "address. With --watch, poll " + "all nodes continuously and list problems first.",
        footer = {
            "",
            "Exit codes: 0 if the node is ready; 1 if it is not (the reason is printed) or does not " + "respond;",
            "2 on a usage error."
        })
final class StatusCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The prefix of the line in {@code /readyz} that gives the reason. */
    private static final String NOT_READY = "[-] ready: ";

    @Parameters(
            arity = "0..1",
            paramLabel = "HOST:PORT",
            description = "HTTP address of any node. Default: " + Settings.DEFAULT_HADDR + ".")
    private @Nullable String address;

    @Option(
            names = "--watch",
            arity = "0..1",
            fallbackValue = "2",
            paramLabel = "SECONDS",
            description = "Refresh at this interval (default 2). When piped, print one JSON line per refresh.")
    private @Nullable Integer watch;

    @Mixin
    private final ServerOptions options = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        ClusterClient cluster = options.connect(address);
        if (watch != null) {
            if (watch < 1) {
                throw CommandFailure.usage("--watch=" + watch + " is invalid: use 1 or more");
            }
            return new StatusWatch(cluster, options.output(), Duration.ofSeconds(watch)).run();
        }
        NodeClient client = cluster.node().withTimeout(TIMEOUT);
        ServerAddress node = cluster.skipUnresponsive().server();
        JsonNode stats = json(client, node, "/stats");
        JsonNode membership = json(client, node, "/members");
        JsonNode members = membership.path("members");
        // Knowing a leader does not imply readiness: its disk may hang, or this node may have left the cluster.
        String notReady = notReady(get(client, node, "/readyz"));
        var rows = new ArrayList<List<String>>();
        rows.add(List.of("ID", "ROLE", "RAFT", "HTTP", "LAG", "LAST CONTACT"));
        members.forEach(member -> rows.add(row(member)));
        rows.subList(1, rows.size()).sort(Comparator.comparing(row -> row.get(0)));
        var out = java.util.Objects.requireNonNull(spec).commandLine().getOut();
        JsonNode overview = get(client, node, "/overview").json(); // an older release has none
        JsonNode troubles = overview.path("troubles");
        // On stderr, so that they come first for a person while stdout stays as scripts know it.
        troubles.forEach(trouble -> options.output().note("! " + ClusterProblems.describe(trouble)));
        String id = stats.path("id").asText(node.toString());
        out.println("cluster " + Output.orDash(stats.path("cluster").asText("")) + ", leader "
                + Output.orDash(stats.path("leader").asText("")) + ", term "
                + stats.path("term").asText("0") + ", seen by " + id);
        Output.table(rows).forEach(out::println);
        MemberTexts.voterLines(membership).forEach(out::println);
        if (notReady != null) {
            out.println(notServing(id, notReady));
        }
        problems(stats, members).forEach(out::println);
        boolean isShort = false;
        for (JsonNode trouble : troubles) {
            isShort |= UsageReport.isShortage(trouble);
            if (trouble.path("kind").asText().equals("leases-refused")) {
                out.println("leases are refused: a queue has used up its share of the heap");
            }
        }
        String difference = AccessFiles.difference(client, stats, members);
        if (difference != null) {
            out.println(difference);
        }
        out.flush();
        if (isShort || !options.output().isJson()) { // a script gets nothing on stderr from a healthy cluster
            UsageReport.lines(overview).forEach(options.output()::note);
        }
        return notReady == null ? 0 : CommandFailure.RUNTIME;
    }

    static @Nullable String notReady(NodeClient.Response readiness) {
        if (readiness.status() == 200) {
            return null;
        }
        return readiness
                .body()
                .lines()
                .filter(line -> line.startsWith(NOT_READY))
                .map(line -> line.substring(NOT_READY.length()))
                .findFirst()
                .orElse("its /readyz answered HTTP " + readiness.status());
    }

    static String notServing(String id, String notReady) {
        return id + " does not serve: " + notReady;
    }

    /** Returns the cluster problems that can be detected on nodes of any release. */
    static List<String> problems(JsonNode stats, JsonNode members) {
        var found = new ArrayList<String>();
        String quorumWarning = quorumWarning(members);
        if (quorumWarning != null) {
            found.add(quorumWarning);
        }
        String sendsRefused = stats.path("sends_refused").asText("");
        if (!sendsRefused.isEmpty()) {
            found.add("sends are refused, receives go on: " + sendsRefused);
        }
        return found;
    }

    /**
     * Describes the effect of unreachable voters on the quorum. Returns null if all are reachable, or if the quorum is
     * already lost, which is reported elsewhere.
     */
    static @Nullable String quorumWarning(JsonNode members) {
        var unreachable = new ArrayList<String>();
        int voters = 0;
        for (JsonNode member : members) {
            if (member.path("voter").asBoolean()) {
                voters++;
                if (!member.path("reachable").asBoolean()) {
                    unreachable.add(member.path("id").asText());
                }
            }
        }
        int spare = voters - unreachable.size() - (voters / 2 + 1);
        return unreachable.isEmpty() || spare < 0
                ? null
                : String.join(", ", unreachable) + (unreachable.size() == 1 ? " is" : " are") + " not reached: "
                        + (spare == 0 ? "one more failure stops the queue" : "a majority is left");
    }

    private static List<String> row(JsonNode member) {
        long lag = member.path("lag").asLong(-1);
        return List.of(
                member.path("id").asText(),
                MemberTexts.role(member),
                Output.orDash(member.path("raftAddress").asText("")),
                Output.orDash(member.path("httpAddress").asText("")),
                lag < 0 ? "-" : Long.toString(lag),
                Output.orDash(member.path("lastContact").asText("")));
    }

    private static NodeClient.Response get(NodeClient client, ServerAddress node, String path)
            throws InterruptedException {
        try {
            return client.get(node, path);
        } catch (IOException e) {
            throw CommandFailure.runtime("no response from " + node + " (" + NodeClient.reason(e)
                    + "): start a node there, or specify the -haddr of a running node");
        }
    }

    private static JsonNode json(NodeClient client, ServerAddress node, String path) throws InterruptedException {
        NodeClient.Response response = get(client, node, path);
        if (response.requiresHttps()) {
            throw CommandFailure.runtime(
                    node + " requires https: add --ca=FILE with the cluster's ca.pem, and --token-file=FILE if it "
                            + "requires tokens");
        }
        if (response.status() == 401 || response.status() == 403) {
            throw CommandFailure.runtime(node + path + " responded with " + response.detail()
                    + "; pass the token with --token-file=FILE or in " + ClientCredentials.TOKEN);
        }
        if (response.status() != 200 || !response.json().isObject()) {
            throw CommandFailure.runtime(node + path + " responded with " + response.detail()
                    + ": specify the HTTP address of a RaftQueue node");
        }
        return response.json();
    }
}
