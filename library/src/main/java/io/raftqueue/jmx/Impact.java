package io.raftqueue.jmx;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** What an operation does, which decides its role, its logging and its place in a console. The default is a change. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Impact {
    Kind value();

    /** In the order in which consoles list them, so that a click that misses a harmless button deletes nothing. */
    enum Kind {
        READS,
        CHANGES,
        DELETES
    }
}
