package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.MemberTexts;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists and changes the members of a cluster, and transfers leadership. */
@Command(
        name = "members",
        customSynopsis = {
            "queue members",
            "       queue members add ID HOST:PORT",
            "       queue members remove ID [--force]",
            "       queue members lead ID"
        },
        description = "List or change the members of a cluster. All subcommands are safe to retry.",
        footer = {
            "",
            "Exit codes: 0 on success; 1 on failure (see stderr); 2 on a usage error;",
            "3 if the member does not exist."
        })
public final class MembersCommand implements Callable<Integer> {
    private static final String MEMBERS = "/members";
    private static final int CONFLICT = 409;

    @Mixin
    private final ServerOptions options = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException {
        List<JsonNode> members = members(options.connect().get(MEMBERS).json());
        Output out = options.output();
        members.forEach(out::json);
        out.table(
                List.of("ID", "ROLE", "RAFT", "HTTP", "LAG", "LAST CONTACT"),
                members.stream().map(MembersCommand::row).toList());
        return 0;
    }

    private static List<JsonNode> members(JsonNode response) {
        var members = new ArrayList<JsonNode>();
        response.path("members").forEach(members::add);
        members.sort(Comparator.comparing(member -> member.path("id").asText()));
        return members;
    }

    private static List<String> row(JsonNode member) {
        return List.of(
                member.path("id").asText(),
                MemberTexts.role(member),
                Output.orDash(member.path("raftAddress").asText("")),
                Output.orDash(member.path("httpAddress").asText("")),
                Output.orDash(member.path("lag").asText("")),
                Output.orDash(member.path("lastContact").asText("")));
    }

    private static String path(String id) {
        return MEMBERS + "/" + ClusterClient.pathSegment("the member id", id);
    }

    @Command(
            customSynopsis = "queue members add ID HOST:PORT",
            description = "Add a running node that is waiting to be joined (\"queue -id=ID\"). It catches up, "
                    + "then becomes a voter.")
    int add(
            @Parameters(paramLabel = "ID", description = "The node's -id.") String id,
            @Parameters(paramLabel = "HOST:PORT", description = "The node's Raft address (-raddr).") String address,
            @Mixin ServerOptions serverOptions)
            throws InterruptedException {
        HostPort raft = OptionValue.address("HOST:PORT", address, HostPort.Use.CONNECT);
        ClusterClient cluster = serverOptions.connect().skipUnresponsive();
        JsonNode body = JsonNodeFactory.instance.objectNode().put("id", id).put("address", raft.toString());
        NodeClient.Response response =
                cluster.post("/join").idempotent().body(body.toString()).successful();
        String outcome = response.status() != 202
                ? " is a member with a vote"
                : cluster.get(MEMBERS).json().has("voters")
                        ? " gets the messages now, and stands by until the cluster needs its vote"
                        : " gets the messages now, and then its vote: \"queue members\" shows its lag";
        serverOptions.output().line(id + outcome);
        return 0;
    }

    @Command(
            customSynopsis = "queue members remove ID [--force]",
            description = "Remove a node that has failed permanently or is being decommissioned. The leader can"
                    + " be removed too.")
    int remove(
            @Parameters(paramLabel = "ID", description = "Member id.") String id,
            @Option(
                            names = "--force",
                            description = "Remove it even if no majority, or no undamaged voter, would be up.")
                    boolean force,
            @Mixin ServerOptions serverOptions)
            throws InterruptedException {
        var unused = serverOptions
                .connect()
                .skipUnresponsive()
                .delete(path(id) + (force ? "?force=true" : ""))
                .idempotent()
                .json();
        serverOptions.output().line(id + " is no member any more");
        return 0;
    }

    @Command(
            customSynopsis = "queue members lead ID",
            description = "Transfer leadership to this member, for example before maintenance on the leader.")
    int lead(
            @Parameters(paramLabel = "ID", description = "The new leader.") String id,
            @Mixin ServerOptions serverOptions)
            throws InterruptedException {
        ClusterClient client = serverOptions.connect().skipUnresponsive();
        String path = path(id) + "/lead";
        for (String previousLeader = ""; ; ) {
            JsonNode members = client.get(MEMBERS).json();
            String leader = members.path("leader").asText("");
            ClusterClient.Request request = client.post(path).idempotent();
            JsonNode currentLeader = members(members).stream()
                    .filter(member -> member.path("id").asText().equals(leader))
                    .findFirst()
                    .orElse(null);
            NodeClient.Response response = currentLeader == null
                            || currentLeader.path("self").asBoolean()
                    ? request.execute()
                    : postToLeader(
                            client, leader, currentLeader.path("httpAddress").asText(""), path);
            if (response.isSuccess()) {
                serverOptions.output().line(id + " leads");
                return 0;
            } else if (response.status() != CONFLICT || leader.equals(previousLeader)) {
                throw request.toFailure(response);
            }
            previousLeader = leader; // another leader may have been elected in the meantime
        }
    }

    /** Sends the request to the leader, because only the leader can transfer leadership. */
    private static NodeClient.Response postToLeader(ClusterClient client, String leader, String http, String path)
            throws InterruptedException {
        if (http.isEmpty()) {
            throw CommandFailure.runtime("only the leader can transfer leadership, and " + leader
                    + " advertises no HTTP address: set --server to that of its HttpAdapter, or build its node with"
                    + " httpAddress(\"host:port\")");
        }
        try {
            return client.node().post(HostPort.parse(http, HostPort.Use.CONNECT), path, "");
        } catch (IOException | IllegalArgumentException e) {
            throw CommandFailure.runtime("only the leader can transfer leadership, and " + leader
                    + " is unreachable at " + http
                    + " from here: set --server to its HTTP address, or run this on its machine");
        }
    }
}
