package io.raftqueue.internal.node;

import io.raftqueue.internal.text.ConsumerName;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** The default name of this process's consumers, such as {@code 4711@web-1}. Determined on first use. */
final class ProcessName {
    static final String VALUE = find();

    private ProcessName() {}

    private static String find() {
        String pid = Long.toString(ProcessHandle.current().pid());
        try {
            // The JDK also resolves the name, which may take seconds or fail in a container.
            Path linux = Path.of("/proc/sys/kernel/hostname");
            String host = Files.isReadable(linux)
                    ? Files.readAllLines(linux).get(0)
                    : InetAddress.getLocalHost().getHostName();
            return ConsumerName.isValid(pid + "@" + host) ? pid + "@" + host : pid;
        } catch (IOException unknownHost) {
            return pid;
        }
    }
}
