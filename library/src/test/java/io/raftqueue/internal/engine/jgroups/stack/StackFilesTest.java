package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The includes, values and ports of stack files. No channel is connected, so nothing listens. */
class StackFilesTest {
    @TempDir
    Path directory;

    private StackXml stack(String protocols) throws IOException {
        return new StackXml(write("stack.xml", "<config>" + protocols + "</config>"));
    }

    private String write(String name, String xml) throws IOException {
        return Files.writeString(directory.resolve(name), xml).toString();
    }

    private static JChannel open(StackXml stack) {
        return stack.open("node01", PeerEndpoint.of(new HostPort("127.0.0.1", 1), null, null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"FD_SOCK", "FD_SOCK2", "STOMP", "pbcast.STATE_SOCK"})
    void protocolsListenWhereTheTransportDoes(String protocol) throws Exception {
        StackXml stack = stack(
                "<TCP/><LOCAL_PING/><pbcast.NAKACK2/><UNICAST3/><pbcast.STABLE/><pbcast.GMS/><" + protocol + "/>");
        assertThat(stack.listensElsewhere()).isFalse();
        try (JChannel channel = open(stack)) {
            Protocol top = channel.getProtocolStack().getTopProtocol();
            assertThat(top.getValue("bind_addr")).isEqualTo(InetAddress.getByName("127.0.0.1"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<FD_SOCK2 bind_addr='0.0.0.0'/>",
                "<relay.RELAY2 config='relay.xml'/>",
                "<FORK><fork-stacks><fork-stack id='a'><config><STOMP/></config></fork-stack></fork-stacks></FORK>",
                "<include file='open.xml'/>"
            })
    void portsBeyondTheTransportAreFound(String protocol) throws IOException {
        write("open.xml", "<STOMP bind_addr='0.0.0.0'/>");
        assertThat(stack("<TCP/>" + protocol).listensElsewhere()).isTrue();
    }

    @Test
    void forkStacksInAnotherFileAreChecked() throws IOException {
        String forks = "<fork-stacks><fork-stack id='a'><config><STOMP/></config></fork-stack></fork-stacks>";
        StackXml stack = stack("<TCP/><FORK config='" + write("forks.xml", forks) + "'/>");
        assertThat(stack.listensElsewhere()).isTrue();
        write("forks.xml", forks.replace("STOMP", "COUNTER"));
        assertThat(stack.listensElsewhere()).isFalse();
    }

    @Test
    void includesAreExpandedWithTheirOverrides() throws IOException {
        write("transport.xml", "<config><TCP bind_port='7' port_range='1'/></config>");
        write("views.xml", "<config><UNICAST3/><include file='gms.xml'/></config>");
        write("gms.xml", "<pbcast.GMS/>");
        List<ProtocolConfiguration> protocols = stack(
                        "<include file='${no.such.property:transport.xml}' bind_port='8'/><MERGE3/><include file='views.xml'/>")
                .read()
                .getProtocolStack();
        assertThat(protocols)
                .extracting(ProtocolConfiguration::getProtocolName)
                .containsExactly("TCP", "MERGE3", "UNICAST3", "pbcast.GMS");
        assertThat(protocols.get(0).getProperties()).isEqualTo(Map.of("bind_port", "8", "port_range", "1"));
    }

    /** From JGroups 5.5 on, the sample includes its transport from the jar. */
    @Test
    void samplesOfJGroupsPassTheChecks() throws IOException {
        new StackXml("classpath:tcp.xml").check(false);
        stack("<include file='tcp.xml'/>").check(false);
    }

    @Test
    void fileBesideTheStackWinsOverASampleOfJGroups() throws IOException {
        write("tcp.xml", "<TCP_NIO2/>");
        assertThat(stack("<include file='tcp.xml'/>").read().getProtocolStack())
                .extracting(ProtocolConfiguration::getProtocolName)
                .containsExactly("TCP_NIO2");
    }

    @Test
    void brokenIncludesAreRefusedWithTheirCause() throws IOException {
        write("cut.xml", "<config>\n<TCP/>");
        write("empty.xml", "<config/>");
        assertThatThrownBy(stack("<include file='missing.xml'/>")::read)
                .hasMessageContainingAll("includes missing.xml", "put it beside");
        assertThatThrownBy(stack("<include/>")::read).hasMessageContaining("<include> names no file");
        assertThatThrownBy(stack("<include file='stack.xml'/>")::read).hasMessageContaining("includes itself");
        assertThatThrownBy(stack("<include file='cut.xml'/>")::read).hasMessageContainingAll("cut.xml", "line 2");
        assertThatThrownBy(stack("<include file='empty.xml'/>")::read).hasMessageContaining("no protocols");
    }

    /** 8,000 is eight in much of the world, so it is not guessed. */
    @ParameterizedTest
    @ValueSource(strings = {"8,000", "8 000", "8_000", "eight"})
    void malformedNumberIsRefusedWithItsPlace(String value) throws IOException {
        StackXml stack = stack("<TCP/><FD_ALL3 timeout='" + value + "'/>");
        assertThatThrownBy(() -> open(stack))
                .hasMessageContainingAll("timeout=\"" + value + "\" of FD_ALL3 is not a number", "without separators")
                .hasMessageNotContaining("null");
    }

    @Test
    void emptyValueIsRefusedWithItsPlace() throws IOException {
        StackXml stack = stack("<TCP/><FD_ALL3 timeout=''/>");
        assertThatThrownBy(() -> open(stack)).hasMessageContaining("timeout of FD_ALL3 is empty");
    }
}
