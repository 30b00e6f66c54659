package io.raftqueue.server.client.terminal;

import io.raftqueue.internal.base.platform.Platform;
import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Finds out what stdin, stdout and stderr are connected to, which each system reveals in its own way. */
final class StandardStreams {
    private static final int FILE_TYPE_MASK = 0xF000;
    private static final int PIPE = 0x1000;
    private static final int SOCKET = 0xC000;

    private StandardStreams() {}

    /** On Windows, Java tells only whether both stdin and stdout are a console. That answers for all three. */
    static boolean isTerminal(int descriptor) {
        return switch (Platform.CURRENT) {
            case WINDOWS -> hasConsole();
            case LINUX -> linksToTerminal(descriptor);
            case OTHER_POSIX -> testsAsTerminal(descriptor);
        };
    }

    @SuppressWarnings("SystemConsoleNull") // isTerminal is asked where it exists
    private static boolean hasConsole() {
        Console console = System.console();
        if (console == null) {
            return false;
        }
        try {
            // Java 22 to 24 have a console even if the streams are redirected.
            return Boolean.TRUE.equals(Console.class.getMethod("isTerminal").invoke(console));
        } catch (ReflectiveOperationException beforeJava22) {
            return true;
        }
    }

    private static boolean linksToTerminal(int descriptor) {
        try {
            String file = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor))
                    .toString();
            return file.startsWith("/dev/pts/") || file.startsWith("/dev/tty") || file.equals("/dev/console");
        } catch (IOException e) {
            return testsAsTerminal(descriptor); // /proc is not mounted
        }
    }

    private static boolean testsAsTerminal(int descriptor) {
        try {
            return new ProcessBuilder("test", "-t", Integer.toString(descriptor))
                            .inheritIO()
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns UTF-8, except for a Windows console, which shows bytes in its code page. */
    static Charset stdoutCharset() {
        return Platform.CURRENT == Platform.WINDOWS && hasConsole()
                ? Objects.requireNonNull(System.console()).charset()
                : StandardCharsets.UTF_8;
    }

    static boolean isStdoutPiped() {
        if (Platform.CURRENT == Platform.WINDOWS) {
            return WindowsStdout.PIPED;
        }
        try {
            int type = (Integer) Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") & FILE_TYPE_MASK;
            return type == PIPE || type == SOCKET;
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Determined once, because two threads cannot try the same lock. */
    private static final class WindowsStdout {
        static final boolean PIPED = !hasConsole() && !isFile();

        private WindowsStdout() {}

        /** Java cannot ask for the type of a handle, but only a file can be locked. */
        private static boolean isFile() {
            try {
                // Closing the stream would close stdout.
                FileLock lock = PortableFiles.tryLock(new FileOutputStream(FileDescriptor.out).getChannel(), false);
                if (lock != null) {
                    lock.release();
                }
                return true;
            } catch (IOException e) {
                return false;
            }
        }
    }
}
