package io.raftqueue.server;

import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.OptionValue;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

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

    @Spec
    @Nullable
    CommandSpec command;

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
            String option = name.substring(Flags.VARIABLE_PREFIX.length())
                    .toLowerCase(Locale.ROOT)
                    .replace('_', '-');
            LOG.warn(
                    "{} is not a known setting and is ignored: {}",
                    name,
                    Objects.requireNonNullElse(Flags.adviceFor(option, OptionValue::variable), "-h lists all flags"));
        }
        // The last value of any flag counts, as in Go. But whoever repeats a list may expect the values to add up.
        for (String list : List.of("-members", "-host")) {
            List<String> values =
                    Objects.requireNonNull(command).findOption(list).originalStringValues();
            if (Set.copyOf(values).size() > 1) {
                LOG.warn(
                        "{} is given {} times, and only the last value is used, {}: to use all, give it once, with commas between them",
                        list,
                        values.size(),
                        values.get(values.size() - 1));
            }
        }
        return new NodeRunner(Settings.of(flags, environment)).run();
    }
}
