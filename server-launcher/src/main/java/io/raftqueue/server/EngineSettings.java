package io.raftqueue.server;

import io.raftqueue.Engine;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.internal.jgroups.stack.StackXml;
import io.raftqueue.internal.text.Name;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.io.File;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated -engine, -jgroups-stack and -jgroups-group.
 *
 * @param engine null for that of the data directory
 * @param stack the XML file of a JGroups stack; null for the shipped one
 * @param group the JGroups group; null for the default
 */
record EngineSettings(
        @Nullable Engine engine,
        @Nullable String stack,
        @Nullable String group) {

    EngineSettings(@Nullable Engine engine, @Nullable String stack) {
        this(engine, stack, null);
    }

    /** @throws CommandFailure if the values are malformed or contradict each other */
    static EngineSettings of(Flags flags, Map<String, String> environment) {
        OptionValue<String> name = OptionValue.text("engine", flags.engine, environment, "");
        OptionValue<String> stack = OptionValue.text("jgroups-stack", flags.jgroupsStack, environment, "");
        Engine engine = parse(name);
        String group = group(OptionValue.text("jgroups-group", flags.jgroupsGroup, environment, ""), stack);
        if (stack.value().isEmpty()) {
            return new EngineSettings(engine, null);
        }
        if (engine == Engine.BUILT_IN) {
            throw CommandFailure.usage(
                    name.source() + "=" + engine + " uses no JGroups stack: leave it or " + stack.source() + " out");
        }
        // Absolute, so that a missing udp.xml is an error, and not the stack of that name in JGroups' jar.
        String file = new File(OptionValue.expandHome(stack.value())).getAbsolutePath();
        if (listensElsewhere(file)
                && !Flags.bool("insecure", flags.insecure, environment).value()) {
            throw CommandFailure.usage(
                    stack.source() + "=" + stack.value()
                            + " lets other machines connect, through bind_addr, multicast, a relay or diagnostics: protect it in the stack or by a firewall, and add -insecure");
        }
        return new EngineSettings(engine, file, group);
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

    /** Returns the named engine, or null for an empty value. */
    static @Nullable Engine parse(OptionValue<String> name) {
        if (name.value().isEmpty()) {
            return null;
        }
        for (Engine engine : Engine.values()) {
            if (engine.toString().replace("-", "").equalsIgnoreCase(name.value().replaceAll("[-_]", ""))) {
                return engine;
            }
        }
        throw CommandFailure.usage(
                name.source() + "=" + name.value() + " is not an engine: use built-in or jgroups-raft");
    }

    void applyTo(RaftNodeBuilder builder) {
        if (engine != null) {
            builder.engine(engine);
        }
        if (stack != null) {
            builder.jgroupsStack(stack);
        }
        if (group != null) {
            builder.jgroupsGroup(group);
        }
    }
}
