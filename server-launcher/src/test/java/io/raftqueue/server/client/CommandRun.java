package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.CommandLines;
import io.raftqueue.server.client.terminal.Output;
import java.io.InputStream;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;

/** The exit code and output of a command that ran in this JVM. */
public record CommandRun(int code, String out, String err) {
    public static CommandRun queue(Map<String, String> environment, String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        int code = CommandLines.of(arguments, environment)
                .setOut(Output.withLineFeeds(out))
                .setErr(Output.withLineFeeds(err))
                .execute(arguments);
        return new CommandRun(code, out.toString(), err.toString());
    }

    /** Runs a command against these servers, without the user's contexts. */
    public static CommandRun against(String servers, String... arguments) {
        return queue(Map.of(ServerOptions.SERVER, servers, "HOME", "/nonexistent"), arguments);
    }

    static CommandRun withStdin(InputStream stdin, String servers, String... arguments) {
        InputStream original = System.in;
        System.setIn(stdin);
        try {
            return against(servers, arguments);
        } finally {
            System.setIn(original);
        }
    }

    /** Asserts the exit code, and returns this run. */
    public CommandRun exitedWith(int expected) {
        assertThat(code).as(this::toString).isEqualTo(expected);
        return this;
    }

    public List<String> lines() {
        return out.lines().toList();
    }
}
