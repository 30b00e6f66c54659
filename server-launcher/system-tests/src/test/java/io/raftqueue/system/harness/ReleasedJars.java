package io.raftqueue.system.harness;

import io.raftqueue.simulation.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;

/** The server jars of earlier releases. {@code .ci/releases DIR} builds them, and {@code -Dreleases=DIR} names the directory. */
public final class ReleasedJars {
    private ReleasedJars() {}

    public static Path of(String release) {
        Path jar = Path.of(System.getProperty("releases", "../target/releases"), release + ".jar");
        Prerequisites.require(Files.exists(jar), jar + ", which .ci/releases builds");
        return jar.toAbsolutePath().normalize();
    }
}
