package io.raftqueue.server;

import java.util.Map;
import picocli.CommandLine;

/** Gives the tests of other packages the command line that {@link Main#main} would execute. */
public final class CommandLines {
    private CommandLines() {}

    public static CommandLine of(String[] arguments, Map<String, String> environment) {
        return SingleCommandLine.of(arguments, environment);
    }
}
