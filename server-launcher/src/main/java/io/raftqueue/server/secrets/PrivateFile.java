package io.raftqueue.server.secrets;

import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

    private static void write(Path path, String text, String permissions) throws IOException {
        // Follow a symbolic link instead of replacing it.
        Path file = PortableFiles.exists(path) ? path.toRealPath() : path.toAbsolutePath();
        Path temporary = Files.createTempFile(file.getParent(), "." + file.getFileName(), ".tmp");
        try {
            Files.writeString(temporary, text);
            var mode = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
            if (mode != null) { // not on Windows
                if (PortableFiles.exists(file)) {
                    var existing = Files.readAttributes(file, java.nio.file.attribute.PosixFileAttributes.class);
                    if (!existing.owner().equals(mode.readAttributes().owner())) {
                        mode.setOwner(existing.owner());
                        mode.setGroup(existing.group());
                    }
                }
                mode.setPermissions(PosixFilePermissions.fromString(permissions));
            }
            PortableFiles.rename(temporary, file);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
