package io.raftqueue.internal.jgroups.stack;

import io.raftqueue.internal.net.PeerEndpoint;
import io.raftqueue.internal.text.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.conf.XmlConfigurator;
import org.jgroups.conf.XmlNode;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.Util;

/**
 * A stack in the XML format of JGroups. Unless it says otherwise, its transport listens on the node's Raft address, and
 * diagnostics are off.
 *
 * @param location a file, or else a resource on the class path
 */
public record StackXml(String location) implements StackSource {
    public static final StackXml SHIPPED = new StackXml("io/raftqueue/jgroups/stack.xml");

    private static final String DIAGNOSTICS = "diag.enabled";
    private static final String BIND_ADDRESS = "bind_addr";
    private static final String BIND_PORT = "bind_port";

    @Override
    public void check(boolean tls) {
        List<ProtocolConfiguration> protocols = read().getProtocolStack();
        StackRules.checkProtocols(
                protocols.stream().<Class<?>>map(this::classOf).toList(), tls);
        if (tls && hasDiagnostics(protocols)) {
            throw new IllegalStateException("the diagnostics of JGroups open a port that TLS does not protect: remove "
                    + DIAGNOSTICS + " from " + location);
        }
    }

    @Override
    public boolean usesGroup() {
        return classOf(read().getProtocolStack().get(0)) != RaftPortTransport.class;
    }

    /** Whether other machines may reach this stack even if the Raft address is on loopback. */
    public boolean listensElsewhere() {
        List<ProtocolConfiguration> protocols = read().getProtocolStack();
        return hasDiagnostics(protocols)
                || protocols.stream()
                        .anyMatch(protocol -> StackRules.multicasts(classOf(protocol))
                                || !protocol.getProperties()
                                        .getOrDefault(BIND_ADDRESS, "loopback")
                                        .matches("(?i)loopback|localhost|::1|127(\\.[0-9]+){3}"));
    }

    private static boolean hasDiagnostics(List<ProtocolConfiguration> protocols) {
        return Boolean.parseBoolean(protocols.get(0).getProperties().get(DIAGNOSTICS));
    }

    @Override
    public JChannel open(String name, PeerEndpoint endpoint) {
        ProtocolStackConfigurator xml = read();
        ProtocolConfiguration transport = xml.getProtocolStack().get(0);
        Map<String, String> properties = transport.getProperties();
        properties.putIfAbsent(DIAGNOSTICS, "false");
        if (classOf(transport) == RaftPortTransport.class) {
            // It binds the endpoint itself. Without a value, JGroups would search the interfaces.
            properties.put(BIND_ADDRESS, InetAddress.getLoopbackAddress().getHostAddress());
            properties.put(BIND_PORT, String.valueOf(endpoint.bind().port()));
        } else {
            defaultToEndpoint(properties, endpoint);
        }
        try {
            return newChannel(xml, name);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cannot create the JGroups stack " + location + " (" + e.getMessage() + "): correct its settings",
                    e);
        }
    }

    private static JChannel newChannel(ProtocolStackConfigurator xml, String name) throws Exception {
        return new JChannel(new ProtocolStackConfigurator() {
                    @Override
                    public String getProtocolStackString() {
                        return xml.getProtocolStackString();
                    }

                    @Override
                    public List<ProtocolConfiguration> getProtocolStack() {
                        return xml.getProtocolStack();
                    }

                    @Override
                    public void afterCreation(Protocol protocol) {
                        if (protocol instanceof TP created) {
                            created.setThreadFactory(new DefaultThreadFactory("raftqueue-jgroups", true, true));
                        }
                    }
                })
                .setName(name);
    }

    private static void defaultToEndpoint(Map<String, String> properties, PeerEndpoint endpoint) {
        HostPort bind = endpoint.bind();
        HostPort advertised = endpoint.advertised();
        if (properties.putIfAbsent(BIND_ADDRESS, bind.host().isEmpty() ? "0.0.0.0" : bind.host()) == null
                && !bind.equals(advertised)) {
            properties.putIfAbsent("external_addr", advertised.host());
        }
        if (properties.putIfAbsent(BIND_PORT, String.valueOf(bind.port())) == null) {
            properties.putIfAbsent("port_range", "0");
            if (bind.port() != advertised.port()) {
                properties.putIfAbsent("external_port", String.valueOf(advertised.port()));
            }
        }
    }

    ProtocolStackConfigurator read() {
        try (InputStream in = openXml()) {
            XmlNode root = XmlTree.parse(in);
            if (root.getChildren() == null) {
                throw new IOException("it has no protocols");
            }
            ProtocolStackConfigurator xml = new XmlConfigurator(XmlConfigurator.parseProtocols(root)) {};
            xml.getProtocolStack().forEach(ProtocolConfiguration::substituteVariables);
            return xml;
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cannot read the JGroups stack " + location + " (" + e.getMessage()
                            + "): give an XML file with a <config> element",
                    e);
        }
    }

    private InputStream openXml() throws IOException {
        String resource = location.replaceFirst("^classpath:/?", "");
        if (!equals(SHIPPED) && resource.equals(location)) {
            Path file = file();
            if (Files.exists(file)) {
                return Files.newInputStream(file);
            }
            if (isSampleOfJGroups(resource)) {
                throw new IOException("there is no file " + file.toAbsolutePath()
                        + "; for the resource in the jar of JGroups, write classpath:" + resource);
            }
        }
        InputStream in = Util.getResourceAsStream(resource, StackXml.class);
        if (in == null) {
            throw new IOException("there is no such file or resource");
        }
        return in;
    }

    private Path file() {
        return location.startsWith("file:/")
                ? Path.of(URI.create(location.replace(" ", "%20")))
                : Path.of(location.replaceFirst("^file:", ""));
    }

    /** Samples such as tcp.xml have the names that users give their files, but none of their encryption. */
    private static boolean isSampleOfJGroups(String resource) {
        URL found = StackXml.class.getResource("/" + resource);
        String library = String.valueOf(JChannel.class.getResource("JChannel.class"));
        return found != null
                && !resource.contains("/")
                && found.toString().equals(library.replace("org/jgroups/JChannel.class", resource));
    }

    private Class<?> classOf(ProtocolConfiguration protocol) {
        try {
            return protocol.loadProtocolClass(StackXml.class);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "the JGroups stack " + location + " has the unknown protocol " + protocol.getProtocolName()
                            + ": correct the name, or add its jar to the class path",
                    e);
        }
    }
}
