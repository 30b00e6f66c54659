package io.raftqueue.internal.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Tells a full disk from a broken one. The JDK has no exception class for ENOSPC and EDQUOT, only the text of the C
 * library, in the language of the process.
 */
final class DiskErrors {
    /** A device of Linux that is always full. */
    private static final Path FULL = Path.of("/dev/full");

    private static final String NO_ROOM = "no space left";
    /** How this process calls a full disk. Learned at the start, when there is a descriptor for it. */
    private static final String NO_ROOM_HERE = learn();

    private DiskErrors() {}

    /** Loads all classes that are needed here: when no file can be opened, none can be loaded. */
    static void load() {
        ofName(new DiskFullException(NO_ROOM_HERE));
        ofName(new IOException(FULL.toString()));
    }

    private static String learn() {
        try (FileChannel full = FileChannel.open(FULL, StandardOpenOption.WRITE)) {
            full.write(ByteBuffer.allocate(1));
            return NO_ROOM;
        } catch (IOException e) {
            return e instanceof FileSystemException
                    ? NO_ROOM
                    : reason(e); // a FileSystemException: it has no such device
        }
    }

    /** The text of the C library, in small letters, without the file's name. */
    static String reason(IOException e) {
        String text = e instanceof FileSystemException f ? f.getReason() : e.getMessage();
        return String.valueOf(text).toLowerCase(Locale.ROOT);
    }

    /** The exception of a write or fsync: a {@link DiskFullException} if the disk or a quota is full. */
    static IOException ofWrite(IOException e) {
        String reason = reason(e);
        // Most languages have the word "quota" in their text of EDQUOT, which no device provokes.
        boolean full = reason.contains(NO_ROOM) || reason.contains(NO_ROOM_HERE) || reason.contains("quota");
        return full ? new DiskFullException(String.valueOf(e.getMessage()), e) : e;
    }

    /** The exception of an operation that makes a name or opens a file, which may also lack a descriptor. */
    static IOException ofName(IOException e) {
        IOException translated = ofWrite(e);
        return translated == e && Descriptors.areLacking(e)
                ? DiskFullException.withoutDescriptor(String.valueOf(e.getMessage()), e)
                : translated;
    }
}
