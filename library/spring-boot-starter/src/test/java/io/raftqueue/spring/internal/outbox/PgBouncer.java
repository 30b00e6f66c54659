package io.raftqueue.spring.internal.outbox;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Postgres;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;

/** PgBouncer in transaction mode on a free loopback port. All its clients share a single session of the server. */
final class PgBouncer implements AutoCloseable {
    private final int port = FreePorts.one();
    private final Process process;

    PgBouncer(Postgres postgres, Path directory) throws IOException {
        int serverPort = URI.create(postgres.url().substring("jdbc:".length())).getPort();
        Path settings = Files.write(
                directory.resolve("pgbouncer.ini"),
                List.of(
                        "[databases]",
                        "postgres = host=127.0.0.1 user=test port=" + serverPort,
                        "[pgbouncer]",
                        "listen_addr = 127.0.0.1",
                        "listen_port = " + port,
                        "unix_socket_dir =",
                        "auth_type = any",
                        "pool_mode = transaction",
                        "default_pool_size = 1",
                        "ignore_startup_parameters = extra_float_digits"));
        List<String> command = new ArrayList<>(List.of(Prerequisites.executable("pgbouncer"), settings.toString()));
        if (SystemCommand.ROOT) {
            command.add("--user=nobody");
        }
        process = SystemCommand.startServer(
                new ProcessBuilder(command),
                directory.resolve("pgbouncer.log"),
                () -> DriverManager.getConnection(url()));
    }

    /** Without named statements, which belong to a session. */
    String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test&prepareThreshold=0";
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
