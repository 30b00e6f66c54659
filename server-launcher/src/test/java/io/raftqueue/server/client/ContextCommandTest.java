package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ContextCommandTest {
    @TempDir
    Path home;

    private CommandRun queue(String line, String... variables) {
        var environment = new HashMap<>(Map.of("XDG_CONFIG_HOME", home.toString()));
        for (int i = 0; i < variables.length; i += 2) {
            environment.put(variables[i], variables[i + 1]);
        }
        return CommandRun.queue(environment, line.split(" "));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void firstContextIsSelectedAndOwnerOnly() throws Exception {
        assertThat(queue("context").code()).isEqualTo(CommandFailure.NOT_FOUND);
        assertThat(queue("context save shop --server=host1:3000,host2:3000", "RAFTQUEUE_TOKEN", "rq_secret"))
                .isEqualTo(new CommandRun(0, "", ""));
        assertThat(queue("context save test --server=localhost:3000").code()).isZero();

        CommandRun all = queue("context --json=false");
        assertThat(all.lines())
                .containsExactly(
                        "  NAME  SERVER                 CA  TOKEN",
                        "* shop  host1:3000,host2:3000  -   saved",
                        "  test  localhost:3000         -   -");
        assertThat(queue("context").out()).contains("\"selected\":true").doesNotContain("rq_secret");
        Path file = home.resolve("raftqueue/context/shop.json");
        assertThat(Files.readString(file)).contains("rq_secret");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");

        assertThat(queue("context select test").code()).isZero();
        assertThat(queue("context --json=false").out()).contains("* test");
        assertThat(queue("context remove test").code()).isZero();
        assertThat(queue("context --json=false").out()).contains("  shop").doesNotContain("*");
        assertThat(queue("context select test").err())
                .isEqualTo("there is no context test: choose from shop" + System.lineSeparator());
    }

    @Test
    void rejectsInvalidAddressOrName() {
        assertThat(queue("context save shop --server=host1").err())
                .startsWith("address --server=host1 is malformed: it has no port");
        assertThat(queue("context save a/b --server=host1:3000").code()).isEqualTo(CommandFailure.USAGE);
        assertThat(queue("context").code()).isEqualTo(CommandFailure.NOT_FOUND);
    }
}
