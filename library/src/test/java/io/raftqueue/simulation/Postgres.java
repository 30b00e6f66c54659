package io.raftqueue.simulation;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A PostgreSQL server on a free loopback port, with a temporary directory. It refuses root, so root runs it as nobody. */
public final class Postgres implements AutoCloseable {
    private final Path binaries = binaries();
    private final int port = FreePorts.one();
    private final Path directory;
    private final Map<String, String> environment;

    /** Starts a server that does not sync. */
    public Postgres() throws IOException, InterruptedException {
        this(Files.createTempDirectory("postgres-"), Map.of(), "-c fsync=off");
    }

    /**
     * Returns when the server accepts connections.
     *
     * @param directory is given to the server's user with its files, and deleted by {@link #close}
     * @param options further options of the server
     */
    public Postgres(Path directory, Map<String, String> environment, String options)
            throws IOException, InterruptedException {
        this.directory = directory;
        this.environment = environment;
        if (SystemCommand.ROOT) {
            var nobody =
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
            for (Path file : TestFiles.tree(directory)) {
                Files.setOwner(file, nobody);
            }
        }
        run("initdb", "--username=test", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync");
        run(
                "pg_ctl",
                "start",
                "--wait",
                "--timeout=120",
                "--log=" + directory.resolve("server.log"),
                "--options=-p " + port + " -c listen_addresses=127.0.0.1 -c unix_socket_directories= " + options);
    }

    /** Returns the JDBC URL, which includes the user. */
    public String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test";
    }

    /** Returns the process whose children are the server's other processes. */
    public long pid() throws IOException {
        return Long.parseLong(
                Files.readAllLines(directory.resolve("data/postmaster.pid")).get(0));
    }

    /** Debian keeps the server's programs off the PATH. */
    private static Path binaries() {
        File[] versions = new File("/usr/lib/postgresql").listFiles();
        return Stream.of(versions == null ? new File[0] : versions)
                .map(version -> version.toPath().resolve("bin"))
                .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
                .max(Comparator.naturalOrder())
                .orElseGet(() -> Path.of(Prerequisites.executable("initdb")).getParent());
    }

    private void run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        if (SystemCommand.ROOT) {
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
        }
        command.addAll(List.of(binaries.resolve(program).toString(), "--pgdata=" + directory.resolve("data")));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().putAll(environment);
        SystemCommand.run(builder, directory.resolve(program + ".out"));
    }

    @Override
    public void close() throws IOException, InterruptedException {
        run("pg_ctl", "stop", "--wait", "--mode=immediate");
        TestFiles.delete(directory);
    }
}
