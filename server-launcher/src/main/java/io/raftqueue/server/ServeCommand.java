package io.raftqueue.server;

import io.raftqueue.server.client.ServerOptions;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The default command: runs a node. */
@Command(
        name = "queue",
        sortOptions = false,
        customSynopsis = {
            "queue -id=NAME [-leader | -paddr=HOST:PORT | -members=...] [FLAGS]",
            "       queue COMMAND [ARGUMENTS]; queue COMMAND -h describes it"
        },
        description = "Run a node of RaftQueue, a durable FIFO queue replicated with Raft, with HTTP and JMX "
                + "interfaces.",
        footer = {
            "",
            "Every flag has an environment variable (RAFTQUEUE_ID, RAFTQUEUE_LEADER, ...); the flag takes"
                    + " precedence.",
            "Flag syntax: -id x, -id=x or --id=x. Booleans: -leader or -leader=true|false|1|0|t|f.",
            "Without -leader, -paddr or -members, a node resumes from its data directory or waits to be " + "joined.",
            "",
            "Exit codes: 0 after SIGTERM, SIGINT, -h or -V; 1 on a runtime failure; 2 on a usage error.",
            "Startup and role changes are logged to stdout, warnings and errors to stderr."
        })
final class ServeCommand implements Callable<Integer>, ServerOptions.Program {
    private static final Logger LOG = LoggerFactory.getLogger(ServeCommand.class);

    @Mixin
    private final Flags flags = new Flags();

    private final Map<String, String> environment;

    ServeCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Map<String, String> environment() {
        return environment;
    }

    @Override
    public @Nullable Integer call() {
        for (String name : Flags.unknown(environment)) {
            LOG.warn("{} is not a known setting and is ignored: -h lists all flags", name);
        }
        return new NodeRunner(Settings.of(flags, environment)).run();
    }
}
