package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code queue token} creates a token with the requested permissions and stores no secret in the access file. */
@Tag("deterministic")
class TokenCommandTest {
    @TempDir
    Path directory;

    private Path file() {
        return directory.resolve("access.txt");
    }

    private CommandRun token(String... arguments) {
        String[] line = Stream.concat(Stream.of("token", "-access=" + file()), Arrays.stream(arguments))
                .toArray(String[]::new);
        return CommandRun.queue(Map.of(), line);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void stdoutIsTheTokenAndTheFileHasItsHash() throws Exception {
        CommandRun run = token("shop", "send,receive", "orders*", "rate=100/s").exitedWith(0);
        String token = run.out().strip();
        Client shop = Objects.requireNonNull(AccessFile.read(file()).client(token));
        assertThat(shop.name()).isEqualTo("shop");
        assertThat(shop.may(ClientRole.SEND, "orders-eu")).isTrue();
        assertThat(shop.may(ClientRole.SEND, "mails")).isFalse();
        assertThat(shop.mayEverywhere(ClientRole.ADMIN)).isFalse();
        assertThat(Files.readString(file())).doesNotContain(token);
        assertThat(run.err()).doesNotContain(token);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file())))
                .isEqualTo("rw-------");
    }

    @Test
    void sqsPrintsBothCredentialsAndTheFileHasNeither() throws Exception {
        CommandRun run = token("shop", "send", "orders", "--sqs").exitedWith(0);
        var printed = new Properties();
        printed.load(new StringReader(run.out()));
        assertThat(printed).containsOnlyKeys("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY");
        String key = printed.getProperty("AWS_ACCESS_KEY_ID");
        String secret = printed.getProperty("AWS_SECRET_ACCESS_KEY");
        assertThat(AccessFile.read(file()).tokenOf(key)).isEqualTo(secret);
        assertThat(Files.readString(file()) + run.err()).doesNotContain(key, secret);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void warnsWhenTokenFileIsWorldReadable() throws Exception {
        Path stdout = Files.createSymbolicLink(directory.resolve("stdout"), directory.resolve("shop.token"));
        assertThat(TokenCommand.exposureWarning(stdout)).isNull();
        Path file = Files.createFile(directory.resolve("shop.token")).toRealPath();
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        assertThat(TokenCommand.exposureWarning(stdout)).endsWith(": chmod 600 " + file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThat(TokenCommand.exposureWarning(stdout)).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "shop | ROLES is missing",
                "shop write | the roles are send, receive, browse, admin",
                "sh/op send | name \"sh/op\" is not usable",
                "my\u00a0shop send | name \"my",
                "shop send receive | separate roles with commas, as in send,receive",
                "shop send a/b | queue \"a/b\" is malformed",
            })
    void rejectsInvalidArguments(String line, String expectedError) {
        assertThat(token(line.split(" ")).exitedWith(CommandFailure.USAGE).err())
                .contains(expectedError);
        assertThat(file()).doesNotExist();
    }
}
