package io.raftqueue.server;

import io.raftqueue.NodeDirectory;
import io.raftqueue.Tls;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
import io.raftqueue.server.client.terminal.Question;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lets a survivor go on alone when the majority is lost for good. */
@Command(
        name = "recover",
        sortOptions = false,
        customSynopsis = "queue recover DIR [-tls=FILE] [-raddr=HOST:PORT] [--yes]",
        description =
                "When a majority of the nodes is lost for good: let the stopped node of this directory go on alone, with"
                        + " all that it has. Of several survivors, take the one with the highest last term, then index. Without --yes,"
                        + " the command only looks, and asks.",
        footer = {
            "",
            "Exit codes: 0 when the node can be started; 1 when nothing was changed; 2 for a wrong command line."
        })
final class RecoverCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", description = "The data directory of the node.")
    private String directory = "";

    @Option(
            names = {"-tls", "--tls"},
            paramLabel = "FILE",
            description = "The certificate of the node, if it has one: the other members are asked first.")
    private String tls = "";

    @Option(
            names = {"-raddr", "--raddr"},
            paramLabel = "HOST:PORT",
            description = "Its Raft address, if that is not the old one any more.")
    private @Nullable String raddr;

    @Mixin
    private final Question question = new Question();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        NodeDirectory node = NodeDirectory.at(Path.of(Given.atHome(directory)));
        try {
            if (raddr != null) {
                node.raftAddress(raddr);
            }
            NodeDirectory.Contents contents = node.contents();
            out.println(contents.id() + " of cluster " + contents.cluster() + ": last term " + contents.lastTerm()
                    + ", last index " + contents.lastIndex() + ", " + contents.messages() + " messages");
            out.flush();
            Path certificates = Protection.certificates(new Given<>("-tls", tls), contents.id());
            if (certificates != null) {
                node.tls(Tls.pem(certificates));
            }
            node.recover(found -> {
                found.others()
                        .forEach(other -> out.println("  " + other.id() + " at " + other.raftAddress() + ": "
                                + (other.answer() == null ? "no answer" : other.answer())));
                out.println(
                        "What only they had is lost: the newest messages, and what was done with older ones, which come"
                                + " again. If another directory survived, recover the one with the highest last term, then index.");
                out.flush();
                question.ask("Let " + found.id() + " go on without them?");
                return true;
            });
            out.println(contents.id()
                    + " goes on alone: start it with its usual command line. Then start each of the others"
                    + " with an empty directory.");
            out.flush();
            return 0;
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
    }
}
