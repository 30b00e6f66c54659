package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.XmlNode;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stack files as people write and save them: their encodings, includes, values and ports. No channel is connected, so nothing listens. */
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

    private List<ProtocolConfiguration> read(String xml, Charset charset) throws IOException {
        Path file = Files.writeString(directory.resolve("stack.xml"), xml, charset);
        return new StackXml(file.toString()).read().getProtocolStack();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsFilesSavedOnWindows(String charset) throws IOException {
        String xml = "\uFEFF<config>\r\n<TCP\r\nbind_port=\"7\"/>\r\n</config>\r\n";
        assertThat(read(xml, Charset.forName(charset)).get(0).getProperties()).isEqualTo(Map.of("bind_port", "7"));
    }

    @Test
    void singleQuotesDoNotDropASetting() throws IOException {
        String xml = "<config><TCP bind_port=\"7\" tls.enabled='true'/></config>";
        assertThat(read(xml, UTF_8).get(0).getProperties()).isEqualTo(Map.of("bind_port", "7", "tls.enabled", "true"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"C:\\keys\\queue.p12", "schlüssel", "a>b", "a&b"})
    void valuesAreKept(String value) throws IOException {
        String xml = "<config><SYM_ENCRYPT alias=\"" + value.replace("&", "&amp;") + "\"/></config>";
        assertThat(read(xml, UTF_8).get(0).getProperties()).isEqualTo(Map.of("alias", value));
    }

    @Test
    void readsTheDialectOfJGroups() throws IOException {
        String xml = "<!-- a <!-- b --> -- --><config><JDBC_PING2 <!-- x=\"1\" --> url=\"a&b=\\\"c\\\\\"/></config>";
        assertThat(read(xml, UTF_8).get(0).getProperties()).isEqualTo(Map.of("url", "a&b=\"c\\"));
    }

    @Test
    void nestedElementsReachTheirProtocol() throws IOException {
        String xml = "<?xml version=\"1.0\"?><config><!-- <UDP/> --><FORK><fork-stacks/></FORK></config>";
        assertThat(read(xml, UTF_8).get(0).getSubtrees())
                .extracting(XmlNode::getName)
                .containsExactly("fork-stacks");
    }

    @Test
    void truncatedFileIsRefusedWithItsLine() {
        assertThatThrownBy(() -> read("<config><TCP/>\n<pbcast.GMS/>", UTF_8)).hasMessageContaining("line 2");
    }

    @Test
    void externalEntityIsRefused() throws IOException {
        Path other = Files.writeString(directory.resolve("other.xml"), "<TCP/>");
        String xml = "<!DOCTYPE config [<!ENTITY other SYSTEM '" + other.toUri() + "'>]><config>&other;</config>";
        assertThatThrownBy(() -> read(xml, UTF_8)).hasMessageContaining("other.xml, which is not read");
    }

    @Test
    void readsAFileUrl() throws IOException {
        Path file = Files.writeString(directory.resolve("my stack.xml"), "<config><TCP/></config>");
        assertThat(new StackXml(file.toUri().toString()).read().getProtocolStack())
                .hasSize(1);
    }

    /** The sample has no encryption, and listens on the network. */
    @Test
    void missingFileIsNotReplacedByASampleOfJGroups() {
        assertThatThrownBy(() -> new StackXml("tcp.xml").read())
                .hasMessageContainingAll("no file " + Path.of("tcp.xml").toAbsolutePath(), "classpath:tcp.xml");
        assertThat(new StackXml("classpath:tcp.xml").read().getProtocolStack()).isNotEmpty();
    }
}
