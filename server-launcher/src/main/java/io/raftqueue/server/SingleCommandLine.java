package io.raftqueue.server;

import io.raftqueue.server.client.ContextCommand;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.TrainingRunCommand;
import io.raftqueue.server.client.admin.BackupCommand;
import io.raftqueue.server.client.admin.MembersCommand;
import io.raftqueue.server.client.admin.MessageCommands;
import io.raftqueue.server.client.admin.QueueCommands;
import io.raftqueue.server.client.admin.SubscriptionCommands;
import io.raftqueue.server.client.admin.TenantsCommand;
import io.raftqueue.server.client.messages.ErrorsCommand;
import io.raftqueue.server.client.messages.ImportCommand;
import io.raftqueue.server.client.messages.OutcomeCommand;
import io.raftqueue.server.client.messages.PeekCommand;
import io.raftqueue.server.client.messages.ReceiveCommand;
import io.raftqueue.server.client.messages.RedriveCommand;
import io.raftqueue.server.client.messages.SearchCommand;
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
final class SingleCommandLine implements ServerOptions.Program {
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
            SearchCommand.class,
            SearchCommand.Find.class,
            MessageCommands.Cancel.class,
            WorkCommand.class,
            OutcomeCommand.class,
            QueueCommands.ListQueues.class,
            QueueCommands.SetSettings.class,
            PeekCommand.Dead.class,
            ErrorsCommand.class,
            QueueCommands.Requeue.class,
            RedriveCommand.class,
            MessageCommands.Edit.class,
            MessageCommands.Release.class,
            MessageCommands.Remove.class,
            MessageCommands.Consumers.class,
            TenantsCommand.class,
            SubscriptionCommands.Subscribe.class,
            SubscriptionCommands.ListSubscriptions.class,
            SubscriptionCommands.Unsubscribe.class,
            QueueCommands.Move.class,
            QueueCommands.Purge.class,
            QueueCommands.Delete.class,
            ContextCommand.class,
            CompletionCommand.class,
            TrainingRunCommand.class);

    private static final Set<String> NEED_ALL = Set.of("completion", "rehearse");

    /** The short commands that run on the library's client. They need no object mapper, and report all failures themselves. */
    static final Set<String> SHORT_CLIENTS = Set.of("send", "receive", "move", "requeue", "purge");

    private final Map<String, String> environment;

    @Option(
            names = {"-h", "-help", "--help"},
            scope = ScopeType.INHERIT,
            usageHelp = true,
            description = "Print this help and exit.")
    @SuppressWarnings("UnusedVariable")
    private boolean help;

    private SingleCommandLine(Map<String, String> environment) {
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
    static CommandLine of(String[] args, Map<String, String> environment) {
        if (args.length > 0 && !args[0].startsWith("-") && !NEED_ALL.contains(args[0])) {
            for (Class<?> commandClass : ALL) {
                if (commandClass.getAnnotation(Command.class).name().equals(args[0])) {
                    if (commandClass.getPackageName().startsWith(NodeClient.class.getPackageName())
                            && !SHORT_CLIENTS.contains(args[0])) {
                        preloadJackson();
                    }
                    return Main.configured(
                            new CommandLine(new SingleCommandLine(environment)).addSubcommand(commandClass));
                }
            }
        }
        return startsNode(args, environment) ? node(environment) : Main.commandLine(environment);
    }

    /** Loads Jackson in the background. It takes as long to initialize as picocli, and a second core is idle. */
    private static void preloadJackson() {
        var thread = new Thread(() -> new NodeClient.Response(200, "{}", Optional.empty(), false).json(), "loading");
        thread.setDaemon(true);
        thread.start();
    }

    private static CommandLine node(Map<String, String> environment) {
        return Main.configured(new CommandLine(new ServeCommand(environment)));
    }

    private static boolean startsNode(String[] args, Map<String, String> environment) {
        try {
            ParseResult flags = node(environment).parseArgs(args);
            return !flags.isUsageHelpRequested() && !flags.isVersionHelpRequested();
        } catch (ParameterException e) {
            return false; // the error is reported with all commands registered, so that one can be suggested
        }
    }
}
