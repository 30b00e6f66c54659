package io.raftqueue.server;

import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.io.PrintWriter;
import java.nio.file.InvalidPathException;
import java.security.Security;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.slf4j.helpers.NOP_FallbackServiceProvider;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of {@code queue.jar}. */
public final class Main {
    private Main() {}

    public static void main(String[] typed) {
        String[] args;
        try {
            args = FlagFiles.expand(typed, warning -> System.err.println("warning: " + warning));
        } catch (CommandFailure e) {
            System.exit(usage(CommandFailure.oneLine(e), commandLine(System.getenv())));
            return;
        }
        // A node that gets SIGTERM early in startup has nothing to close, but must still exit with 0.
        boolean runsNode = args.length == 0 || args[0].startsWith("-");
        Shutdown early = runsNode ? Shutdown.onSignal(() -> {}, Shutdown.TIMEOUT) : null;
        SerialFilter.install();
        NodeOption.use(NodeOption.Syntax.FLAGS);
        shortenDnsCache();
        if (args.length > 0 && (SingleCommandLine.SHORT_CLIENTS.contains(args[0]) || args[0].equals("rehearse"))) {
            disableLogging();
        }
        int code = SingleCommandLine.of(args, System.getenv())
                .setOut(Output.stdout())
                .execute(args);
        if (early != null) {
            early.exiting();
        }
        System.exit(code);
    }

    /**
     * Limits the JVM's DNS cache to one second, so that a member with a new IP address is found quickly. The default is
     * 30 seconds, and 10 for failed lookups. A value set by the user is kept.
     */
    private static void shortenDnsCache() {
        if (Security.getProperty("networkaddress.cache.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", "1");
            Security.setProperty("networkaddress.cache.negative.ttl", "1");
        }
    }

    /** Skips Logback, which takes longer to start than a message takes to send, unless the user configures it. */
    private static void disableLogging() {
        if (System.getProperty("logback.configurationFile") == null && System.getProperty("slf4j.provider") == null) {
            System.setProperty("slf4j.provider", NOP_FallbackServiceProvider.class.getName());
            System.setProperty("slf4j.internal.verbosity", "WARN");
        }
    }

    /** Returns a command line with all commands. They read only the given environment. */
    public static CommandLine commandLine(Map<String, String> environment) {
        var queue = new CommandLine(new ServeCommand(environment));
        SingleCommandLine.ALL.forEach(queue::addSubcommand);
        queue.getCommandSpec().version(version());
        CommandOverview.install(queue);
        return configured(queue);
    }

    static CommandLine configured(CommandLine queue) {
        queue.setPosixClusteredShortOptionsAllowed(false);
        // Allows -n1, as head and tail do. Off elsewhere, where "send -hello" would parse as -h and exit with 0.
        for (CommandLine candidate : queue.getSubcommands().values()) {
            candidate.setPosixClusteredShortOptionsAllowed(
                    candidate.getCommandSpec().findOption('n') != null);
        }
        return queue
                // FlagFiles does this for a node. A message "@all", or "curl -d @body.json" after "work", is no file.
                .setExpandAtFiles(false)
                // If a flag is repeated, the last one wins, as in Go.
                .setOverwrittenOptionsAllowed(true)
                // Otherwise -tls=certs and -id=demo would have no value, because these are also command names.
                .setAllowSubcommandsAsOptionParameters(true)
                .setUsageHelpWidth(110)
                .setUsageHelpAutoWidth(false)
                .setExecutionStrategy(Main::run)
                .setParameterExceptionHandler(Main::onUsageError)
                .setExecutionExceptionHandler((failure, command, parsed) -> onFailure(failure, command));
    }

    /**
     * Rejects node flags before a command, which would ignore them: "-haddr=test:3000 purge" would purge the wrong
     * cluster.
     */
    private static int run(ParseResult parsed) {
        if (parsed.hasSubcommand() && parsed.matchedOptions().stream().anyMatch(flag -> !isHelpOrVersion(flag))) {
            throw new ParameterException(parsed.commandSpec().commandLine(), "the command must be the first argument");
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    private static boolean isHelpOrVersion(OptionSpec flag) {
        return flag.usageHelp() || flag.versionHelp();
    }

    private static int onUsageError(ParameterException failure, String[] args) {
        CommandLine command = failure.getCommandLine();
        for (int i = 1; i < args.length && args[0].startsWith("-"); i++) {
            if (command.getSubcommands().containsKey(args[i])) {
                return usage("put " + args[i] + " first, and " + args[0] + " after it", command);
            }
        }
        return usage(describe(failure), command);
    }

    private static int onFailure(Exception failure, CommandLine command) throws Exception {
        if (failure instanceof InvalidPathException path) { // Windows forbids several characters, such as ? and "
            command.getErr()
                    .println(path.getInput() + " is not a valid path (" + path.getReason() + "): use another one");
            return CommandFailure.RUNTIME;
        }
        if (!(failure instanceof CommandFailure expected)) {
            throw failure;
        }
        if (expected.exitCode() == CommandFailure.USAGE) {
            int code = usage(Output.escapeControls(CommandFailure.oneLine(expected)), command);
            if (!expected.remedy().isEmpty()) {
                command.getErr().println("\n" + expected.remedy());
            }
            return code;
        }
        if (expected.exitCode() != 0) {
            command.getErr().println(Output.escapeControls(CommandFailure.oneLine(expected)));
        }
        return expected.exitCode();
    }

    /** Prints only the synopsis, because the whole help would scroll the message off the screen. */
    private static int usage(String message, CommandLine command) {
        PrintWriter err = command.getErr();
        err.println(message);
        err.println();
        err.print(command.getHelp().fullSynopsis());
        err.println("Run \"" + command.getCommandSpec().qualifiedName() + " -h\" for help.");
        return CommandFailure.USAGE;
    }

    /** Rewrites picocli's error, with flags spelled as in the README. */
    private static String describe(ParameterException failure) {
        if (failure instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            String argument = unmatched.getUnmatched().get(0);
            if (argument.isEmpty()) {
                return "unexpected empty argument: remove it, or set the variable that it comes from";
            }
            if (argument.equals("help")) { // picocli would suggest "delete"
                return "unexpected argument help: -h lists all commands and flags, and also works after a " + "command";
            }
            if ("\u2010\u2011\u2012\u2013\u2014\u2212".indexOf(argument.charAt(0)) >= 0) {
                return argument + " starts with a typographic dash, probably pasted from a document: type -"
                        + argument.substring(1);
            }
            if (argument.matches("[^-=][^=]*=\\S+:[0-9]+[,;]?")) {
                return "unexpected argument " + argument + ": if it belongs to -members, remove the space before it";
            }
            String advice = Flags.adviceFor(argument.replaceAll("^-+|=.*", ""), flag -> "-" + flag);
            if (advice != null
                    && argument.startsWith("-")
                    && failure.getCommandLine().getCommand() instanceof ServeCommand) {
                return "unknown flag " + argument + ": " + advice;
            }
            if (!unmatched.getSuggestions().isEmpty()) {
                return (argument.startsWith("-") ? "unknown flag " : "unexpected argument ") + argument
                        + ": did you mean " + nearest(argument, candidates(unmatched)) + "?";
            }
            return argument.startsWith("-")
                    ? "unknown flag " + argument + ": -h lists all flags"
                    : "unexpected argument " + argument + ": a value must follow its flag, as in -flag=value";
        }
        if (failure instanceof MissingParameterException missing
                && !missing.getMissing().isEmpty()
                && missing.getMissing().get(0) instanceof OptionSpec option) {
            return "flag " + option.names()[0] + " needs a value: " + option.names()[0] + "=" + option.paramLabel();
        }
        if (failure instanceof MissingParameterException missing
                && !missing.getMissing().isEmpty()) {
            return missing.getMissing().get(0).paramLabel() + " is missing";
        }
        if (failure.getCause() instanceof TypeConversionException conversion
                && failure.getArgSpec() instanceof OptionSpec option) {
            // Picocli's messages start with the value.
            String reason = String.valueOf(conversion.getMessage()).replaceFirst("^'.*' is ", "");
            return "flag " + option.names()[0] + "=" + failure.getValue() + " is " + reason;
        }
        return String.valueOf(failure.getMessage());
    }

    /** Picocli suggests by common pairs of letters, and its three best may miss the nearest command. */
    private static List<String> candidates(UnmatchedArgumentException unmatched) {
        var candidates = new ArrayList<>(unmatched.getSuggestions());
        if (!unmatched.isUnknownOption()) {
            candidates.addAll(unmatched.getCommandLine().getSubcommands().keySet());
        }
        return candidates;
    }

    /** Returns the suggestion with the smallest edit distance. */
    private static String nearest(String typed, List<String> words) {
        String word = typed.replaceFirst("=.*", "");
        return Collections.min(words, Comparator.comparingInt(candidate -> editDistance(word, candidate)));
    }

    /** Returns the Levenshtein distance. */
    private static int editDistance(String typed, String word) {
        int[] row = IntStream.rangeClosed(0, word.length()).toArray();
        for (int i = 1; i <= typed.length(); i++) {
            int before = row[0];
            row[0] = i;
            for (int j = 1; j <= word.length(); j++) {
                int changed = before + (typed.charAt(i - 1) == word.charAt(j - 1) ? 0 : 1);
                before = row[j];
                row[j] = Math.min(changed, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[word.length()];
    }

    /** Returns the version as {@code -V} prints it, such as {@code RaftQueue 1.2.3}. */
    static String version() {
        String version = Main.class.getPackage().getImplementationVersion();
        return "RaftQueue " + (version == null ? "(not packaged)" : version);
    }
}
