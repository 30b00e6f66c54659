package io.raftqueue.internal.base.platform;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** The kind of operating system. */
public enum Platform {
    LINUX,
    WINDOWS,
    /** macOS and the other POSIX systems, which have neither {@code /proc} nor {@code /dev/full}. */
    OTHER_POSIX;

    public static final Platform CURRENT = named(System.getProperty("os.name", ""));

    private static Platform named(String name) {
        return name.startsWith("Windows") ? WINDOWS : name.equals("Linux") ? LINUX : OTHER_POSIX;
    }

    /** Quotes an argument of a command that the user may paste into the usual shell. It must not contain an apostrophe. */
    public static String quote(String argument) {
        return CURRENT == WINDOWS ? '"' + argument.replace("\"", "\\\"") + '"' : "'" + argument + "'";
    }

    /** Returns the name of this machine. */
    public static String hostName() throws IOException {
        // The JDK also resolves the name, which may take seconds or fail in a container.
        Path linux = Path.of("/proc/sys/kernel/hostname");
        return CURRENT == LINUX && Files.isReadable(linux)
                ? Files.readAllLines(linux).get(0)
                : InetAddress.getLocalHost().getHostName();
    }
}
