package io.raftqueue.internal.engine.log.disk;

import io.raftqueue.internal.base.platform.Platform;
import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Distinguishes a full disk from a failed one. The JDK has no exception class for ENOSPC and EDQUOT, only the C
 * library's localized message. Linux reveals that message on request; on Windows the free space decides.
 */
final class DiskErrors {
    /** A Linux device that is always full. */
    private static final Path FULL = Path.of("/dev/full");

    private static final String NO_SPACE = "no space left";
    /** The ENOSPC message in this process's locale. Probed at startup, while a descriptor is available. */
    private static final String NO_SPACE_LOCALIZED = probeNoSpaceMessage();

    /** More than one write needs, so that a failed write with less free space than this has probably run out of it. */
    private static final long FULL_BELOW_BYTES = 1 << 20;

    private DiskErrors() {}

    /** Preloads the classes needed here, because none can be loaded once descriptors are exhausted. */
    static void load() {
        translateOpenError(FULL, new DiskFullException(NO_SPACE_LOCALIZED));
        translateOpenError(FULL, new IOException(FULL.toString()));
    }

    private static String probeNoSpaceMessage() {
        if (Platform.CURRENT != Platform.LINUX) {
            return NO_SPACE;
        }
        try (FileChannel full = FileChannel.open(FULL, StandardOpenOption.WRITE)) {
            full.write(ByteBuffer.allocate(1));
            return NO_SPACE;
        } catch (IOException e) {
            return e instanceof FileSystemException
                    ? NO_SPACE
                    : reason(e); // a FileSystemException means that the device does not exist
        }
    }

    /** Returns the C library's message in lower case, without the file name. */
    static String reason(IOException e) {
        String text = e instanceof FileSystemException f ? f.getReason() : e.getMessage();
        return String.valueOf(text).toLowerCase(Locale.ROOT);
    }

    /** Translates a write or fsync error to a {@link DiskFullException} if the disk or a quota is full. */
    static IOException translateWriteError(Path file, IOException e) {
        String reason = reason(e);
        // No device can provoke EDQUOT, but its message contains "quota" in most languages.
        boolean full = reason.contains(NO_SPACE)
                || reason.contains(NO_SPACE_LOCALIZED)
                || reason.contains("quota")
                || isFullOnWindows(file, e);
        return full ? new DiskFullException(String.valueOf(e.getMessage()), e) : e;
    }

    private static boolean isFullOnWindows(Path file, IOException e) {
        // An error of a more specific class has another cause.
        boolean unspecific = e.getClass() == IOException.class || e.getClass() == FileSystemException.class;
        if (!unspecific || !PortableFiles.hasWindowsRules(file)) {
            return false;
        }
        if (reason(e).contains("not enough space on the disk")) {
            return true; // even if another program has freed space since
        }
        try {
            return Files.getFileStore(file.resolveSibling(".")).getUsableSpace() < FULL_BELOW_BYTES;
        } catch (IOException unknown) {
            return false;
        }
    }

    /** Translates the error of creating, renaming or opening a file, which may also fail for lack of a descriptor. */
    @SuppressWarnings("ReferenceEquality")
    static IOException translateOpenError(Path file, IOException e) {
        IOException translated = translateWriteError(file, e);
        return translated == e && FileDescriptors.areExhausted(e)
                ? DiskFullException.withoutDescriptor(String.valueOf(e.getMessage()), e)
                : translated;
    }
}
