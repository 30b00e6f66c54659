package io.raftqueue.spring;

import io.raftqueue.RaftQueue;
import io.raftqueue.spring.internal.support.SetupException;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The starter uses internal packages of the library, which change between versions. This reports a mismatch before any bean
 * fails with a missing class.
 */
final class LibraryVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        check(LibraryVersionCheck.class.getPackage(), RaftQueue.class.getPackage());
    }

    static void check(Package starter, Package library) {
        String needed = versionOf(starter);
        String found = versionOf(library);
        if (needed != null && found != null && !needed.equals(found)) {
            throw new SetupException(
                    "The RaftQueue starter " + needed + " cannot run with the RaftQueue library " + found + ".",
                    "Give io.raftqueue:raftqueue and io.raftqueue:raftqueue-spring-boot-starter the same version.");
        }
    }

    /** Returns the version without its commit, or null if the classes were repackaged, or are in no jar. */
    private static @Nullable String versionOf(Package classes) {
        String title = classes.getImplementationTitle();
        String version = classes.getImplementationVersion();
        return title == null || version == null || !title.startsWith("RaftQueue")
                ? null
                : version.replaceFirst("\\+.*", "");
    }
}
