package io.raftqueue.server;

import io.raftqueue.internal.engine.replica.offline.BackupSummary;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Progress;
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

/** Restores a backup into the data directory of a new cluster's first node. */
@Command(
        name = "restore",
        customSynopsis = "queue restore FILE|- DIR",
        description = "Restore a backup into a new data directory. The node that starts with it is the first "
                + "member of a new cluster; other nodes join with empty directories.",
        footer = {
            "",
            "Exit codes: 0 if the whole backup was restored; 1 if nothing was restored (see stderr);",
            "2 on a usage error."
        })
final class RestoreCommand implements Callable<Integer> {
    private static final int BUFFER_BYTES = 256 << 10;

    @Parameters(index = "0", paramLabel = "FILE", description = "A file written by \"queue backup\", or - for stdin.")
    private String backup = "";

    @Parameters(index = "1", paramLabel = "DIR", description = "A new or empty directory, to use as -dir.")
    private String directory = "";

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() {
        Path target = Path.of(OptionValue.expandHome(directory));
        BackupSummary content;
        try (InputStream source =
                        backup.equals("-") ? System.in : Files.newInputStream(Path.of(OptionValue.expandHome(backup)));
                InputStream stream = new BufferedInputStream(new ProgressStream(source), BUFFER_BYTES)) {
            content = BackupSummary.restore(stream, target);
        } catch (NoSuchFileException e) {
            throw CommandFailure.runtime("there is no file " + backup + ": specify a file written by \"queue backup\"");
        } catch (FileSystemException e) {
            throw CommandFailure.runtime("nothing was restored, because " + backup + " cannot be read or " + target
                    + " cannot be written (" + e + "): fix the cause and try again");
        } catch (IOException e) {
            throw CommandFailure.runtime(backup + " is not a complete backup, and nothing was restored: "
                    + CommandFailure.oneLine(e) + "; use another backup");
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime("nothing was restored: " + CommandFailure.oneLine(e));
        }
        Instant createdAt = Instant.ofEpochMilli(content.origin().millis()).truncatedTo(ChronoUnit.SECONDS);
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        String messages = content.messages() == null
                ? "the queues"
                : String.format(Locale.ROOT, "%,d messages", content.messages());
        out.println(target + " has " + messages + ", as they were at " + createdAt);
        out.println("start the first node with -dir=" + target + ", and all others with empty directories");
        out.flush();
        return 0;
    }

    /**
     * Shows how much has been read. It does not forward {@code available()}, which fails if the file is a pipe, as in
     * {@code queue restore <(zcat backup.gz) DIR}.
     */
    private static final class ProgressStream extends InputStream {
        private final Progress progress = new Progress("MiB");
        private final InputStream source;
        private long bytesRead;

        ProgressStream(InputStream source) {
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = source.read(bytes, offset, length);
            bytesRead += Math.max(count, 0);
            progress.update(bytesRead >> 20);
            return count;
        }

        @Override
        public void close() {
            progress.clear();
        }
    }
}
