package io.raftqueue.internal.node;

import io.raftqueue.internal.base.platform.Platform;
import io.raftqueue.internal.base.text.ConsumerName;
import java.io.IOException;

/** The default name of this process's consumers, such as {@code 4711@web-1}. Determined on first use. */
final class ProcessName {
    static final String VALUE = find();

    private ProcessName() {}

    private static String find() {
        String pid = Long.toString(ProcessHandle.current().pid());
        try {
            String host = Platform.hostName();
            return ConsumerName.isValid(pid + "@" + host) ? pid + "@" + host : pid;
        } catch (IOException unknownHost) {
            return pid;
        }
    }
}
