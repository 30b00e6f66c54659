package io.raftqueue.server;

import io.raftqueue.NodeDirectory;
import io.raftqueue.Tls;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.OptionValue;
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

/** Turns a surviving node into a single-node cluster after the majority is permanently lost. */
@Command(
        name = "recover",
        sortOptions = false,
        customSynopsis = "queue recover DIR [-tls=FILE] [-raddr=HOST:PORT] [--yes]",
        description = "Recover from the permanent loss of a majority: turn the stopped node in DIR into a "
                + "single-node cluster that keeps its data. If several nodes survived, choose the one with "
                + "the highest last term, then index. Asks for confirmation unless --yes is given.",
        footer = {"", "Exit codes: 0 if the node can be started; 1 if nothing was changed; 2 on a usage error."})
final class RecoverCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", description = "The node's data directory.")
    private String directory = "";

    @Option(
            names = {"-tls", "--tls"},
            paramLabel = "FILE",
            description = "The node's certificate, if it uses TLS. Needed to check the other members first.")
    private String tls = "";

    @Option(
            names = {"-raddr", "--raddr"},
            paramLabel = "HOST:PORT",
            description = "The node's Raft address, if it has changed.")
    private @Nullable String raddr;

    @Mixin
    private final Confirmation question = new Confirmation();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        NodeDirectory node = NodeDirectory.at(Path.of(OptionValue.expandHome(directory)));
        try {
            if (raddr != null) {
                node.raftAddress(raddr);
            }
            NodeDirectory.Contents contents = node.contents();
            out.println(contents.id() + " of cluster " + contents.cluster() + ": last term " + contents.lastTerm()
                    + ", last index " + contents.lastIndex() + ", " + contents.messages() + " messages");
            out.flush();
            Path certificates = SecuritySettings.certificates(new OptionValue<>("-tls", tls), contents.id());
            if (certificates != null) {
                node.tls(Tls.pem(certificates));
            }
            node.recover(found -> {
                found.others()
                        .forEach(other -> out.println("  " + other.id() + " at " + other.raftAddress() + ": "
                                + (other.answer() == null ? "no answer" : other.answer())));
                out.println("Changes that only these members had are lost: the newest messages, and acks of "
                        + "older ones, which will be redelivered. If another directory survived, recover "
                        + "the one with the highest last term, then index.");
                out.flush();
                question.confirm("Let " + found.id() + " continue without them?");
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
