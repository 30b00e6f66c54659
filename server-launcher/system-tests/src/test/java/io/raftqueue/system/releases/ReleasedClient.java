package io.raftqueue.system.releases;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The beginning of a program that runs with a released jar first on its class path. Like that program, it must use only the
 * API of that release.
 */
final class ReleasedClient {
    private ReleasedClient() {}

    /** Prints the first line of the output, by which {@link ReleaseFixture#outputOf} knows that the release is in use. */
    static void printLibrary() throws IOException, URISyntaxException {
        var library = RaftQueue.class.getProtectionDomain().getCodeSource().getLocation();
        System.out.println("library " + Path.of(library.toURI()).toRealPath());
    }

    /** Prints the library, and connects to the server in the program's first argument. */
    static RaftQueueClient open(String[] arguments) throws IOException, URISyntaxException {
        printLibrary();
        return RaftQueueClient.builder()
                .to("http://" + arguments[0])
                .timeout(Duration.ofMinutes(1))
                .open();
    }
}
