package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.jgroups.JChannel;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Validation and error messages of the builders, and the passing of their options. */
class RaftNodeBuilderTest {
    @TempDir
    Path directory;

    private RaftNodeBuilder builder() {
        return RaftNode.builder().directory(directory);
    }

    @TestFactory
    List<DynamicTest> settingAnOptionTwiceReportsTheFirstValue() {
        Map<String, Consumer<RaftNodeBuilder>> calls = Map.ofEntries(
                Map.entry("id|n1", b -> b.id("n1")),
                Map.entry("directory|some", b -> b.directory(Path.of("some"))),
                Map.entry("the startup mode|join(a:1)", b -> b.join("a:1")),
                Map.entry("raftAddress|a:1", b -> b.raftAddress("a:1")),
                Map.entry("bindAddress|a:1", b -> b.bindAddress("a:1")),
                Map.entry("httpAddress|a:1", b -> b.httpAddress("a:1")),
                Map.entry("timeout|1s", b -> b.timeout(Duration.ofSeconds(1))),
                Map.entry("maxMessageBytes|7", b -> b.maxMessageBytes(7)),
                Map.entry("maxBatchBytes|7", b -> b.maxBatchBytes(7)),
                Map.entry("diskWatermarkBytes|7", b -> b.diskWatermarkBytes(7)),
                Map.entry("voters|3", b -> b.voters(3)),
                Map.entry("fsync|false", b -> b.fsync(false)),
                Map.entry("jmx|false", b -> b.jmx(false)));
        return calls.entrySet().stream()
                .map(call -> DynamicTest.dynamicTest(call.getKey(), () -> {
                    String[] parts = call.getKey().split("\\|");
                    var builder = new RaftNodeBuilder();
                    call.getValue().accept(builder);
                    assertThatThrownBy(() -> call.getValue().accept(builder))
                            .isInstanceOf(IllegalStateException.class)
                            .hasMessageStartingWith(parts[0] + " was already set to " + parts[1] + ";");
                }))
                .toList();
    }

    /** The second call finds that the first has set the option of the same name in the builder of the node. */
    @Test
    void queueBuilderPassesEachOptionToItsNode() {
        Map<String, Consumer<RaftQueueBuilder<String>>> calls = Map.ofEntries(
                Map.entry("id|n1", b -> b.id("n1")),
                Map.entry("the startup mode|bootstrap()", RaftQueueBuilder::bootstrap),
                Map.entry("the startup mode|members(n1=a:1)", b -> b.members("n1=a:1")),
                Map.entry("the startup mode|join(a:1)", b -> b.join("a:1")),
                Map.entry("the startup mode|awaitJoin()", RaftQueueBuilder::awaitJoin),
                Map.entry("voters|3", b -> b.voters(3)),
                Map.entry("raftAddress|a:1", b -> b.raftAddress("a:1")),
                Map.entry("bindAddress|a:1", b -> b.bindAddress("a:1")),
                Map.entry("httpAddress|a:1", b -> b.httpAddress("a:1")),
                Map.entry("timeout|1s", b -> b.timeout(Duration.ofSeconds(1))),
                Map.entry("maxMessageBytes|7", b -> b.maxMessageBytes(7)),
                Map.entry("maxBatchBytes|7", b -> b.maxBatchBytes(7)),
                Map.entry("maxHeapBytes|33554432", b -> b.maxHeapBytes(32 << 20)),
                Map.entry("diskWatermarkBytes|7", b -> b.diskWatermarkBytes(7)),
                Map.entry("transport|direct", b -> b.transport(Transport.DIRECT)),
                Map.entry("transport|jgroups", b -> b.engine(Engine.JGROUPS_RAFT)),
                Map.entry("the JGroups stack|", b -> b.jgroupsStack("stack.xml")),
                Map.entry("the JGroups stack|Given", b -> b.jgroupsChannel(new JChannel(false))),
                Map.entry("jgroupsGroup|shop", b -> b.jgroupsGroup("shop")),
                Map.entry("fsync|false", b -> b.fsync(false)),
                Map.entry("tls|Tls.pem(certificates)", b -> b.tls(Tls.pem(Path.of("certificates")))));

        assertThat(calls).allSatisfy((option, call) -> {
            RaftQueueBuilder<String> builder = RaftQueue.builder(PayloadCodec.string());
            call.accept(builder);
            assertThatThrownBy(() -> call.accept(builder), option)
                    .hasMessageStartingWith(option.replace("|", " was already set to "));
        });
    }

    /** The manual has one table of options for both. */
    @Test
    void bothBuildersHaveTheSameOptions() {
        assertThat(options(RaftQueueBuilder.class))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(options(RaftNodeBuilder.class));
    }

    private static List<String> options(Class<?> builder) {
        return Stream.of(builder.getMethods())
                .filter(method -> method.getReturnType() == builder)
                .map(method -> method.getName() + List.of(method.getParameterTypes()))
                .toList();
    }

    @Test
    void optionsReachTheRunningNode() throws Exception {
        var queuesChanged = new CompletableFuture<Void>();
        try (RaftQueue<String> queue = RaftQueue.builder(PayloadCodec.string())
                .id("configured")
                .directory(directory)
                .standalone()
                .maxMessageBytes(100)
                .maxBatchBytes(150)
                .timeout(Duration.ofMinutes(1))
                .jmx(false)
                .tracing(new Tracing(headers -> headers.put("traceparent", "trace"), headers -> () -> {}))
                .listener(new NodeListener() {
                    @Override
                    public void queuesChanged() {
                        queuesChanged.complete(null);
                    }
                })
                .start()) {
            String largest = "x".repeat(100);
            queue.send(largest);

            assertThatThrownBy(() -> queue.send(largest + "x")).isInstanceOf(MessageTooLargeException.class);
            assertThatThrownBy(() -> queue.sendAll(List.of(largest, largest)))
                    .isInstanceOf(MessageTooLargeException.class);
            assertThat(queue.peek().headers()).containsEntry("traceparent", "trace");
            assertThat(queuesChanged).succeedsWithin(Duration.ofMinutes(1));
            assertThat(ManagementFactory.getPlatformMBeanServer()
                            .queryNames(new ObjectName("io.raftqueue:node=configured,*"), null))
                    .isEmpty();
        }
    }

    @Test
    void onlyOneBootstrapModeIsAllowed() {
        assertThatThrownBy(() -> builder().standalone().bootstrap())
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("the startup mode was already set to standalone(); it can be set only once, so "
                        + "bootstrap() is rejected: remove one of the two calls");
    }

    @Test
    void bootstrapAndJoinCombineOnceInEitherOrder() {
        for (var both :
                List.of(builder().bootstrap().join("a:1"), builder().join("a:1").bootstrap())) {
            assertThat(both.id("b").raftAddress("b:1").options().begin()).isEqualTo(new NodeOptions.Begin.Join("a:1"));
            assertThatThrownBy(both::bootstrap).isInstanceOf(IllegalStateException.class);
            assertThatThrownBy(() -> both.join("c:1")).isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    @Tag("gate")
    void nodeWithBootstrapAndJoinMayBootstrapAfterItsSearch() {
        String own = "127.0.0.1:" + FreePorts.one();
        try (RaftNode node = builder()
                .id("n1")
                .raftAddress(own)
                .bootstrap()
                .join(own)
                .jmx(false)
                .start()) {
            await().until(
                            node::status,
                            status -> status.ready()
                                    || status.notReady().toString().contains("bootstraps a cluster if it finds none"));
        }
    }

    @Test
    void emptyDirectoryRequiresBootstrapMode() {
        assertThatThrownBy(() -> builder().start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("is empty")
                .hasMessageContaining(".standalone(), .bootstrap(), .members(..), .join(raftAddress), .awaitJoin()");
    }

    @Test
    void existingDirectoryRequiresNoBootstrapMode() throws Exception {
        Files.createFile(directory.resolve("something"));
        NodeOptions options = builder().options();
        assertThat(options.begin()).isEqualTo(new Begin.Restart());
        assertThat(options.id()).isEmpty();
        assertThat(options.raftAddress()).isEmpty();
    }

    @Test
    void directoryIsRequired() {
        assertThatThrownBy(() -> RaftNode.builder().standalone().start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("directory is not set");
    }

    @Test
    void standaloneNeedsNothingElse() {
        NodeOptions options = builder().standalone().options();
        assertThat(options.id()).isEqualTo("node01");
        assertThat(options.raftAddress()).matches("localhost:\\d+");
        assertThat(options.deadline()).isEqualTo(Duration.ofSeconds(10));
        assertThat(options.maxMessageBytes()).isEqualTo(1_048_576);
        assertThat(options.maxBatchBytes()).isEqualTo(16_777_216);
        assertThat(options.fsync()).isTrue();
        assertThat(options.diskWatermarkBytes())
                .as("the default, not 0, which turns the check off")
                .isNegative();
    }

    @Test
    void storageOptionsOverrideTheirDefaults() {
        NodeOptions options = builder()
                .standalone()
                .fsync(false)
                .diskWatermarkBytes(7)
                .options()
                .withListeners(List.of());
        assertThat(options.fsync()).isFalse();
        assertThat(options.diskWatermarkBytes()).isEqualTo(7);
    }

    @Test
    void otherModesRequireIdAndAddress() {
        assertThatThrownBy(() -> builder().id(null))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("if it comes from an environment variable");
        assertThatThrownBy(() -> builder().bootstrap().start()).hasMessageStartingWith("id is not set: bootstrap()");
        assertThatThrownBy(() -> builder().id("n1").awaitJoin().start())
                .hasMessageStartingWith("raftAddress is not set: awaitJoin()");
    }

    @Test
    void aMemberFindsItsAddressInTheList() {
        NodeOptions options =
                builder().id("n2").members("n1=a:1", "n2=b:2", "n3=c:3").options();
        assertThat(options.raftAddress()).isEqualTo("b:2");
        assertThat(options.begin()).isEqualTo(new Begin.Members(List.of("n1=a:1", "n2=b:2", "n3=c:3")));
    }

    @Test
    void aMemberMustBeInTheListAndAgreeWithIt() {
        assertThatThrownBy(() -> builder().id("n9").members("n1=a:1").start())
                .hasMessageStartingWith("id n9 is not among members(n1=a:1)")
                .hasMessageContaining("set voters on every node");
        assertThatThrownBy(() ->
                        builder().id("n1").raftAddress("b:2").members("n1=a:1").start())
                .hasMessageStartingWith("raftAddress is b:2, but members(n1=a:1) gives n1 the address a:1");
    }

    @ParameterizedTest
    @ValueSource(ints = {-3, 0, 1, 2, 4, 9})
    void votersMustBeThreeFiveOrSeven(int voters) {
        assertThatThrownBy(() -> builder().voters(voters))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("voters is " + voters + ": use 3, 5 or 7");
    }

    private RaftNodeBuilder threeListed(String id) {
        return builder().id(id).members("n1=a:1", "n2=b:2", "n3=c:3");
    }

    @Test
    void votersMustAgreeWithTheStartupMode() {
        assertThatThrownBy(() -> threeListed("n1").voters(5).options())
                .hasMessageStartingWith("voters is 5, but members lists 3: list exactly the 5 instances that always"
                        + " run, or set voters to 3");
        assertThatThrownBy(() -> builder().standalone().voters(3).options())
                .hasMessageStartingWith("voters is 3, but standalone() runs a single node");
    }

    @Test
    void aListedNodeIgnoresTheAddressForUnlistedOnes() {
        assertThat(threeListed("n2").voters(3).raftAddress("d:4").options().raftAddress())
                .isEqualTo("b:2");
    }

    @Test
    void anUnlistedNodeNeedsAnAddressOfItsOwn() {
        assertThat(threeListed("n4").voters(3).raftAddress("d:4").options().raftAddress())
                .isEqualTo("d:4");
        assertThatThrownBy(() -> threeListed("n4").voters(3).options())
                .hasMessageStartingWith("raftAddress is not set: n4 is not among members(");
        assertThatThrownBy(() -> threeListed("n4").voters(3).raftAddress("b:2").options())
                .hasMessageStartingWith("id n4 has the raftAddress of the listed member n2=b:2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "localhost",
                "localhost:",
                ":3001",
                "localhost:0",
                "localhost:65536",
                "localhost:x",
                "a b:1",
                "::1:3001",
                "http://a:1"
            })
    void malformedAddressesAreRejected(String address) {
        assertThatThrownBy(() -> builder().raftAddress(address))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("raftAddress \"" + address + "\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:3001", "10.0.0.1:65535", "[::1]:3001", "my-host.example.com:1"})
    void addressesAreKeptAsGiven(String address) {
        assertThatCode(() -> builder().raftAddress(address)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "a b", "a,b", "a=b", "a\nb"})
    void invalidIdsAreRejected(String id) {
        assertThatThrownBy(() -> builder().id(id))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("id \"" + id + "\" is not usable");
    }

    /**
     * An unpaired surrogate would be stored as another character, so the next start would not recognize its own
     * directory.
     */
    @Test
    void idWithUnpairedSurrogateIsRejected() {
        assertThatThrownBy(() -> builder().id("node\ud83d")).isInstanceOf(IllegalArgumentException.class);
        assertThatCode(() -> builder().id("node\ud83d\ude00")).doesNotThrowAnyException();
    }

    @Test
    void aQueueWithoutACodecStartsNoNode() {
        assertThatThrownBy(() -> RaftQueue.builder((PayloadCodec<String>) null)
                        .directory(directory)
                        .standalone()
                        .start())
                .isInstanceOf(NullPointerException.class);
        assertThat(directory).isEmptyDirectory();
    }

    /** Existing directories and clusters have such ids. */
    @ParameterizedTest
    @ValueSource(strings = {"node01", "app@host:1", "lager-süd", "a/b"})
    void idsOfEarlierReleasesStayValid(String id) {
        assertThatCode(() -> builder().id(id)).doesNotThrowAnyException();
    }

    @Test
    void membersAreCheckedOneByOne() {
        assertThatThrownBy(() -> builder().members()).hasMessageStartingWith("members has 0 entries");
        assertThatThrownBy(() -> builder().members("a:1")).hasMessageContaining("each entry must be id=host:port");
        assertThatThrownBy(() -> builder().members("a=h:1", "a=h:2")).hasMessageContaining("twice");
        assertThatThrownBy(() -> builder().members("a=h:1", "b=h:1")).hasMessageContaining("twice");
        assertThatThrownBy(
                        () -> builder().members("1=h:1", "2=h:2", "3=h:3", "4=h:4", "5=h:5", "6=h:6", "7=h:7", "8=h:8"))
                .hasMessageStartingWith("members has 8 entries: a cluster has 1 to 7");
    }

    @Test
    void numbersHaveLimits() {
        assertThatThrownBy(() -> builder().timeout(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder().maxMessageBytes(0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder().maxBatchBytes(1 << 30)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder().diskWatermarkBytes(-1)).isInstanceOf(IllegalArgumentException.class);
    }
}
