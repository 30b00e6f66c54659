package io.raftqueue.server;

import io.raftqueue.server.client.ContextCommand;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.Rehearsal;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.admin.BackupCommand;
import io.raftqueue.server.client.admin.MembersCommand;
import io.raftqueue.server.client.admin.QueueCommands;
import io.raftqueue.server.client.messages.ImportCommand;
import io.raftqueue.server.client.messages.PeekCommand;
import io.raftqueue.server.client.messages.ReceiveCommand;
import io.raftqueue.server.client.messages.SendCommand;
import io.raftqueue.server.client.terminal.CompletionCommand;
import io.raftqueue.server.client.work.WorkCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/**
 * A command line with only the invoked command. Picocli reflects on every option of every registered command, which
 * takes longer than sending a message.
 */
@Command(name = "queue")
final class OneCommand implements ServerOptions.Program {
    /** In the order of the usage help. */
    static final List<Class<?>> ALL = List.of(
            CertsCommand.class,
            TokenCommand.class,
            StatusCommand.class,
            DemoCommand.class,
            LogCommand.class,
            BackupCommand.class,
            MembersCommand.class,
            RecoverCommand.class,
            ExportCommand.class,
            RestoreCommand.class,
            ImportCommand.class,
            SendCommand.class,
            ReceiveCommand.class,
            PeekCommand.class,
            PeekCommand.Tail.class,
            WorkCommand.class,
            QueueCommands.ListQueues.class,
            QueueCommands.SetSettings.class,
            PeekCommand.Dead.class,
            QueueCommands.Requeue.class,
            QueueCommands.Move.class,
            QueueCommands.Purge.class,
            QueueCommands.Delete.class,
            ContextCommand.class,
            CompletionCommand.class,
            Rehearsal.class);

    private static final Set<String> NEED_ALL = Set.of("completion", "rehearse");

    private final Map<String, String> environment;

    @Option(
            names = {"-h", "-help", "--help"},
            scope = ScopeType.INHERIT,
            usageHelp = true,
            description = "Print this help and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean help;

    private OneCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Map<String, String> environment() {
        return environment;
    }

    /**
     * Returns a command line for the first argument, or one with all commands if that is not a command or needs the
     * others.
     */
    static CommandLine of(String[] typed, Map<String, String> environment) {
        if (typed.length > 0 && !typed[0].startsWith("-") && !NEED_ALL.contains(typed[0])) {
            for (Class<?> each : ALL) {
                if (each.getAnnotation(Command.class).name().equals(typed[0])) {
                    if (each.getPackageName().startsWith(NodeClient.class.getPackageName())) {
                        loadMeanwhile();
                    }
                    return Main.configured(new CommandLine(new OneCommand(environment)).addSubcommand(each));
                }
            }
        }
        return startsNode(typed, environment)
                ? node(environment)
                : Main.commandLine(environment).setExpandAtFiles(true);
    }

    /** Loads Jackson in the background. It takes as long to initialize as picocli, and a second core is idle. */
    private static void loadMeanwhile() {
        var thread = new Thread(() -> new NodeClient.Answer(200, "{}", Optional.empty()).json(), "loading");
        thread.setDaemon(true);
        thread.start();
    }

    /** As in every release, a node's flags may come from a file: {@code queue @node01.flags}. */
    private static CommandLine node(Map<String, String> environment) {
        return Main.configured(new CommandLine(new ServeCommand(environment))).setExpandAtFiles(true);
    }

    private static boolean startsNode(String[] typed, Map<String, String> environment) {
        try {
            ParseResult flags = node(environment).parseArgs(typed);
            return !flags.isUsageHelpRequested() && !flags.isVersionHelpRequested();
        } catch (ParameterException e) {
            return false; // the error is reported with all commands registered, so that one can be suggested
        }
    }
}
