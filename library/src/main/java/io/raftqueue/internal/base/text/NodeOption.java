package io.raftqueue.internal.base.text;

import java.util.Optional;
import java.util.stream.Stream;

/** The options that a node's messages advise, written as the user of this process sets them. Thread-safe. */
public enum NodeOption {
    MEMBERS("members(..)", "members", "members"),
    BOOTSTRAP("bootstrap()", "bootstrap", "leader"),
    JOIN("join(..)", "join", "paddr"),
    RAFT_ADDRESS("raftAddress(..)", "raft-address", "raddr"),
    BIND_ADDRESS("bindAddress(..)", "bind-address", "rbind"),
    TLS("tls(..)", "ssl-bundle", "tls"),
    TRANSPORT("transport(..)", "transport", "transport"),
    JGROUPS_STACK("jgroupsStack(..) or jgroupsChannel(..)", "jgroups-stack", "jgroups-stack"),
    JGROUPS_GROUP("jgroupsGroup(..)", "jgroups-group", "jgroups-group");

    /** How options are set: with the builder, the starter's properties, or the server's flags. */
    public enum Syntax {
        BUILDER,
        PROPERTIES,
        FLAGS
    }

    private static volatile Syntax syntax = Syntax.BUILDER;

    private final String method;
    private final String property;
    private final String flag;

    NodeOption(String method, String property, String flag) {
        this.method = method;
        this.property = property;
        this.flag = flag;
    }

    /** Sets the syntax for the whole process. The server and the starter call it before they start a node. */
    public static void use(Syntax used) {
        syntax = used;
    }

    /** Returns the option that has this property, given without its prefix. */
    public static Optional<NodeOption> ofProperty(String name) {
        return Stream.of(values())
                .filter(option -> option.property.equals(name))
                .findFirst();
    }

    /** Returns the option that joins through a member. Only the server takes an HTTP address, which may be empty. */
    public static String joinThrough(String raftAddress, String httpAddress) {
        return JOIN.with(syntax != Syntax.FLAGS ? raftAddress : httpAddress.isEmpty() ? "HTTP_ADDRESS" : httpAddress);
    }

    /** Returns the server's flag, without its dash. */
    public String flag() {
        return flag;
    }

    /** Returns the option with a value, which is a string or an enum constant. */
    public String with(Object value) {
        if (syntax != Syntax.BUILDER) {
            return this + "=" + value;
        }
        return method.replace(
                "..",
                value instanceof Enum<?> constant
                        ? constant.getDeclaringClass().getSimpleName() + "." + constant.name()
                        : "\"" + value + "\"");
    }

    @Override
    public String toString() {
        return switch (syntax) {
            case BUILDER -> method;
            case PROPERTIES -> "raftqueue." + property;
            case FLAGS -> "-" + flag;
        };
    }
}
