package io.raftqueue.server;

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
        customSynopsis = "queue demo [--once] [-engine=NAME]",
        description = "Run a three-node cluster in this JVM and send and receive comments through every node. Uses free"
                + " ports and a temporary directory. Runs until Ctrl-C, then deletes its data.",
        footer = {"", "Exit codes: 0 if all responses were as expected; 1 otherwise."})
final class DemoCommand implements Callable<Integer> {
    @Option(
            names = {"-once", "--once"},
            description = "Check the responses and exit.")
    private boolean once;

    @Option(
            names = {"-engine", "--engine"},
            paramLabel = "NAME",
            description = "built-in or jgroups-raft. Default: built-in.")
    private @Nullable String engine;

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws IOException, InterruptedException {
        var out = java.util.Objects.requireNonNull(spec).commandLine().getOut();
        var demo = new Demo(out, EngineSettings.parse(OptionValue.text("engine", engine, System.getenv(), "")));
        Shutdown shutdown = Shutdown.onSignal(demo::close);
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
