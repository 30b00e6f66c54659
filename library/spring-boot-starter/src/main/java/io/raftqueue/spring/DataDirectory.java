package io.raftqueue.spring;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves {@code raftqueue.directory} in the file system. Spring prefers a resource of the same name, such as
 * {@code target/classes/data}, which the next build deletes.
 */
final class DataDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    /** Every directory that a node has used has this file. */
    private static final String MARKER = "LOCK";

    private DataDirectory() {}

    /** @param resource what Spring made of the text, and where 0.3.0 therefore stored its data */
    static Path of(String text, Path resource) {
        Path named;
        try {
            named = Path.of(text);
        } catch (InvalidPathException e) { // a form that only Spring understands, such as /C:/data
            return resource;
        }
        if (resource.toAbsolutePath().normalize().equals(named.toAbsolutePath().normalize())) {
            return resource;
        }
        if (!Files.isRegularFile(resource.resolve(MARKER))) {
            return named;
        }
        LOG.warn(
                "raftqueue.directory is {}, but the node's data is in {}, among the application's resources. It is still"
                        + " used there, and the next build may delete it: stop the application, and move the node's"
                        + " files, including {}, to {}",
                text,
                resource,
                MARKER,
                named.toAbsolutePath());
        return resource;
    }
}
