package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.MissingBodiesTest.flip;
import static io.raftqueue.internal.engine.log.MissingBodiesTest.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies and repairs logs on simulated disks. The test takes the place of the network. */
@Tag("deterministic")
class BodyRepairTest {
    private LogOptions options = LogFixture.SMALL.withTailCacheBytes(0);

    /** The log of a member of a cluster. */
    private final class Node {
        final SimulatedDisk disk;
        final SegmentedLog log;
        final LogQueueModel model;

        Node(SimulatedDisk disk) {
            this.disk = disk;
            DataDirectory directory = DataDirectory.open(disk, "a", () -> LogFixture.INCARNATION);
            log = directory.openLog(options, LogQueueModel.BODIES, Runnable::run);
            directory.adoptCluster(LogFixture.CLUSTER);
            model = new LogQueueModel(log);
        }

        void snapshot() {
            log.committed(model.applied);
            StoredSnapshot state = model.draft().snapshot();
            log.publish(log.draftSnapshot(new StoredSnapshot(
                    state.index(), state.term(), state.clusterTime(), state.state(), LogFixture.TWO_MEMBERS)));
        }

        LogDamage.Status verify() {
            log.committed(model.applied);
            for (LogVerifier pass = log.newVerifier(); !pass.isComplete(); ) {
                pass.verify(1_000);
            }
            assertThat(log.failure()).isNull();
            return log.damage().status();
        }

        /** Returns how many bodies the suppliers have sent. */
        long repairFrom(Node... suppliers) {
            BodyRepair repair = log.repair();
            for (List<MessageRange> wanted = repair.missing(); !wanted.isEmpty(); ) {
                wanted = BodyCopies.after(wanted, repair.copyIntact(wanted));
            }
            long supplied = 0;
            for (Node supplier : suppliers) {
                for (List<MessageRange> wanted = repair.missing(); !wanted.isEmpty(); ) {
                    List<MessageRange> request = BodyCopies.decodeRequest(BodyCopies.encodeRequest(wanted));
                    BodyCopies copies = BodyCopies.decode(
                            supplier.log.repair().read(request).encode());
                    repair.store(wanted, copies);
                    supplied += copies.intact().stream()
                            .mapToLong(CompactedFile::messagesIn)
                            .sum();
                    wanted = BodyCopies.after(wanted, copies.covered());
                }
            }
            LogFixture.reclaim(log, 4);
            return supplied;
        }

        void assertWhole(String context) {
            assertThat(verify().exists()).as(context).isFalse();
            assertThat(log.damage().isSnapshotDamaged()).as(context).isFalse();
            assertThat(format(disk)).as(context).isEqualTo("raftqueue-data 1");
            model.checkBodies(context);
            LogInspector.Report report =
                    LogInspector.of(disk.crash(write -> false)).verify();
            assertThat(report.intact()).as("%s: %s", context, report.lines()).isTrue();
        }

        Node copyWithFlippedBit(long queue, long id) {
            var copy = new Node(disk.killed());
            flip(copy.disk, queue, id);
            return copy;
        }

        String first(String prefix, String suffix) {
            return disk.list(prefix, suffix).get(0);
        }
    }

    /** Returns a restarted member, so that nothing is cached. */
    private Node filled(Consumer<Node> workload) {
        var node = new Node(new SimulatedDisk());
        workload.accept(node);
        node.snapshot();
        node.log.close();
        return new Node(node.disk.restarted());
    }

    /** Leaves a compacted file with the messages of queue 1, and segments with those of queues 3 and 4. */
    private static void mixed(Node node) {
        for (int i = 0; i < 12; i++) {
            node.model.send(1, 2, 20);
            node.model.send(2, 1, 900);
        }
        node.model.take(2, 12);
        for (int i = 0; i < 30; i++) {
            node.model.send(3 + i % 2, 1 + i % 3, 30 + 10 * i);
        }
        node.snapshot();
        LogFixture.reclaim(node.log, 4);
    }

    @ParameterizedTest
    @CsvSource({"log-,.seg", "log-,.idx", "carried-,.seg"})
    @Tag("gate")
    void aFlippedBitAnywhereIsFoundAndRepairedWhileRunningOrAfterAStart(String prefix, String suffix) {
        Node peer = filled(BodyRepairTest::mixed);
        String file = peer.first(prefix, suffix);
        int used = TestFiles.usedBytes(peer.disk.bytes(file));
        for (int at = 0; at < used; at += 1 + used / 20) {
            for (boolean restart : List.of(false, true)) {
                var node = new Node(peer.disk.killed());
                node.disk.flip(file, at, 1 << at % 8);
                node = restart ? new Node(node.disk.restarted()) : node;
                String context = file + " at " + at + (restart ? " after a start" : "");

                assertThat(node.verify().files()).as(context).isOne();
                node.repairFrom(peer);

                assertThat(node.disk.list()).as(context).doesNotContain(file);
                node.assertWhole(context);
            }
        }
    }

    @Tag("gate")
    @ParameterizedTest
    @CsvSource({"log-,.seg", "log-,.idx", "carried-,.seg"})
    void aRepairSurvivesAPowerCutAtEveryOperation(String prefix, String suffix) {
        Node peer = filled(BodyRepairTest::mixed);
        String file = peer.first(prefix, suffix);
        boolean cut = true;
        for (int operation = 1; cut; operation++) {
            var node = new Node(peer.disk.killed());
            node.disk.flip(file, TestFiles.usedBytes(node.disk.bytes(file)) / 2, 4);
            node.disk.faultIn(operation, SimulatedDisk.Fault.POWER_CUT);
            try {
                node.verify();
                node.repairFrom(peer);
                cut = false;
            } catch (SimulatedDisk.PowerCut expected) {
                var survives = new Random(operation);
                node = new Node(node.disk.crash(write -> survives.nextBoolean()));
                assertThat(node.log.lastIndex()).isEqualTo(peer.log.lastIndex());
                node.verify();
                node.repairFrom(peer);
            }
            node.disk.faultIn(0, SimulatedDisk.Fault.POWER_CUT);
            node.assertWhole("power cut at operation " + operation);
        }
    }

    @Test
    void onlyTheBodiesOfTheBrokenRecordAreFetched() {
        Node peer = filled(BodyRepairTest::mixed);
        Node node = peer.copyWithFlippedBit(3, 15);
        assertThat(node.verify().bodies()).isGreaterThan(3);

        assertThat(node.repairFrom()).isZero();
        assertThat(node.log.damage().status().bodies()).isEqualTo(3);
        assertThat(node.log.damage().status().queues()).containsExactly(3L);
        var restarted = new Node(node.disk.restarted());
        assertThat(restarted.log.damage().status().bodies()).isEqualTo(3);

        assertThat(restarted.repairFrom(peer)).isEqualTo(3);
        restarted.assertWhole("repaired");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void membersWithAFlippedBitInDifferentMessagesOfOneRecordHealEachOther(int queue) {
        Node original = filled(BodyRepairTest::mixed);
        List<Node> nodes = new ArrayList<>();
        for (int id = 14; id <= 16; id++) {
            Node node = original.copyWithFlippedBit(queue, id);
            node.verify();
            nodes.add(node);
        }
        for (int i = 0; i < 3; i++) {
            nodes.get(i).repairFrom(nodes.get((i + 1) % 3));
            nodes.get(i).assertWhole("member " + i);
        }
    }

    @Test
    void aCorrectedBodyThatNoOtherMemberConfirmsIsNotStored() {
        List<MessageRange> wanted = List.of(new MessageRange(1, 5, 3));
        byte[] offered = CompactedFileWriter.payload(1, 5, List.of(new byte[] {1}, new byte[] {2}, new byte[] {3}));
        byte[] own = CompactedFileWriter.payload(1, 5, List.of(new byte[] {1}, new byte[] {9}));
        byte[] unwanted = CompactedFileWriter.payload(1, 7, List.of(new byte[] {3}, new byte[] {4}));

        assertThat(new BodyCopies(3, List.of(unwanted), List.of(offered)).trusted(wanted, List.of(own)))
                .containsExactly(CompactedFileWriter.payload(1, 5, List.of(new byte[] {1})));
    }

    @Test
    void bodiesThatNobodyHasAreForgottenOnceTheyAreConsumed() {
        Node node = filled(BodyRepairTest::mixed);
        flip(node.disk, 3, 15);
        node.verify();
        node.repairFrom();
        assertThat(format(node.disk)).isEqualTo("raftqueue-data 5");

        node.model.take(3, 16);
        node.snapshot();
        node.repairFrom();

        node.assertWhole("consumed");
    }

    @Test
    void anExportAfterAPartialRepairLacksOnlyTheBrokenRecord() throws IOException {
        Node node = filled(BodyRepairTest::mixed);
        flip(node.disk, 3, 15);
        node.verify();
        node.repairFrom();

        try (StoppedLog stopped =
                StoppedLog.open(new DryRunDirectory(node.disk.killed()), LogQueueModel.BODIES, true)) {
            assertThatThrownBy(() -> stopped.log().body(3, 15)).isInstanceOf(CorruptLogException.class);
            for (long id : List.of(13L, 17L)) {
                byte[] body = stopped.log().body(3, id);
                assertThat(body).isEqualTo(LogQueueModel.body(3, id, body.length));
            }
        }
    }

    @Test
    void aTransferOfAnOlderSnapshotWhoseMissingBodiesWereForgottenDoesNotFailTheLog() {
        Node node = filled(BodyRepairTest::mixed);
        node.disk.flip(node.first("carried-", ".seg"), 0, 1);
        node = new Node(node.disk.restarted());
        OutgoingSnapshot transfer = node.log.openSnapshotSource(snapshot -> List.of());
        for (long queue : List.of(1L, 3L, 4L)) {
            node.model.take(queue, 100);
        }
        node.snapshot();
        node.repairFrom();
        assertThat(node.log.damage().status().exists()).isFalse();

        assertThatThrownBy(() -> transfer.read(0, 1 << 20)).isInstanceOf(MissingBodiesException.class);
        assertThat(node.log.failure()).isNull();
    }

    @Test
    void aTransferThatMetDamageContinuesWithTheSameBytesAfterTheRepair() {
        Node peer = filled(BodyRepairTest::mixed);
        byte[] stream = peer.log.openSnapshotSource(snapshot -> List.of()).read(0, 1 << 20);
        Node node = peer.copyWithFlippedBit(3, 15);
        OutgoingSnapshot transfer = node.log.openSnapshotSource(snapshot -> List.of());
        assertThatThrownBy(() -> transfer.read(0, 1 << 20)).isInstanceOf(MissingBodiesException.class);
        node.repairFrom(peer);

        assertThat(transfer.read(stream.length - 100, 1 << 20)).hasSize(100);
        assertThat(transfer.read(0, 1 << 20)).isEqualTo(stream);
    }

    /** No repair fetches a message that has left its queue, so the transfer would wait in vain. */
    @Test
    void aTransferOmitsTheTakesWhoseMessagesAreDamaged() {
        Node node = filled(BodyRepairTest::mixed);
        flip(node.disk, 1, 2);
        node.verify();
        node.model.take(1, 4);
        node.snapshot();
        var damaged = new MessageRange(1, 1, 2);
        var intact = new MessageRange(3, 1, 1);
        node.model.take(3, 1);
        node.snapshot();
        Node peer = filled(BodyRepairTest::mixed);
        BodyRepair repair = node.log.repair();
        repair.store(repair.missing(), peer.log.repair().read(repair.missing()));

        OutgoingSnapshot transfer = node.log.openSnapshotSource(snapshot -> List.of(damaged, intact));
        transfer.read(0, 1 << 20);
        assertThat(transfer.pinnedMessages()).contains(intact).doesNotContain(damaged);
    }

    @Test
    void compactionLeavesADamagedFileToTheRepair() {
        Node peer = filled(BodyRepairTest::mixed);
        Node node = peer.copyWithFlippedBit(1, 24);
        for (Node each : List.of(node, peer)) {
            each.model.take(1, 23);
            each.snapshot();
        }
        LogFixture.reclaim(node.log, 4);
        assertThat(node.log.failure()).isNull();
        assertThat(node.log.damage().status().queues()).contains(1L);

        node.repairFrom(peer);
        node.assertWhole("repaired");
    }

    @Test
    void aRepairThatDoesNotFitChangesNothing() {
        Node peer = filled(BodyRepairTest::mixed);
        Node node = peer.copyWithFlippedBit(3, 15);
        long missing = node.verify().bodies();
        node.disk.capacity(0);
        assertThatThrownBy(() -> node.repairFrom(peer)).isInstanceOf(NoSpaceException.class);
        assertThat(node.log.damage().status().bodies()).isEqualTo(missing);

        node.disk.capacity(Long.MAX_VALUE / 4);
        node.repairFrom(peer);
        node.assertWhole("repaired");
    }

    /** Without a cache, the locations of these queues are only on disk. */
    @ParameterizedTest
    @CsvSource({"log-,.seg", "log-,.idx", "snapshot-,.snap"})
    @Tag("gate")
    void aThousandQueuesInOneDamagedFileAreRepaired(String prefix, String suffix) {
        options = options.withSegmentBytes(128 << 10).withMetadataCacheBytes(0);
        Node peer = filled(node -> {
            for (int i = 0; i < 2_500; i++) {
                node.model.send(1 + i % 1_000, 1, 20);
            }
        });
        var node = new Node(peer.disk.killed());
        String file = node.first(prefix, suffix);
        node.disk.flip(file, TestFiles.usedBytes(node.disk.bytes(file)) - 100, 1);

        LogDamage.Status damage = node.verify();
        assertThat(node.log.damage().isSnapshotDamaged() || damage.queues().size() == 1_000)
                .isTrue();
        node.model.send(1, 1, 20);
        node.snapshot();
        assertThat(node.repairFrom(peer)).isPositive();

        node.assertWhole(file);
    }

    /** Returns a single node whose tables of locations have several blocks, and are only on disk. */
    private Node aloneWithUncachedLocations() {
        options = options.withSegmentBytes(32 << 10).withMetadataCacheBytes(0);
        Node node = filled(filling -> {
            for (int queue = 1; queue <= 400; queue++) {
                filling.model.send(queue, 1, 20);
            }
            filling.model.send(1, 1, 20_000);
            for (int queue = 1; queue <= 150; queue++) {
                filling.model.send(queue, 1, 20);
            }
        });
        node.log.damage().setRepairable(false);
        return node;
    }

    @ParameterizedTest
    @CsvSource({"log-,.idx", "snapshot-,.snap"})
    @Tag("gate")
    void aSingleNodeCorrectsAFlippedBitInItsLocations(String prefix, String suffix) {
        Node node = aloneWithUncachedLocations();
        String file = node.first(prefix, suffix);
        node.disk.flip(file, TestFiles.usedBytes(node.disk.bytes(file)) - 100, 1);
        node.verify();
        node.model.send(1, 1, 20);
        node.snapshot();
        node.repairFrom();

        assertThat(node.disk.list()).doesNotContain(file);
        node.assertWhole(file);
    }

    @Test
    @Tag("gate")
    void widerDamageToTheLocationsInASnapshotLosesOnlyThoseOfItsBlock() {
        Node node = aloneWithUncachedLocations();
        String file = node.first("snapshot-", ".snap");
        node.disk.flip(file, TestFiles.usedBytes(node.disk.bytes(file)) - 100, 0xFF);
        node.verify();
        node.model.send(1, 1, 20);
        node.snapshot();

        assertThat(node.log.damage().status().queues()).contains(150L).doesNotContain(1L, 50L);
        assertThat(new Node(node.disk.killed()).log.body(50, 2)).isEqualTo(LogQueueModel.body(50, 2, 20));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("gate")
    void membersWithAFlippedBitInTheIndexOfTheSameSegmentHealEachOther(boolean restart) {
        Node original = aloneWithUncachedLocations();
        String index = original.first("log-", ".idx");
        List<Node> nodes = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            var node = new Node(original.disk.killed());
            node.disk.flip(index, node.disk.bytes(index).length - 20 - i, 1);
            node = restart ? new Node(node.disk.restarted()) : node;
            node.verify();
            node.repairFrom();
            assertThat(node.log.damage().status().bodies())
                    .as("one member's correction is not trusted")
                    .isPositive();
            nodes.add(node);
        }
        for (int i = 0; i < 2; i++) {
            nodes.get(i).repairFrom(nodes.get(1 - i));
            nodes.get(i).assertWhole("member " + i);
        }
    }

    @Test
    void aSnapshotIsReplacedThoughItsDamagedBlockBelongsToAQueueOfOtherBlocks() {
        options = options.withSegmentBytes(1 << 20).withMetadataCacheBytes(0);
        Node peer = filled(node -> {
            for (int i = 0; i < 3_000; i++) {
                node.model.send(1, 1 + i % 2, 12);
            }
        });
        var node = new Node(peer.disk.killed());
        String file = node.first("snapshot-", ".snap");
        node.disk.flip(file, node.disk.bytes(file).length - 100, 1);

        node.verify();
        node.model.send(1, 1, 20);
        node.snapshot();
        assertThat(node.repairFrom(peer)).isPositive();

        assertThat(node.disk.list()).doesNotContain(file);
        node.assertWhole(file);
    }

    @Test
    void aStartPrefersTheCopiesOfARepairWhoseRecordIsAbsent() {
        Node peer = filled(BodyRepairTest::mixed);
        Node node = peer.copyWithFlippedBit(3, 15);
        node.verify();
        BodyRepair repair = node.log.repair();
        repair.store(repair.missing(), peer.log.repair().read(repair.missing()));
        node.disk.remove(DamageFile.NAME);

        new Node(node.disk.killed()).model.checkBodies("restarted");
    }

    @Test
    void aStartRefusesToDoWithoutTheSegmentThatOnlyItsSnapshotIndexes() {
        Node node = filled(filling -> filling.model.send(1, 1, 3_000));
        node.model.send(1, 1, 3_000);
        node.log.sync();
        node.disk.remove(node.first("log-", ".seg"));

        assertThatThrownBy(() -> new Node(node.disk.killed())).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void aStartStillRefusesDamageInEntriesAfterTheSnapshot() {
        Node node = filled(BodyRepairTest::mixed);
        node.model.sendEntries(20, 5, 1, 900);
        node.log.sync();
        String file = flip(node.disk, 5, 10);
        assertThat(node.verify().files()).isOne();

        assertThatThrownBy(() -> new Node(node.disk.killed()))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(file);
        SimulatedDisk withoutHeader = node.disk.killed();
        withoutHeader.flip(file, 0, 1);
        assertThatThrownBy(() -> new Node(withoutHeader)).isInstanceOf(CorruptLogException.class);

        node.snapshot();
        assertThat(new Node(node.disk.killed()).log.lastIndex()).isEqualTo(node.log.lastIndex());
    }
}
