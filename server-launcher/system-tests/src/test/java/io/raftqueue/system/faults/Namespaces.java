package io.raftqueue.system.faults;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * One network namespace per node, and one for the bridge between them. All links are created inside these namespaces,
 * so the host network is untouched, concurrent runs can use the same addresses, and deleting the namespaces removes
 * everything. The names contain the process id, so that the next run can find and remove the leftovers of a killed run.
 */
final class Namespaces {
    private static final String PREFIX = "raftqueue-";
    private static final AtomicInteger LABS = new AtomicInteger();

    /** A MAC address that no link has, so packets sent to it are dropped. */
    private static final String BLACKHOLE_MAC = "02:00:00:00:00:ff";

    private final String name = PREFIX + ProcessHandle.current().pid() + "-" + LABS.incrementAndGet();
    private final int nodes;

    private Namespaces(int nodes) {
        this.nodes = nodes;
    }

    /**
     * @throws IOException if this machine or user cannot create namespaces; nothing is left behind in that case
     */
    static Namespaces create(int nodes) throws IOException {
        var namespaces = new Namespaces(nodes);
        try {
            removeLeftOver();
            namespaces.build();
            return namespaces;
        } catch (IOException e) {
            try {
                namespaces.remove();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    private void build() throws IOException {
        SystemCommand.run("ip", "netns", "add", hub());
        var batch = new StringBuilder("link set lo up\nlink add name bridge type bridge\nlink set bridge up\n");
        batch.append("address add ").append(hubHost()).append("/24 dev bridge\n");
        for (int node = 0; node < nodes; node++) {
            SystemCommand.run("ip", "netns", "add", of(node));
            batch.append("link add name port%d type veth peer name eth0 netns %s\n".formatted(node, of(node)));
            batch.append("link set port%d master bridge up\n".formatted(node));
        }
        in(hub(), batch.toString());
        for (int node = 0; node < nodes; node++) {
            in(of(node), "link set lo up\naddress add %s/24 dev eth0\nlink set eth0 up\n".formatted(host(node)));
        }
    }

    private String hub() {
        return name + "-hub";
    }

    private String of(int node) {
        return name + "-node" + (node + 1);
    }

    String host(int node) {
        return "10.77.0." + (node + 1);
    }

    private static String hubHost() {
        return "10.77.0.254";
    }

    /** Returns the prefix that runs a command in a node's namespace. */
    List<String> enter(int node) {
        return enter(of(node));
    }

    /** Returns the prefix that runs a command in the hub, which always reaches every node. */
    List<String> enterHub() {
        return enter(hub());
    }

    private static List<String> enter(String namespace) {
        return List.of("ip", "netns", "exec", namespace);
    }

    /** Starts a small JVM in the namespace that the prefix enters. It shares the stderr of this one. */
    static Process startJvm(List<String> prefix, Class<?> main, String... arguments) throws IOException {
        var command = new ArrayList<>(prefix);
        command.addAll(ChildJvm.command(List.of(ChildJvm.QUICK_JIT, "-Xmx32m"), main, arguments));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static void in(String namespace, String commands) throws IOException {
        SystemCommand.run(List.of("ip", "-n", namespace, "-batch", "-"), commands);
    }

    /**
     * Silently drops all packets from one node to the given nodes, like a broken cable, by directing them to an unused
     * MAC address.
     */
    void cut(int from, List<Integer> to) throws IOException {
        var batch = new StringBuilder();
        for (int node : to) {
            batch.append("neigh replace %s lladdr %s dev eth0 nud permanent\n".formatted(host(node), BLACKHOLE_MAC));
        }
        in(of(from), batch.toString());
    }

    void heal(int from) throws IOException {
        in(of(from), "neigh flush dev eth0 nud permanent\n");
    }

    void remove() throws IOException {
        remove(name);
    }

    private static void removeLeftOver() throws IOException {
        for (String namespace : names()) {
            String owner = namespace.startsWith(PREFIX) ? namespace.split("-", -1)[1] : "";
            if (owner.matches("[0-9]+")
                    && ProcessHandle.of(Long.parseLong(owner)).isEmpty()) {
                remove(namespace);
            }
        }
    }

    /** Deletes the namespaces with this prefix and kills the processes that were started in them. */
    private static void remove(String prefix) throws IOException {
        for (String namespace : names()) {
            if (namespace.equals(prefix) || namespace.startsWith(prefix + "-")) {
                SystemCommand.run("ip", "netns", "pids", namespace)
                        .lines()
                        .forEach(
                                pid -> ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly));
                SystemCommand.run("ip", "netns", "delete", namespace);
            }
        }
    }

    private static List<String> names() throws IOException {
        return SystemCommand.run("ip", "netns", "list")
                .lines()
                .map(line -> line.split(" ", 2)[0])
                .toList();
    }

    /** Returns all other nodes. */
    List<Integer> others(int node) {
        return IntStream.range(0, nodes).filter(other -> other != node).boxed().toList();
    }
}
