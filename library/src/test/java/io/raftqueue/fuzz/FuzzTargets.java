package io.raftqueue.fuzz;

import io.raftqueue.internal.engine.consensus.ConsensusFuzzTargets;
import io.raftqueue.internal.engine.jgroups.stack.StackFuzzTargets;
import io.raftqueue.internal.engine.log.DirectoryFuzzTargets;
import io.raftqueue.internal.engine.log.LogFuzzTargets;
import io.raftqueue.internal.engine.log.NodeFuzzTargets;
import io.raftqueue.internal.engine.net.PeerFuzzTargets;
import io.raftqueue.internal.engine.queue.StateFuzzTargets;
import io.raftqueue.internal.http.sqs.SqsFuzzTargets;
import io.raftqueue.internal.model.command.CommandFuzzTargets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;

/** All parsers of bytes from the disk or the network. */
final class FuzzTargets {
    private FuzzTargets() {}

    /**
     * Targets of similar speed, which can share a process.
     *
     * @param inputsPerSecond the approximate rate of a warm process; 0 for very slow targets
     */
    record Group(Map<String, Supplier<FuzzTarget>> targets, int inputsPerSecond) {
        List<String> names() {
            return targets.keySet().stream().sorted().toList();
        }

        boolean isQuick() {
            return inputsPerSecond > 0;
        }
    }

    static List<Group> groups() {
        Map<String, Supplier<FuzzTarget>> messages = new TreeMap<>();
        messages.putAll(PeerFuzzTargets.all());
        messages.putAll(StackFuzzTargets.all());
        messages.putAll(ConsensusFuzzTargets.all());
        messages.putAll(CommandFuzzTargets.all());
        messages.putAll(StateFuzzTargets.all());
        return List.of(
                new Group(messages, 10_000),
                new Group(NodeFuzzTargets.all(), 5_000),
                new Group(SqsFuzzTargets.all(), 2_000),
                new Group(LogFuzzTargets.all(), 500),
                new Group(DirectoryFuzzTargets.all(), 0));
    }

    static Map<String, Supplier<FuzzTarget>> all() {
        Map<String, Supplier<FuzzTarget>> all = new TreeMap<>();
        groups().forEach(group -> all.putAll(group.targets()));
        return all;
    }

    static FuzzTarget named(String name) {
        return Objects.requireNonNull(all().get(name), () -> "no target is called " + name)
                .get();
    }
}
