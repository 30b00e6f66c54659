package io.raftqueue.internal.engine.jgroups;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.zip.CRC32;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RAFT;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Refuses other releases of jgroups-raft: the hardened subclasses depend on its internals. */
public final class TestedVersion {
    private static final String DECLARED = "1.1.6.Final";
    static final String METADATA = "META-INF/maven/org.jgroups/jgroups-raft/pom.properties";

    /** Identifies the release in a merged jar without Maven's metadata. */
    static final String RAFT_CLASS = "org/jgroups/protocols/raft/RAFT.class";

    /** The tested releases, by the CRC-32 of that class. Applications may have pinned the older one. */
    private static final Map<Long, String> TESTED = Map.of(0xc6d7f437L, "1.1.4.Final", 0x7076ad83L, DECLARED);

    private TestedVersion() {}

    /** Throws an IllegalStateException with the remedy, if the class path has another release or lacks classes, or its IDs are taken. */
    public static void check() throws IOException {
        check(TestedVersion.class.getClassLoader());
        try {
            MethodHandles.publicLookup().ensureInitialized(RAFT.class);
            MethodHandles.publicLookup().ensureInitialized(ELECTION.class);
        } catch (ExceptionInInitializerError | NoClassDefFoundError | IllegalAccessException e) {
            // JGroups has no exception type for a taken ID, and a second attempt gets only the text of the first
            // failure.
            String reason = String.valueOf(e.getCause() == null ? e : e.getCause());
            String remedy = reason.contains("is already in")
                    ? "give the application's own protocols IDs other than 520 and 521, and its headers IDs other than 2000 to 2004 and 3000 to 3007"
                    : "do not minimize or relocate org.jgroups, which loads its classes by name";
            throw new IllegalStateException(
                    "jgroups-raft cannot register its classes with JGroups (" + reason + "): " + remedy, e);
        }
    }

    static void check(ClassLoader loader) throws IOException {
        checkJGroups(loader);
        String found = version(loader);
        if (found == null || !TESTED.containsValue(found)) {
            throw new IllegalStateException("RaftQueue nodes are tested only with jgroups-raft "
                    + String.join(" and ", new TreeSet<>(TESTED.values()))
                    + ", and the class path has " + (found == null ? "an unknown version, without " + METADATA : found)
                    + ": depend on org.jgroups:jgroups-raft:" + DECLARED);
        }
    }

    /** With JGroups 4 or older, a node would fail with a linkage error that does not name the library. */
    private static void checkJGroups(ClassLoader loader) throws IOException {
        String found = property(loader, "JGROUPS_VERSION.properties", "jgroups.version");
        if (found.matches("[0-4]\\..*")) {
            throw new IllegalStateException("RaftQueue nodes need JGroups 5, and the class path has JGroups " + found
                    + ": depend on org.jgroups:jgroups 5.4 or 5.5");
        }
        // Maven gives Infinispan our version if RaftQueue is declared first. Its linkage error would hide that cause.
        String infinispan = property(loader, "META-INF/maven/org.infinispan/infinispan-core/pom.properties", "version");
        if (found.startsWith("5.4.") && infinispan.matches("(1[6-9]|[2-9][0-9])\\..*")) {
            LoggerFactory.getLogger(TestedVersion.class)
                    .warn(
                            "Infinispan {} needs JGroups 5.5 or later for clustered caches, and the class path has {}: declare"
                                    + " Infinispan before RaftQueue, or depend on its version of org.jgroups:jgroups",
                            infinispan,
                            found);
        }
    }

    /** Returns an empty string if the resource or the key is missing. */
    private static String property(ClassLoader loader, String resource, String key) throws IOException {
        var properties = new Properties();
        try (InputStream in = loader.getResourceAsStream(resource)) {
            if (in != null) {
                properties.load(in);
            }
        }
        return properties.getProperty(key, "");
    }

    private static @Nullable String version(ClassLoader loader) throws IOException {
        String declared = property(loader, METADATA, "version");
        if (!declared.isEmpty()) {
            return declared;
        }
        try (InputStream code = loader.getResourceAsStream(RAFT_CLASS)) {
            var crc = new CRC32();
            if (code != null) {
                crc.update(code.readAllBytes());
            }
            return TESTED.get(crc.getValue());
        }
    }
}
