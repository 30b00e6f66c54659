package io.raftqueue.internal.base.access;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current contents of the access file. The owner calls {@link #reload} about once a second. Changes are detected by
 * content rather than modification time, so that a swapped symbolic link, as Kubernetes uses, is noticed too.
 */
public final class CurrentAccess {
    private static final Logger LOG = LoggerFactory.getLogger(CurrentAccess.class);

    private final Path file;
    private volatile AccessList list;

    /**
     * The contents last read, and whether they have been processed (applied or rejected). Only {@link #reload} uses
     * these fields.
     */
    private byte[] lastRead;

    private boolean processed = true;
    private String lastReadError = "";

    /** Reads the file. Throws an IllegalArgumentException that names the file, line, cause and remedy. */
    public CurrentAccess(Path file) {
        this.file = file;
        this.lastRead = AccessFile.bytes(file);
        this.list = AccessFile.parse(file, lastRead);
        warnOfMistakes();
    }

    private void warnOfMistakes() {
        list.warnings().forEach(warning -> LOG.warn("access file {}, {}", file, warning));
        if (list.size() == 0) {
            LOG.warn(
                    "access file {} has no client, so nobody can use the queues: \"queue token NAME ROLES\" adds one",
                    file);
        }
    }

    /** Returns the current list. Thread-safe. */
    public AccessList list() {
        return list;
    }

    /** Whether the member is denied although its certificate is valid, for example because its key may be compromised. */
    public boolean refuses(String memberId) {
        return list.refuses(memberId);
    }

    /**
     * Applies the file's contents if they have changed. They must be the same on two consecutive calls, because editors
     * and copy tools may write a file incrementally, and a partial file would lock clients out. An invalid, empty or
     * missing file is logged once, and the previous contents stay in effect. Blocks on disk I/O; must not be called
     * concurrently.
     *
     * @return whether new contents were applied
     */
    public boolean reload() {
        byte[] contents;
        try {
            contents = AccessFile.bytes(file);
            lastReadError = "";
        } catch (IllegalArgumentException e) {
            if (!lastReadError.equals(e.getMessage())) {
                lastReadError = String.valueOf(e.getMessage());
                LOG.warn("{}; the previous contents stay in force", lastReadError);
            }
            return false;
        }
        boolean unchanged = Arrays.equals(contents, lastRead);
        if (!unchanged || processed) {
            lastRead = contents;
            processed = unchanged;
            return false;
        }
        processed = true;
        if (new String(contents, StandardCharsets.ISO_8859_1).isBlank() && list.size() > 0) {
            LOG.warn(
                    "access file {} is empty, as after a failed copy or on a full disk: restore it; the "
                            + "previous contents stay in force. To lock all clients out, write a comment into it "
                            + "(#)",
                    file);
            return false;
        }
        try {
            list = AccessFile.parse(file, contents);
            warnOfMistakes();
            return true;
        } catch (IllegalArgumentException e) {
            LOG.warn("{}; the previous contents stay in force", e.getMessage());
            return false;
        }
    }
}
