package io.raftqueue.server;

import io.raftqueue.Engine;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.engine.jgroups.stack.StackXml;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.io.File;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated -transport, -jgroups-stack and -jgroups-group.
 *
 * @param transport null for that of the data directory
 * @param stack the XML file of a JGroups stack; null for the shipped one
 * @param group the JGroups group; null for the default
 */
record TransportSettings(
        @Nullable Transport transport,
        @Nullable String stack,
        @Nullable String group) {

    /** @throws CommandFailure if the values are malformed or contradict each other */
    static TransportSettings of(Flags flags, Map<String, String> environment) {
        OptionValue<Transport> chosen = choose(flags.transport, flags.engine, environment);
        OptionValue<String> stack = OptionValue.text("jgroups-stack", flags.jgroupsStack, environment, "");
        Transport transport = chosen == null ? null : chosen.value();
        String group = group(OptionValue.text("jgroups-group", flags.jgroupsGroup, environment, ""), stack);
        if (stack.value().isEmpty()) {
            return new TransportSettings(transport, null, null);
        }
        if (chosen != null && transport == Transport.DIRECT) {
            throw CommandFailure.usage(
                    chosen.source() + " selects the direct transport, which uses no JGroups stack: leave it or "
                            + stack.source() + " out");
        }
        // Absolute, so that a missing udp.xml is an error, and not the stack of that name in JGroups' jar.
        String file = new File(OptionValue.expandHome(stack.value())).getAbsolutePath();
        if (listensElsewhere(file)
                && !Flags.bool("insecure", flags.insecure, environment).value()) {
            throw CommandFailure.usage(
                    stack.source() + "=" + stack.value()
                            + " lets other machines connect, through bind_addr, multicast, a relay or diagnostics: protect it in the stack or by a firewall, and add -insecure");
        }
        return new TransportSettings(transport, file, group);
    }

    private static @Nullable String group(OptionValue<String> group, OptionValue<String> stack) {
        if (group.value().isEmpty()) {
            return null;
        }
        if (stack.value().isEmpty()) {
            throw CommandFailure.usage(group.source() + "=" + group.value()
                    + " needs your own JGroups stack: add -jgroups-stack, or leave it out");
        }
        try {
            return Name.checked(group.source(), group.value());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(CommandFailure.oneLine(e));
        }
    }

    private static boolean listensElsewhere(String file) {
        try {
            return new StackXml(file).listensElsewhere();
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
    }

    /**
     * Returns the transport that -transport or its older name -engine selects, and which of them did; null if neither.
     *
     * @throws CommandFailure if a value is unknown, or the two contradict each other
     */
    static @Nullable OptionValue<Transport> choose(
            @Nullable String transportFlag, @Nullable String engineFlag, Map<String, String> environment) {
        // Either flag overrides both variables.
        Map<String, String> variables = transportFlag == null && engineFlag == null ? environment : Map.of();
        OptionValue<Transport> named = parse(OptionValue.text("transport", transportFlag, variables, ""));
        OptionValue<Transport> older = parse(OptionValue.text("engine", engineFlag, variables, ""));
        if (named != null && older != null && named.value() != older.value()) {
            throw CommandFailure.usage(older.source() + " selects the " + older.value() + " transport, and "
                    + named.source() + " selects " + named.value() + ": leave " + older.source() + " out");
        }
        return named != null ? named : older;
    }

    private static @Nullable OptionValue<Transport> parse(OptionValue<String> name) {
        if (name.value().isEmpty()) {
            return null;
        }
        String given = name.value().replaceAll("[-_]", "");
        for (Engine older : Engine.values()) {
            if (given.equalsIgnoreCase(older.transport().toString())
                    || given.equalsIgnoreCase(older.toString().replace("-", ""))) {
                return new OptionValue<>(name.source(), older.transport());
            }
        }
        throw CommandFailure.usage(name.source() + "=" + name.value() + " is not a transport: use direct or jgroups");
    }

    void applyTo(RaftNodeBuilder builder) {
        if (transport != null) {
            builder.transport(transport);
        }
        if (stack != null) {
            builder.jgroupsStack(stack);
        }
        if (group != null) {
            builder.jgroupsGroup(group);
        }
    }
}
