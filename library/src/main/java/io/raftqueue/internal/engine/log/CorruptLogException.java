package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import org.jspecify.annotations.Nullable;

/** Thrown if acknowledged data may be corrupt or missing on disk. The node must stop using the directory. */
public final class CorruptLogException extends LogException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final String finding;
    private final String reason;

    CorruptLogException(DiskDirectory disk, String file, long offset, String reason) {
        this(disk.path(), file, offset, reason, null);
    }

    /** @param offset bytes from the start of the file; -1 for the whole file */
    public CorruptLogException(String path, String file, long offset, String reason, @Nullable Throwable cause) {
        super(
                finding(path, file, offset, reason)
                        + ". Nothing in it was changed. Keep this directory. If a majority of the other nodes runs, start this"
                        + " node with an empty one: it gets everything from them, while an older copy would lose what was"
                        + " acknowledged since. Otherwise \"queue export\" saves the messages that are intact; see also"
                        + " \"Restore after a disaster\" in server-launcher/docs/disaster-recovery.md",
                cause);
        this.file = file;
        this.finding = finding(path, file, offset, reason);
        this.reason = reason;
    }

    private static String finding(String path, String file, long offset, String reason) {
        return path + "/" + file + (offset < 0 ? "" : " at offset " + offset) + " is damaged: " + reason;
    }

    /** Returns the message without the remedy. */
    public String finding() {
        return finding;
    }

    String reason() {
        return reason;
    }

    public String file() {
        return file;
    }
}
