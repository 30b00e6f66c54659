package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.XmlNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stack files as people write and save them. No stack is started. */
class StackXmlTest {
    @TempDir
    Path directory;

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
