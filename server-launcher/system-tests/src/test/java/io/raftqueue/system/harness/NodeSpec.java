package io.raftqueue.system.harness;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.faults.NetworkLab;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The name, directory and addresses of a node, from which its command lines are made.
 *
 * @param directory absolute, or relative to the working directory
 * @param addressFlags the flags that make the node listen at its two addresses
 */
public record NodeSpec(String id, String directory, String raftAddress, String httpAddress, String addressFlags) {
    /** Returns the id of the node with this index, which starts at 0. */
    public static String id(int node) {
        return "node0" + (node + 1);
    }

    public static NodeSpec onFreePorts(String id) {
        return onFreePorts(id, "./tmp/" + id);
    }

    public static NodeSpec onFreePorts(String id, String directory) {
        String raft = "localhost:" + FreePorts.one();
        String http = "localhost:" + FreePorts.one();
        return new NodeSpec(id, directory, raft, http, "-raddr=" + raft + " -haddr=" + http);
    }

    public static NodeSpec in(NetworkLab lab, int node, String id, String directory) {
        return new NodeSpec(id, directory, lab.raftAddress(node), lab.httpAddress(node), lab.flags(node));
    }

    /** Returns the value of -members. */
    public static String members(List<NodeSpec> nodes) {
        return nodes.stream().map(node -> node.id + "=" + node.raftAddress).collect(Collectors.joining(","));
    }

    /** Returns the command line of a node that waits to be added. */
    public String flags() {
        return "-id=%s -dir=%s %s".formatted(id, directory, addressFlags);
    }

    /** Returns the command line with -leader if this is the first node, and otherwise with -paddr. */
    public String flagsToJoin(NodeSpec first) {
        return equals(first) ? "-leader " + flags() : flags() + " -paddr=" + first.httpAddress;
    }

    /** Returns the command line with -members, which stands for -raddr too. */
    public String flagsAmong(List<NodeSpec> nodes) {
        return "-id=%s -dir=%s -haddr=%s -members=%s".formatted(id, directory, httpAddress, members(nodes));
    }
}
