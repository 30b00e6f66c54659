package io.raftqueue.internal.jgroups;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.Properties;
import java.util.zip.CRC32;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RAFT;
import org.jspecify.annotations.Nullable;

/** Refuses other releases of jgroups-raft: the hardened subclasses depend on the internals of one. */
public final class TestedVersion {
    private static final String TESTED = "1.1.4.Final";
    static final String METADATA = "META-INF/maven/org.jgroups/jgroups-raft/pom.properties";

    /** Identifies the release in a merged jar without Maven's metadata. */
    static final String RAFT_CLASS = "org/jgroups/protocols/raft/RAFT.class";

    private static final long RAFT_CLASS_CRC = 0xc6d7f437L;

    private TestedVersion() {}

    /** Throws an IllegalStateException with the remedy, if the class path has another release, or its IDs are taken. */
    public static void check() throws IOException {
        check(TestedVersion.class.getClassLoader());
        try {
            MethodHandles.publicLookup().ensureInitialized(RAFT.class);
            MethodHandles.publicLookup().ensureInitialized(ELECTION.class);
        } catch (ExceptionInInitializerError | NoClassDefFoundError | IllegalAccessException e) {
            throw new IllegalStateException(
                    "jgroups-raft cannot register its classes with JGroups ("
                            + (e.getCause() == null ? e : e.getCause())
                            + "): give the application's own protocols IDs other than 520 and 521, and its headers IDs other than 2000 to 2004 and 3000 to 3007",
                    e);
        }
    }

    static void check(ClassLoader loader) throws IOException {
        checkJGroups(loader);
        String found = version(loader);
        if (!TESTED.equals(found)) {
            throw new IllegalStateException("RaftQueue nodes are tested only with jgroups-raft " + TESTED
                    + ", and the class path has " + (found == null ? "an unknown version, without " + METADATA : found)
                    + ": depend on org.jgroups:jgroups-raft:" + TESTED);
        }
    }

    /** With JGroups 4 or older, a node would fail with a linkage error that does not name the library. */
    private static void checkJGroups(ClassLoader loader) throws IOException {
        var properties = new Properties();
        try (InputStream metadata = loader.getResourceAsStream("JGROUPS_VERSION.properties")) {
            if (metadata != null) {
                properties.load(metadata);
            }
        }
        String found = properties.getProperty("jgroups.version", "");
        if (found.matches("[0-4]\\..*")) {
            throw new IllegalStateException("RaftQueue nodes need JGroups 5, and the class path has JGroups " + found
                    + ": depend on org.jgroups:jgroups 5.4 or 5.5");
        }
    }

    private static @Nullable String version(ClassLoader loader) throws IOException {
        try (InputStream metadata = loader.getResourceAsStream(METADATA);
                InputStream code = loader.getResourceAsStream(RAFT_CLASS)) {
            if (metadata != null) {
                var properties = new Properties();
                properties.load(metadata);
                return properties.getProperty("version");
            }
            var crc = new CRC32();
            if (code != null) {
                crc.update(code.readAllBytes());
            }
            return crc.getValue() == RAFT_CLASS_CRC ? TESTED : null;
        }
    }
}
