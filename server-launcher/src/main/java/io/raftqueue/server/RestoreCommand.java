package io.raftqueue.server;

import io.raftqueue.internal.log.BackupReader;
import io.raftqueue.internal.replica.offline.BackupRestore;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Makes the directory of a new cluster's first node out of a backup. */
@Command(
        name = "restore",
        customSynopsis = "queue restore FILE|- DIR",
        description =
                "Make a data directory out of a backup. The node that starts with it is the first one of a new cluster;"
                        + " others join it with empty directories.",
        footer = {
            "",
            "Exit codes: 0 when the directory has the whole backup; 1 when it has nothing of it (the reason is printed);",
            "2 for a wrong command line."
        })
final class RestoreCommand implements Callable<Integer> {
    private static final int PIECE = 256 << 10;

    @Parameters(index = "0", paramLabel = "FILE", description = "What \"queue backup\" wrote; - is stdin.")
    private String backup = "";

    @Parameters(index = "1", paramLabel = "DIR", description = "A new or empty directory, for -dir.")
    private String directory = "";

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() {
        Path target = Path.of(Given.atHome(directory));
        BackupReader.Content content;
        try (InputStream stream = new BufferedInputStream(
                backup.equals("-") ? System.in : Files.newInputStream(Path.of(Given.atHome(backup))), PIECE)) {
            content = BackupRestore.restore(stream, target);
        } catch (NoSuchFileException e) {
            throw CommandFailure.runtime("there is no file " + backup + ": give what \"queue backup\" wrote");
        } catch (FileSystemException e) {
            throw CommandFailure.runtime("nothing was restored, because " + backup + " cannot be read or " + target
                    + " not written (" + e + "): see to that, and run this again");
        } catch (IOException e) {
            throw CommandFailure.runtime(backup + " is no whole backup, and nothing of it was restored: "
                    + CommandFailure.oneLine(e) + "; take another one");
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime("nothing was restored: " + CommandFailure.oneLine(e));
        }
        Instant made = Instant.ofEpochMilli(content.origin().millis()).truncatedTo(ChronoUnit.SECONDS);
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        out.println(String.format(
                Locale.ROOT, "%s has %,d messages, as they were at %s", target, content.messages(), made));
        out.println("start the first node with -dir=" + target + ", and all others with empty directories");
        out.flush();
        return 0;
    }
}
