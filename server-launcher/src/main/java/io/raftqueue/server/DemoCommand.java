package io.raftqueue.server;

import io.raftqueue.Transport;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs a three-node demo cluster in this JVM. */
@Command(
        name = "demo",
        customSynopsis = "queue demo [--once] [-transport=NAME]",
        description = "Run a three-node cluster in this JVM and send and receive comments through every node. Uses free"
                + " ports and a temporary directory. Runs until Ctrl-C, then deletes its data.",
        footer = {"", "Exit codes: 0 if all responses were as expected; 1 otherwise."})
final class DemoCommand implements Callable<Integer> {
    @Option(
            names = {"-once", "--once"},
            description = "Check the responses and exit.")
    private boolean once;

    @Option(
            names = {"-transport", "--transport"},
            paramLabel = "NAME",
            description = "direct or jgroups. Default: direct.")
    private @Nullable String transport;

    @Option(
            names = {"-engine", "--engine"},
            paramLabel = "NAME",
            description = Flags.ENGINE_HELP)
    private @Nullable String engine;

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws IOException, InterruptedException {
        var out = java.util.Objects.requireNonNull(spec).commandLine().getOut();
        OptionValue<Transport> chosen = TransportSettings.choose(transport, engine, System.getenv());
        var demo = new Demo(out, chosen == null ? null : chosen.value());
        Shutdown shutdown = Shutdown.onSignal(demo::close, Shutdown.TIMEOUT);
        try (demo) {
            boolean asExpected = demo.run();
            if (!once) {
                demo.printNextSteps();
                new CountDownLatch(1).await();
            }
            shutdown.exiting();
            return asExpected ? 0 : CommandFailure.RUNTIME;
        } finally {
            shutdown.exiting();
        }
    }
}
