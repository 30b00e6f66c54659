package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.conf.XmlConfigurator;
import org.jgroups.conf.XmlNode;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * A stack in the XML format of JGroups. Unless it says otherwise, its transport listens on the node's Raft address,
 * other protocols listen on the interface of the transport, and diagnostics are off.
 *
 * @param location a file, or else a resource on the class path
 */
public record StackXml(String location) implements StackSource {
    public static final StackXml SHIPPED = new StackXml("io/raftqueue/jgroups/stack.xml");

    private static final String DIAGNOSTICS = "diag.enabled";
    private static final String BIND_ADDRESS = "bind_addr";
    private static final String ANY_ADDRESS = "0.0.0.0";
    private static final String BIND_PORT = "bind_port";
    private static final String INCLUDED_FILE = "file";
    private static final int MAX_INCLUDE_DEPTH = 16;
    private static final Pattern UNREADABLE_VALUE = Pattern.compile(
            "Property assignment of (\\S+) in (\\S+) with original property value (.*) and converted to ");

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
        return !StackRules.usesRaftPort(classOf(read().getProtocolStack().get(0)));
    }

    /** Whether other machines may reach this stack even if the Raft address is on loopback. */
    public boolean listensElsewhere() {
        List<ProtocolConfiguration> protocols = read().getProtocolStack();
        return hasDiagnostics(protocols) || protocols.stream().anyMatch(this::listensElsewhere);
    }

    private boolean listensElsewhere(ProtocolConfiguration protocol) {
        Class<?> type = classOf(protocol);
        // Without bind_addr, open gives it the address of the transport.
        return StackRules.multicasts(type)
                || StackRules.bridges(type)
                || !isLoopback(protocol.getProperties().getOrDefault(BIND_ADDRESS, "loopback"))
                || (FORK.class.isAssignableFrom(type)
                        && forkStacksOf(protocol).stream().anyMatch(StackXml::listensInFork));
    }

    private static boolean isLoopback(@Nullable String address) {
        return address != null && address.matches("(?i)loopback|localhost|::1|127(\\.[0-9]+){3}");
    }

    private List<XmlNode> forkStacksOf(ProtocolConfiguration fork) {
        List<XmlNode> stacks = new ArrayList<>(Objects.requireNonNullElse(fork.getSubtrees(), List.of()));
        String file = fork.getProperties().get("config");
        try {
            if (file != null) {
                stacks.addAll(include(file, null, 1));
            }
            return stacks;
        } catch (IncludeException e) {
            throw new IllegalStateException("cannot read the JGroups stack " + location + ": " + e.getMessage(), e);
        }
    }

    /** FORK creates these protocols itself, so they do not get the address of the transport. */
    private static boolean listensInFork(XmlNode element) {
        return (StackRules.opensPort(element.getName())
                        && !isLoopback(attributesOf(element).get(BIND_ADDRESS)))
                || (element.getChildren() != null
                        && element.getChildren().stream().anyMatch(StackXml::listensInFork));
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
        if (StackRules.usesRaftPort(classOf(transport))) {
            // It binds the endpoint itself. Without a value, JGroups would search the interfaces.
            properties.put(BIND_ADDRESS, InetAddress.getLoopbackAddress().getHostAddress());
            properties.put(BIND_PORT, String.valueOf(endpoint.bind().port()));
        } else {
            PerDestinationBundler.replaceStock(properties);
            defaultToEndpoint(properties, endpoint);
            defaultToTransport(xml.getProtocolStack(), properties.getOrDefault(BIND_ADDRESS, ANY_ADDRESS));
        }
        try {
            return LoopbackWarning.suppressedIn(() -> newChannel(xml, name));
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cannot create the JGroups stack " + location + " (" + describe(e) + "): correct its settings", e);
        }
    }

    /** JGroups reports each value that it cannot read as "converted to null", and hides the reason in the cause. */
    private static String describe(Exception failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        Matcher value = UNREADABLE_VALUE.matcher(String.valueOf(failure.getMessage()));
        if (!value.lookingAt()) {
            return failure.getMessage() + (cause.equals(failure) ? "" : ": " + cause);
        }
        if (value.group(3).isBlank()) {
            return value.group(1) + " of " + value.group(2) + " is empty; give it a value, or leave it out";
        }
        return value.group(1) + "=\"" + value.group(3) + "\" of " + value.group(2)
                + (cause instanceof NumberFormatException
                        ? " is not a number; write it without separators and with a decimal point, as in 8000, 1.5s or 60K"
                        : " is not usable: " + cause);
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
        if (properties.putIfAbsent(BIND_ADDRESS, bind.host().isEmpty() ? ANY_ADDRESS : bind.host()) == null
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

    /** Some protocols with a port of their own would listen on all interfaces. */
    private void defaultToTransport(List<ProtocolConfiguration> protocols, String address) {
        for (ProtocolConfiguration protocol : protocols) {
            if (StackRules.listens(classOf(protocol)) && !address.equals(ANY_ADDRESS)) {
                protocol.getProperties().putIfAbsent(BIND_ADDRESS, address);
            }
        }
    }

    ProtocolStackConfigurator read() {
        try (InputStream in = openXml()) {
            XmlNode root = XmlTree.parse(in);
            var expanded = new XmlNode(root.getName());
            expand(childrenOf(root), fileIfAny(), 0).forEach(expanded::addChild);
            ProtocolStackConfigurator xml = new XmlConfigurator(XmlConfigurator.parseProtocols(expanded)) {};
            xml.getProtocolStack().forEach(ProtocolConfiguration::substituteVariables);
            return xml;
        } catch (IncludeException e) {
            throw new IllegalStateException("cannot read the JGroups stack " + location + ": " + e.getMessage(), e);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cannot read the JGroups stack " + location + " (" + e.getMessage()
                            + "): give an XML file with a <config> element",
                    e);
        }
    }

    /** Its message includes the remedy. */
    private static final class IncludeException extends Exception {
        private static final long serialVersionUID = 1L;

        IncludeException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    private static Map<String, String> attributesOf(XmlNode element) {
        return Objects.requireNonNullElse(element.getAttributes(), Map.of());
    }

    private static List<XmlNode> childrenOf(XmlNode config) throws IOException {
        if (config.getChildren() == null) {
            throw new IOException("it has no protocols");
        }
        return config.getChildren();
    }

    /**
     * Replaces each {@code <include file="..">} of JGroups 5.5 by the protocols in that file. Its other attributes
     * override theirs.
     *
     * @param from the file that has these elements; null for a resource
     */
    private static List<XmlNode> expand(List<XmlNode> elements, @Nullable Path from, int depth)
            throws IncludeException {
        List<XmlNode> protocols = new ArrayList<>();
        for (XmlNode element : elements) {
            if (!element.getName().equals("include")) {
                protocols.add(element);
                continue;
            }
            Map<String, String> overrides = new HashMap<>(attributesOf(element));
            String name = Util.substituteVariable(overrides.remove(INCLUDED_FILE));
            if (name == null || name.isBlank()) {
                throw new IncludeException(
                        "an <include> names no file: set its file attribute, and any property that it refers to", null);
            }
            for (XmlNode protocol : include(name, from, depth + 1)) {
                overrides.forEach(protocol::addAttribute);
                protocols.add(protocol);
            }
        }
        return protocols;
    }

    /** Looks in the working directory, beside the including file, and on the class path. Nothing is fetched. */
    private static List<XmlNode> include(String name, @Nullable Path from, int depth) throws IncludeException {
        if (depth > MAX_INCLUDE_DEPTH) {
            throw new IncludeException(name + " includes itself: remove that <include>", null);
        }
        try {
            Path file = new StackXml(name).fileIfAny();
            if (file == null && from != null && !name.contains(":") && Files.exists(from.resolveSibling(name))) {
                file = from.resolveSibling(name);
            }
            try (InputStream in = file != null ? Files.newInputStream(file) : new StackXml(name).openResource()) {
                if (in == null) {
                    throw new IncludeException(
                            "it includes " + name
                                    + ", which is no file or resource: put it beside the stack's file, or correct the name",
                            null);
                }
                XmlNode root = XmlTree.parse(in);
                return expand(
                        root.getName().equalsIgnoreCase("config") ? childrenOf(root) : List.of(root), file, depth);
            }
        } catch (IOException | InvalidPathException e) {
            throw new IncludeException("it includes " + name + " (" + e.getMessage() + "): correct that file", e);
        }
    }

    private String resource() {
        return location.replaceFirst("^classpath:/?", "");
    }

    private boolean mayBeFile() {
        return !equals(SHIPPED) && resource().equals(location);
    }

    private @Nullable Path fileIfAny() {
        return mayBeFile() && Files.exists(file()) ? file() : null;
    }

    private @Nullable InputStream openResource() {
        return Util.getResourceAsStream(resource(), StackXml.class);
    }

    private InputStream openXml() throws IOException {
        Path file = fileIfAny();
        if (file != null) {
            return Files.newInputStream(file);
        }
        if (mayBeFile() && isSampleOfJGroups(location)) {
            throw new IOException("there is no file " + file().toAbsolutePath()
                    + "; for the resource in the jar of JGroups, write classpath:" + location);
        }
        InputStream in = openResource();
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
