package io.raftqueue.system.disks;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.Traffic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The base of tests that give each of three nodes a disk of its own. */
abstract class DiskFixture extends ThreeNodeFixture {
    /** Starts the cluster on disks that can be made to fail, and returns them by node. */
    List<FaultyDisk> startOnFaultyDisks() throws IOException {
        Prerequisites.require(FaultyDisk.isAvailable(), "Linux and a C compiler (cc)");
        List<FaultyDisk> disks = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            disks.add(FaultyDisk.below(cluster.directory(node), processes.directory()));
            cluster.environment(node, disks.get(node).environment());
        }
        cluster.startAll();
        return disks;
    }

    /** Starts the cluster on ext4 file systems of this size, and returns them by node. */
    List<SmallDisk> startOnSmallDisks(int megabytes) throws IOException {
        Prerequisites.require(SmallDisk.canLosePower(), "root, loop devices and python3");
        List<SmallDisk> disks = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            Path image = processes.directory().resolve(ProcessCluster.id(node) + ".img");
            disks.add(processes.register(
                    SmallDisk.mount(SmallDisk.Kind.EXT4, image, cluster.directory(node), megabytes)));
        }
        cluster.startAll();
        return disks;
    }

    /** Starts two producers on each node and a consumer, and returns when they are at work. */
    Traffic startClients() {
        Traffic clients = Traffic.withConsumer(cluster, 2, 20);
        processes.register(clients::abandon);
        clients.awaitSends(100);
        return clients;
    }
}
