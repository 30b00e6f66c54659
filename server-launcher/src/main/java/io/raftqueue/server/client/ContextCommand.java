package io.raftqueue.server.client;

import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
import io.raftqueue.server.client.terminal.Output;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Keeps the options for a cluster under a name. */
@Command(
        name = "context",
        customSynopsis = {
            "queue context",
            "       queue context save NAME --server=HOST:PORT,... [--ca=FILE] [--token-file=FILE]",
            "       queue context select NAME",
            "       queue context remove NAME"
        },
        description =
                "Keep the options for a cluster under a name. Without a word more, list the contexts; the selected"
                        + " one has a *. It holds for commands that name no server.",
        footer = {
            "",
            "They are files in ~/.config/raftqueue that only you can read. A token from RAFTQUEUE_TOKEN is kept there, too."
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
            throw CommandFailure.nothing("there is no context: \"queue context save NAME --server=...\" makes one");
        }
        out.table(List.of("  NAME", "SERVER", "CA", "TOKEN"), rows);
        return 0;
    }

    @Command(
            customSynopsis = "queue context save NAME --server=HOST:PORT,... [--ca=FILE] [--token-file=FILE]",
            description = "Keep these options under a name. The first context is selected, too.")
    int save(@Parameters(paramLabel = "NAME", description = "Any name.") String name, @Mixin ServerOptions given) {
        Context context = given.given(null);
        given.connect(); // so that a bad address or file is refused now
        var contexts = new Contexts(given.environment());
        boolean first = contexts.names().isEmpty();
        contexts.save(
                name, new Context(context.server(), whole(context.ca()), whole(context.tokenFile()), context.token()));
        if (first) {
            contexts.select(name);
        }
        return 0;
    }

    @Command(customSynopsis = "queue context select NAME", description = "Use this one when nothing else is said.")
    int select(@Parameters(paramLabel = "NAME", description = "A context.") String name) {
        new Contexts(options.environment()).select(name);
        return 0;
    }

    @Command(customSynopsis = "queue context remove NAME", description = "Delete it.")
    int remove(@Parameters(paramLabel = "NAME", description = "A context.") String name) {
        new Contexts(options.environment()).remove(name);
        return 0;
    }

    /** So that it is found from any folder. */
    private static @Nullable String whole(@Nullable String file) {
        return file == null
                ? null
                : Path.of(Given.atHome(file)).toAbsolutePath().normalize().toString();
    }
}
