package io.raftqueue.spring;

import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the properties that are paths in the file system. Spring prefers a resource of the same name, such as
 * {@code target/classes/data}, which the next build deletes, or a token that was packaged for development. Releases used
 * that resource, so it stays in use where an application depends on it.
 */
final class PathProperties {
    private static final Logger LOG = LoggerFactory.getLogger(PathProperties.class);
    private static final String DIRECTORY = "raftqueue.directory";

    /** Every directory that a node has used has this file. */
    private static final String MARKER = "LOCK";

    private PathProperties() {}

    /** @param resource what Spring made of the text */
    static Path resolve(String property, String text, Path resource) {
        Path named;
        try {
            named = Path.of(text);
        } catch (InvalidPathException e) { // a form that only Spring understands, such as /C:/data
            return resource;
        }
        if (resource.toAbsolutePath().normalize().equals(named.toAbsolutePath().normalize())) {
            return resource;
        }
        return property.equals(DIRECTORY) ? directory(named, resource) : file(property, named, resource);
    }

    private static Path directory(Path named, Path resource) {
        try {
            if (!PortableFiles.is(resource, BasicFileAttributes::isDirectory)
                    || !PortableFiles.is(resource.resolve(MARKER), BasicFileAttributes::isRegularFile)) {
                return named;
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot tell whether " + resource + " holds the node's data", e);
        }
        LOG.warn(
                "raftqueue.directory is {}, but the node's data is in {}, among the application's resources. It is still"
                        + " used there, and the next build may delete it: stop the application, and move the node's"
                        + " files, including {}, to {}",
                named,
                resource,
                MARKER,
                named.toAbsolutePath());
        return resource;
    }

    private static Path file(String property, Path named, Path resource) {
        if (!Files.notExists(named)) { // also if that is unknown, so that a missing permission is reported
            return named;
        }
        LOG.warn(
                "{} is {}, but there is no file {}, so the resource {} is used. Create the file, or write classpath:{}",
                property,
                named,
                named.toAbsolutePath(),
                resource,
                named);
        return resource;
    }
}
