package io.raftqueue.server.client;

import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A training run for class data sharing: runs the short commands once against a temporary node. The {@code queue}
 * script archives the loaded classes, which cuts startup to a fraction.
 */
@Command(name = "rehearse", hidden = true)
public final class TrainingRunCommand implements Callable<Integer> {
    private static final List<String> COMMANDS = List.of(
            "send q {\"a\":1}",
            "send q text",
            "peek q --json=false",
            "list",
            "list --json=false",
            "move q r",
            "receive r",
            "purge r --yes");

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("127.0.0.1:0").start()) {
            node.awaitReady(Duration.ofMinutes(1));
            CommandLine queue = Objects.requireNonNull(spec).root().commandLine();
            queue.setOut(new PrintWriter(Writer.nullWriter()));
            for (String line : COMMANDS) {
                queue.execute((line + " --server=" + http.address()).split(" ", -1));
            }
        }
        return 0;
    }
}
