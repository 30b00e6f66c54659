package io.raftqueue.spring.internal.outbox;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;

/** A MySQL or MariaDB server on a free loopback port, with a temporary directory and the database {@code test}. */
public final class MySqlServer implements AutoCloseable {
    /** A server, or its maker's JDBC driver. */
    public enum Product {
        MARIADB,
        MYSQL
    }

    private final Product product;
    private final String program;
    private final int port = FreePorts.one();
    private final Path directory;
    private Process process;

    /** Returns when the server accepts connections. */
    public MySqlServer(Product product) throws IOException, InterruptedException {
        this.product = product;
        program = product == Product.MARIADB ? Prerequisites.executable("mariadbd") : mysqld();
        directory = Files.createTempDirectory("mysql-");
        Files.write(
                directory.resolve("init.sql"),
                List.of(
                        "CREATE DATABASE IF NOT EXISTS test;",
                        "CREATE USER IF NOT EXISTS test@'127.0.0.1';",
                        "GRANT ALL ON *.* TO test@'127.0.0.1' WITH GRANT OPTION;"));
        List<String> install = product == Product.MARIADB
                ? command(Prerequisites.executable("mariadb-install-db"), "--skip-test-db")
                : command(program, "--initialize-insecure");
        SystemCommand.run(new ProcessBuilder(install), directory.resolve("install.log"));
        start();
    }

    /** MariaDB installs a link of this name too. */
    private static String mysqld() throws IOException {
        for (String directory :
                (System.getenv("PATH") + File.pathSeparator + "/usr/sbin").split(File.pathSeparator, -1)) {
            Path program = Path.of(directory, "mysqld");
            if (Files.isExecutable(program) && program.toRealPath().endsWith("mysqld")) {
                return program.toString();
            }
        }
        return Prerequisites.missing("MySQL's mysqld");
    }

    private List<String> command(String executable, String... options) {
        List<String> command = new ArrayList<>(List.of(
                executable,
                "--no-defaults",
                "--datadir=" + directory.resolve("data"),
                "--tmpdir=" + directory, // a starting MariaDB deletes the temporary tables that it finds there
                "--skip-name-resolve",
                "--innodb-flush-log-at-trx-commit=2")); // survives a kill, and needs no fsync
        if (SystemCommand.ROOT) {
            command.add("--user=root");
        }
        command.add(product == Product.MARIADB ? "--innodb-log-file-size=16M" : "--mysqlx=OFF");
        command.addAll(List.of(options));
        return command;
    }

    void start() throws IOException {
        var server = new ProcessBuilder(command(
                program,
                "--bind-address=127.0.0.1",
                "--port=" + port,
                "--socket=" + directory.resolve("socket"),
                "--init-file=" + directory.resolve("init.sql"),
                "--sync-binlog=0",
                "--performance-schema=OFF"));
        process = SystemCommand.startServer(
                server, directory.resolve("server.log"), () -> DriverManager.getConnection(url(product, "test")));
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    String url(Product driver, String user) {
        return (driver == Product.MARIADB ? "jdbc:mariadb" : "jdbc:mysql") + "://127.0.0.1:" + port + "/test?user="
                + user + (driver == Product.MARIADB ? "&sslMode=disable" : "&sslMode=DISABLED");
    }

    /** Runs statements with all privileges, each on a connection of its own. */
    public JdbcTemplate admin() {
        return new JdbcTemplate(new DriverManagerDataSource(url(product, "test")));
    }

    @Override
    public void close() throws IOException {
        kill();
        FileSystemUtils.deleteRecursively(directory);
    }
}
