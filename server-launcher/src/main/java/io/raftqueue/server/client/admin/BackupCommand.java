package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.engine.log.CorruptBackupException;
import io.raftqueue.internal.engine.replica.offline.BackupSummary;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes a backup of a running cluster to a file. */
@Command(
        name = "backup",
        customSynopsis =
                "queue backup [FILE|DIR|-] [--keep=N] [--server=HOST:PORT,...] [--ca=FILE] [--token-file=FILE]",
        description = "Back up a running cluster to a single file for \"queue restore\". The cluster stays "
                + "available. The file gets its final name only after it is complete, verified and synced "
                + "to disk. It can also contain the payloads of messages that were already acknowledged.",
        footer = {
            "",
            "Exit codes: 0 if the backup is complete; 1 if no backup was written (see stderr);",
            "2 on a usage error."
        })
public final class BackupCommand implements Callable<Integer> {
    /** The extra time for the first byte, because the node writes a snapshot first. */
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(5);

    private static final int MAX_ATTEMPTS = 3;
    private static final String WRONG_SERVER_REMEDY = "set --server to the HTTP address of a RaftQueue node";
    private static final DateTimeFormatter NAME_FORMAT = DateTimeFormatter.ofPattern(
                    "'raftqueue-'yyyyMMdd'T'HHmmss'Z.backup'")
            .withZone(ZoneOffset.UTC);
    private static final String NAME_PATTERN = "raftqueue-[0-9]{8}T[0-9]{6}Z\\.backup";

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE|DIR|-",
            description = "Output file, a directory (for a timestamped file), or - for stdout. Default: the "
                    + "current directory.")
    private String destination = ".";

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = "After the backup, keep only the newest N timestamped backups in DIR.")
    private @Nullable Integer keep;

    @Mixin
    private final ServerOptions options = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException, IOException {
        boolean named = destination.equals("-") || !Files.isDirectory(Path.of(OptionValue.expandHome(destination)));
        if (keep != null && (named || keep < 1)) {
            throw CommandFailure.usage("--keep=" + keep
                    + (named ? " needs a directory for timestamped backups" : " is invalid: use 1 or more"));
        }
        ClusterClient client = options.connect().skipUnresponsive();
        if (destination.equals("-")) {
            toStdout(client);
            return 0;
        }
        Path target = Path.of(OptionValue.expandHome(destination));
        Path file = named
                ? target
                : target.resolve(NAME_FORMAT.format(Instant.now())).normalize();
        if (!named) {
            BackupFile.deleteAbandoned(target, NAME_PATTERN); // first, because the new backup needs the space
        }
        print(file, toFile(client, file));
        if (keep != null) {
            deleteOlder(target, file, keep - 1);
        }
        return 0;
    }

    private static InputStream stream(ClusterClient client) throws InterruptedException {
        return client.get("/backup").extendTimeout(SNAPSHOT_TIMEOUT).stream();
    }

    private static BackupSummary toFile(ClusterClient client, Path file) throws InterruptedException, IOException {
        try (BackupFile backup = BackupFile.create(file)) {
            fetch(client, backup);
            return backup.publish();
        } catch (CorruptBackupException e) {
            throw CommandFailure.runtime("the written file is not a complete backup (" + e.getMessage()
                    + ") and was deleted: check the disk of " + file + ", and run this again");
        }
    }

    /** Fails over to the next server if a node dies mid-transfer, or a server is not a node. */
    private static void fetch(ClusterClient client, BackupFile backup) throws InterruptedException {
        for (int attempts = 1; ; attempts++) {
            try (InputStream stream = stream(client)) {
                backup.write(stream);
                return;
            } catch (IOException e) {
                if (attempts == MAX_ATTEMPTS) {
                    throw e instanceof CorruptBackupException ? invalidBackup(client, e) : truncated(client, e);
                }
                client.failOverFrom(client.server());
            }
        }
    }

    private static CommandFailure invalidBackup(ClusterClient client, IOException e) {
        return CommandFailure.runtime("the response from " + client.server() + " is not a complete backup ("
                + e.getMessage() + ") and was discarded: " + WRONG_SERVER_REMEDY);
    }

    private static CommandFailure truncated(ClusterClient client, IOException e) {
        return CommandFailure.runtime("the backup was cut off by " + client.server() + " (" + CommandFailure.oneLine(e)
                + ") and was discarded: run this again, and list all nodes in --server to allow failover");
    }

    /** Output cannot be taken back, so an incomplete backup fails without a retry. */
    private static void toStdout(ClusterClient client) throws InterruptedException {
        try (InputStream stream = stream(client);
                OutputStream out = new FileOutputStream(FileDescriptor.out)) {
            BackupFile.copy(stream, out::write);
        } catch (IOException e) {
            String remedy = e instanceof CorruptBackupException ? WRONG_SERVER_REMEDY : "run this again";
            throw CommandFailure.runtime("the output from " + client.server() + " is not a complete backup ("
                    + CommandFailure.oneLine(e) + "): delete it, and " + remedy);
        }
    }

    private void print(Path file, BackupSummary content) {
        Output out = options.output();
        Instant created = Instant.ofEpochMilli(content.origin().millis()).truncatedTo(ChronoUnit.SECONDS);
        if (out.isJson()) {
            out.json(JsonNodeFactory.instance
                    .objectNode()
                    .put("file", file.toString())
                    .put("made", created.toString())
                    .put("messages", content.messages())
                    .put("bytes", content.bytes()));
        } else {
            String messages =
                    content.messages() == null ? "" : String.format(Locale.ROOT, "%,d messages, ", content.messages());
            out.line(String.format(Locale.ROOT, "%s has %s%,d bytes", file, messages, content.bytes()));
        }
    }

    /** Deletes old backups. The new one is always kept, whatever timestamps the others have. */
    private static void deleteOlder(Path directory, Path created, int keep) {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> newestFirst = files.filter(
                            file -> String.valueOf(file.getFileName()).matches(NAME_PATTERN))
                    .filter(file -> !file.normalize().equals(created))
                    .sorted(Comparator.reverseOrder())
                    .toList();
            for (Path old : newestFirst.subList(Math.min(keep, newestFirst.size()), newestFirst.size())) {
                PortableFiles.delete(old);
            }
        } catch (IOException e) {
            throw CommandFailure.runtime("the backup is complete, but older backups in " + directory
                    + " could not be deleted (" + CommandFailure.oneLine(e) + "): delete them manually");
        }
    }
}
