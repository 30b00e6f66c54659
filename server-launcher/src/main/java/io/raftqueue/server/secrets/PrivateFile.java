package io.raftqueue.server.secrets;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;

/** Writes files that hold secrets. Only the owner can read them, and they are replaced atomically. */
public final class PrivateFile {
    private PrivateFile() {}

    /** Replaces the file. An existing file keeps its owner, because the node that reads it may run as another user. */
    public static void write(Path file, String text) throws IOException {
        write(file, text, "rw-------");
    }

    /** Like {@link #write}, but the file is world-readable. */
    public static void writePublic(Path file, String text) throws IOException {
        write(file, text, "rw-r--r--");
    }

    private static void write(Path named, String text, String permissions) throws IOException {
        // Follow a symbolic link instead of replacing it.
        Path file = Files.exists(named) ? named.toRealPath() : named.toAbsolutePath();
        Path draft = Files.createTempFile(file.getParent(), "." + file.getFileName(), ".tmp");
        try {
            Files.writeString(draft, text);
            var mode = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
            if (mode != null) { // not on Windows
                if (Files.exists(file)) {
                    var before = Files.readAttributes(file, java.nio.file.attribute.PosixFileAttributes.class);
                    if (!before.owner().equals(mode.readAttributes().owner())) {
                        mode.setOwner(before.owner());
                        mode.setGroup(before.group());
                    }
                }
                mode.setPermissions(PosixFilePermissions.fromString(permissions));
            }
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(draft);
        }
    }
}
