package io.raftqueue.server.client;

import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Manages named connection settings. */
@Command(
        name = "context",
        customSynopsis = {
            "queue context",
            "       queue context save NAME --server=HOST:PORT,... [--ca=FILE] [--token-file=FILE]",
            "       queue context select NAME",
            "       queue context remove NAME"
        },
        description = "Manage named connection settings. Without a subcommand, list the contexts and mark the "
                + "selected one with *. Commands that specify no server use the selected context.",
        footer = {
            "",
            "Contexts are stored in ~/.config/raftqueue, readable only by you. A token in RAFTQUEUE_TOKEN"
                    + " is saved too."
        })
public final class ContextCommand implements Callable<Integer> {
    @Mixin
    private final ServerOptions options = new ServerOptions();

    @Override
    public @Nullable Integer call() {
        var contexts = new Contexts(options.environment());
        List<String> names = contexts.names();
        String selected = contexts.selected();
        Output out = options.output();
        var rows = new ArrayList<List<String>>();
        for (String name : names) {
            Context context = contexts.read(name);
            if (out.isJson()) {
                var json = context.json();
                json.remove("token");
                out.json(json.put("name", name).put("selected", name.equals(selected)));
            }
            rows.add(List.of(
                    (name.equals(selected) ? "* " : "  ") + name,
                    Output.orDash(context.server()),
                    Output.orDash(context.ca()),
                    context.token() != null ? "saved" : Output.orDash(context.tokenFile())));
        }
        if (rows.isEmpty()) {
            throw CommandFailure.notFound(
                    "there is no context: create one with \"queue context save NAME --server=...\"");
        }
        out.table(List.of("  NAME", "SERVER", "CA", "TOKEN"), rows);
        return 0;
    }

    @Command(
            customSynopsis = "queue context save NAME --server=HOST:PORT,... [--ca=FILE] [--token-file=FILE]",
            description = "Save these options as a context. The first context is selected automatically.")
    int save(
            @Parameters(paramLabel = "NAME", description = "Context name.") String name,
            @Mixin ServerOptions serverOptions) {
        Context context = serverOptions.resolve(null);
        serverOptions.connect(); // rejects a bad address or file now
        var contexts = new Contexts(serverOptions.environment());
        boolean first = contexts.names().isEmpty();
        contexts.save(
                name,
                new Context(context.server(), absolute(context.ca()), absolute(context.tokenFile()), context.token()));
        if (first) {
            contexts.select(name);
        }
        return 0;
    }

    @Command(customSynopsis = "queue context select NAME", description = "Make this context the default.")
    int select(@Parameters(paramLabel = "NAME", description = "Context name.") String name) {
        new Contexts(options.environment()).select(name);
        return 0;
    }

    @Command(customSynopsis = "queue context remove NAME", description = "Delete a context.")
    int remove(@Parameters(paramLabel = "NAME", description = "Context name.") String name) {
        new Contexts(options.environment()).remove(name);
        return 0;
    }

    /** Returns the absolute path, so that the file is found from any working directory. */
    private static @Nullable String absolute(@Nullable String file) {
        return file == null
                ? null
                : Path.of(OptionValue.expandHome(file))
                        .toAbsolutePath()
                        .normalize()
                        .toString();
    }
}
