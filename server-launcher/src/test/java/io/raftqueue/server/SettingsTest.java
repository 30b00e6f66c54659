package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests how flags and environment variables become a node's settings. FlagsIT covers the exit codes for invalid ones.
 */
@Tag("deterministic")
class SettingsTest {
    private static Settings settings(Map<String, String> environment, String... args) {
        var flags = new Flags();
        new CommandLine(flags).setOverwrittenOptionsAllowed(true).parseArgs(args);
        return Settings.of(flags, environment);
    }

    static Settings settings(String... args) {
        return settings(Map.of(), args);
    }

    @Test
    void defaultsMatchOriginalProgramExceptDirectory() {
        Settings settings = settings("-id", "node01");

        assertThat(settings.raft()).hasToString("localhost:3001");
        assertThat(settings.http()).hasToString("localhost:3000");
        assertThat(settings.directory()).isEqualTo("./data/node01");
        assertThat(settings.leader()).isFalse();
        assertThat(settings.httpJoin()).isNull();
        assertThat(settings.members()).isEmpty();
    }

    /** An env file that was saved on Windows. */
    @Test
    void windowsLineEndingsAreStripped() {
        Settings settings = settings(Map.of(
                "RAFTQUEUE_ID", "node01\r",
                "RAFTQUEUE_LEADER", "true\r",
                "RAFTQUEUE_DIR", "data/x\r",
                "RAFTQUEUE_HADDR", "localhost:3000\r"));

        assertThat(settings.id()).isEqualTo("node01");
        assertThat(settings.leader()).isTrue();
        assertThat(settings.directory()).isEqualTo("data/x");
        assertThat(settings.http()).hasToString("localhost:3000");
    }

    @Test
    void tildeExpandsToHomeDirectory() {
        assertThat(settings("-id=a", "-dir=~/queue").directory()).isEqualTo(System.getProperty("user.home") + "/queue");
    }

    /** It may hold this node's data, and the node would start empty in any other directory. */
    @Test
    void existingDirectoryWithTrailingCarriageReturnIsUsed(@TempDir Path parent) throws Exception {
        String odd = Files.createDirectory(parent.resolve("data\r")).toString();

        assertThat(settings("-id=a", "-dir=" + odd).directory()).isEqualTo(odd);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=h:1,b=h:2", "a=h:1, b=h:2", "a=h:1;b=h:2", "a=h:1 b=h:2"})
    void membersAcceptCommonSeparators(String members) {
        assertThat(settings(Map.of("RAFTQUEUE_MEMBERS", members), "-id=a", "-insecure")
                        .members())
                .containsExactly("a=h:1", "b=h:2");
    }

    @Test
    void misspeltVariablesAreFoundAndThoseOfKubernetesAreNot() {
        Map<String, String> environment = Map.of(
                "RAFTQUEUE_MEMBRES", "",
                "RAFTQUEUE_MEMBERS", "",
                "RAFTQUEUE_PORT", "tcp://10.0.0.1:3000",
                "RAFTQUEUE_PORT_3000_TCP_ADDR", "10.0.0.1",
                "RAFTQUEUE_SERVICE_HOST", "10.0.0.1",
                "RAFTQUEUE_SERVICE_PORT_HTTP", "3000",
                "RAFTQUEUE_0_SERVICE_HOST", "10.0.0.1",
                "PATH", "");

        assertThat(Flags.unknown(environment)).containsExactly("RAFTQUEUE_MEMBRES");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-id=node01", "--id=node01", "-id node01", "--id node01"})
    void aFlagMayBeWrittenInFourWays(String flag) {
        assertThat(settings(flag.split(" ")).id()).isEqualTo("node01");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-leader", "--leader", "-leader=true", "-leader=1", "-leader=t", "--leader=T"})
    void isALeader(String flag) {
        assertThat(settings("-id=a", flag).leader()).isTrue();
        assertThat(settings(flag, "-id=a").leader()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-leader=false", "-leader=0", "-leader=f", "--leader=FALSE"})
    void isNoLeader(String flag) {
        assertThat(settings("-id=a", flag).leader()).isFalse();
    }

    @Test
    void everyFlagCanComeFromTheEnvironment() {
        Settings settings = settings(Map.of(
                "RAFTQUEUE_ID", "node02",
                "RAFTQUEUE_RADDR", "localhost:4001",
                "RAFTQUEUE_HADDR", ":4000",
                "RAFTQUEUE_PADDR", "localhost:3000",
                "RAFTQUEUE_DIR", "/tmp/x",
                "RAFTQUEUE_RBIND", ":4002",
                "RAFTQUEUE_INSECURE", "true"));

        assertThat(settings.id()).isEqualTo("node02");
        assertThat(settings.raft()).hasToString("localhost:4001");
        assertThat(settings.raftBind()).hasToString(":4002");
        assertThat(settings.http()).hasToString(":4000");
        assertThat(settings.advertisedHttp()).hasToString("localhost:4000");
        assertThat(settings.httpJoin()).hasToString("localhost:3000");
        assertThat(settings.directory()).isEqualTo("/tmp/x");
    }

    @Test
    void aFlagWinsOverItsVariable() {
        Map<String, String> environment = Map.of("RAFTQUEUE_ID", "other", "RAFTQUEUE_LEADER", "true");

        Settings settings = settings(environment, "-id=node01", "-leader=false", "-paddr=localhost:3000");

        assertThat(settings.id()).isEqualTo("node01");
        assertThat(settings.leader()).isFalse();
    }

    @Test
    void lastOfRepeatedFlagsWins() {
        assertThat(settings("-id=a", "-id=b").id()).isEqualTo("b");
    }

    @Test
    void emptyVariableOrFlagCountsAsUnset() {
        assertThat(settings(Map.of("RAFTQUEUE_PADDR", ""), "-id=a", "-leader", "-paddr=")
                        .leader())
                .isTrue();
    }

    @Test
    void aMemberTakesItsRaftAddressFromTheList() {
        Settings settings = settings("-id=node02", "-members=node01=localhost:4001,node02=localhost:4003");

        assertThat(settings.raft()).hasToString("localhost:4003");
        assertThat(settings.members()).containsExactly("node01=localhost:4001", "node02=localhost:4003");
    }

    @Test
    void namesTheVariableThatIsWrong() {
        assertThatThrownBy(() -> settings(Map.of("RAFTQUEUE_LEADER", "maybe"), "-id=a"))
                .hasMessage("RAFTQUEUE_LEADER=maybe is not a boolean: use true, false, 1, 0, t or f");
        assertThatThrownBy(() -> settings(Map.of("RAFTQUEUE_HADDR", "nowhere"), "-id=a"))
                .hasMessageStartingWith("address RAFTQUEUE_HADDR=nowhere is malformed: it has no port");
        assertThatThrownBy(() -> settings(Map.of("RAFTQUEUE_PADDR", "localhost:3002"), "-id=a", "-leader"))
                .hasMessage("-leader starts a new cluster, RAFTQUEUE_PADDR joins an existing one: remove one of them");
    }

    @ParameterizedTest
    @CsvSource({
        "localhost,true",
        "127.0.0.2,true",
        "::1,true",
        "0.0.0.0,false",
        "192.0.2.1,false",
        "::,false",
        "'',false"
    })
    void detectsLoopbackAddresses(String host, boolean loopback) {
        assertThat(Settings.isLoopback("-haddr", new HostPort(host, 3000))).isEqualTo(loopback);
    }

    private static String usageError(Map<String, String> environment, String... arguments) {
        var err = new StringWriter();
        assertThat(SingleCommandLine.of(arguments, environment)
                        .setErr(new PrintWriter(err))
                        .execute(arguments))
                .isEqualTo(2);
        return err.toString().lines().findFirst().orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "-join=localhost:3001,-paddr",
        "--join,HTTP address",
        "-bootstrap,-leader",
        "-raft-address=a:1,-raddr",
        "-bind-address=:1,-rbind"
    })
    void anOptionOfTheLibraryIsAnsweredWithItsFlag(String typed, String advice) {
        assertThat(usageError(Map.of(), typed)).contains("unknown flag " + typed, advice);
    }

    @Test
    void aVariableOfTheStarterIsAnsweredWithTheServers() {
        try (var log = new LoggedLines(ServeCommand.class)) {
            assertThat(usageError(Map.of("RAFTQUEUE_JOIN", "localhost:3001"))).startsWith("-id is missing");
            assertThat(log.drain())
                    .singleElement()
                    .asString()
                    .contains("RAFTQUEUE_JOIN", "RAFTQUEUE_PADDR", "HTTP address");
        }
    }

    @Test
    void theLastOfTwoListsCountsWithAWarning() {
        try (var log = new LoggedLines(ServeCommand.class)) {
            assertThat(usageError(
                            Map.of(),
                            "-id=x",
                            "-id=a",
                            "-host=h",
                            "-host=h",
                            "-members=a=localhost:1",
                            "--members",
                            "b=localhost:2"))
                    .startsWith("-members does not include a");
            assertThat(log.drain())
                    .containsExactly(
                            "WARN -members is given 2 times, and only the last value is used, b=localhost:2: to use all, give it once, with commas between them");
        }
    }
}
