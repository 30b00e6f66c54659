package io.raftqueue.server.client;

import io.raftqueue.server.Main;
import io.raftqueue.server.client.terminal.Output;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;

/** The exit code and output of a command that ran in this JVM. */
public record CommandRun(int code, String out, String err) {
    public static CommandRun queue(Map<String, String> environment, String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        int code = Main.commandLine(environment)
                .setOut(Output.withLineFeeds(out))
                .setErr(Output.withLineFeeds(err))
                .execute(arguments);
        return new CommandRun(code, out.toString(), err.toString());
    }

    public List<String> lines() {
        return out.lines().toList();
    }
}
