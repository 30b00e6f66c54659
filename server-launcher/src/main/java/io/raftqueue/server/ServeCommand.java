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
            "       queue certs -cluster=NAME ID=HOST ...",
            "       queue token NAME ROLES [QUEUES]",
            "       queue status [HOST:PORT] [--watch]",
            "       queue members [add ID HOST:PORT | remove ID | lead ID]",
            "       queue backup [FILE|DIR|-]",
            "       queue restore FILE DIR",
            "       queue demo [--once]",
            "       queue log verify|dump DIR",
            "       queue recover|export DIR",
            "       queue import [--to=QUEUE] < lines.json",
            "       queue send|receive|peek|tail|work QUEUE ...",
            "       queue list|set|dead|requeue|move|purge|delete ...",
            "       queue context|completion"
        },
        description = "A node of a durable FIFO queue replicated by Raft, with HTTP and JMX.",
        footer = {
            "",
            "Every flag can also come from the environment: RAFTQUEUE_ID, RAFTQUEUE_LEADER, ...; a flag wins.",
            "Flags take -id x, -id=x and --id=x; booleans -leader, -leader=true|false|1|0|t|f.",
            "A node with none of -leader, -paddr and -members waits until it is joined, or goes on with its data.",
            "",
            "Exit codes: 0 after SIGTERM, SIGINT, -h and -V; 1 when it fails at run time; 2 for a wrong command line.",
            "stdout has a line for the start and each change of role, stderr has warnings and errors."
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
            LOG.warn("{} is no setting, and is ignored: -h lists all", name);
        }
        return new NodeRun(Settings.of(flags, environment)).run();
    }
}
