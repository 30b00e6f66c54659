package io.raftqueue.spring.internal.support;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the loggers of the internal packages. Applications configure loggers by name, so a name omits the subpackage. */
public final class Loggers {
    private Loggers() {}

    /** Returns the logger {@code io.raftqueue.spring.} followed by the simple name of the class. */
    public static Logger of(Class<?> type) {
        return LoggerFactory.getLogger("io.raftqueue.spring." + type.getSimpleName());
    }
}
