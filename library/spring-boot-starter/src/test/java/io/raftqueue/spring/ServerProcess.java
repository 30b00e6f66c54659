package io.raftqueue.spring;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Starts the programs of the database fixtures. */
public final class ServerProcess {
    public static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private ServerProcess() {}

    public static Process launch(List<String> command, Path log) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Returns when the server accepts connections to this URL. */
    public static Process start(List<String> command, Path log, String url) throws IOException {
        Process process = launch(command, log);
        try {
            await().atMost(Duration.ofMinutes(3)).until(() -> {
                if (!process.isAlive()) {
                    throw new IllegalStateException(command + " failed: " + Files.readString(log));
                }
                try (Connection connection = DriverManager.getConnection(url)) {
                    return connection.isValid(0);
                } catch (SQLException e) {
                    return false;
                }
            });
            return process;
        } catch (RuntimeException e) {
            process.destroyForcibly();
            throw e;
        }
    }
}
