package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.install;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The record of missing bodies, and a log that has one. */
@Tag("deterministic")
class MissingBodiesTest {
    private static final LogOptions UNCACHED = LogFixture.SMALL.withTailCacheBytes(0);
    private static final String SECOND = "log-000000000002.seg";

    private SimulatedDisk disk = filled();

    static LogFixture open(SimulatedDisk disk) {
        LogFixture node = LogFixture.open(disk, UNCACHED, LogQueueModel.BODIES);
        node.log.damage().setRepairable(true);
        return node;
    }

    /** Returns a directory with 40 entries of one message, and a snapshot. */
    private static SimulatedDisk filled() {
        var disk = new SimulatedDisk();
        try (LogFixture node = open(disk)) {
            var model = new LogQueueModel(node.log);
            model.sendEntries(40, 1, 1, 400);
            model.snapshot();
            node.log.damage().allocateRecord();
        }
        return disk.restarted();
    }

    /** Flips a bit in the body of a message, and returns the name of its file. */
    static String flip(SimulatedDisk disk, long queue, long id) {
        String text = "q" + queue + " m" + id + "q";
        for (String name : disk.list()) {
            int at = new String(disk.bytes(name), StandardCharsets.ISO_8859_1).indexOf(text);
            if (at >= 0 && name.endsWith(".seg")) {
                disk.flip(name, at, 1);
                return name;
            }
        }
        throw new AssertionError("no file holds " + text);
    }

    static String format(SimulatedDisk disk) {
        return new String(disk.bytes("FORMAT"), StandardCharsets.US_ASCII).strip();
    }

    @Test
    void aReadRecordsTheDamageBeforeItFailsAndARestartRemembersIt() {
        assertThat(flip(disk, 1, 12)).isEqualTo(SECOND);
        SegmentedLog log = open(disk).log;
        assertThatThrownBy(() -> log.body(1, 12))
                .isInstanceOf(MissingBodiesException.class)
                .hasMessageContaining(SECOND);
        assertThat(log.failure()).isNull();

        try (LogFixture node = open(disk.crash(write -> false))) {
            LogDamage.Status status = node.log.damage().status();
            assertThat(status.files()).isOne();
            assertThat(status.bodies()).isEqualTo(8);
            assertThat(status.queues()).containsExactly(1L);
            assertThat(node.log.firstIndex()).isEqualTo(17);
            assertThat(node.log.body(1, 11)).isEqualTo(LogQueueModel.body(1, 11, 400));
            new LogQueueModel(node.log).send(1, 1, 10);
            node.log.sync();
        }
    }

    @Test
    void theRecordIsWrittenOnAFullDiskAndHasTheseBytes() {
        flip(disk, 1, 12);
        try (LogFixture node = open(disk)) {
            disk.capacity(disk.used());
            assertThatThrownBy(() -> node.log.body(1, 12)).isInstanceOf(MissingBodiesException.class);
        }
        assertThat(format(disk)).isEqualTo("raftqueue-data 5");
        assertThat(HexFormat.of().formatHex(Arrays.copyOf(disk.bytes(DamageFile.NAME), 54)))
                .isEqualTo("52514d01" + "0000000000000002" + "00000022" + "0000000000000000" + "00000001" + "0014"
                        + "6c6f672d3030303030303030303030322e736567" + "6b231947");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 20})
    void aDamagedRecordIsReplaced(int offset) {
        flip(disk, 1, 12);
        disk.flip(DamageFile.NAME, offset, 8);
        disk.flip(DamageFile.NAME, SlotFile.SLOT_BYTES + offset, 8);
        try (LogFixture node = open(disk)) {
            assertThatThrownBy(() -> node.log.body(1, 12)).isInstanceOf(MissingBodiesException.class);
        }
        try (LogFixture node = open(disk.restarted())) {
            assertThat(node.log.damage().status().files()).isOne();
        }
    }

    @Test
    void withoutAPeerTheReadFailsTheLog() {
        flip(disk, 1, 12);
        try (LogFixture node = open(disk)) {
            node.log.damage().setRepairable(false);
            assertThatThrownBy(() -> node.log.body(1, 12)).isInstanceOf(CorruptLogException.class);
            assertThat(node.log.failure()).isNotNull();
        }
    }

    @Test
    void aFollowerGetsNoEntriesOfADamagedSegmentAndRaftItselfFails() {
        flip(disk, 1, 12);
        try (LogFixture node = open(disk)) {
            assertThat(node.log.entriesIfIntact(12, 12, 1)).isEmpty();
            assertThat(node.log.failure()).isNull();
            assertThatThrownBy(() -> node.log.entries(12, 12, 1)).isInstanceOf(CorruptLogException.class);
            assertThat(node.log.failure()).isNotNull();
        }
    }

    @Test
    void damageInEntriesThatAreNotAppliedFailsTheLog() {
        disk = new SimulatedDisk();
        try (LogFixture node = open(disk)) {
            node.log.append(LogFixture.entries(1, 40, 1, 400));
            node.log.sync();
            node.log.committed(12);
            disk.flip(SECOND, SegmentHeader.BYTES + 100, 1);
            assertThatThrownBy(() -> node.log.entriesIfIntact(10, 10, 1)).isInstanceOf(CorruptLogException.class);
            assertThat(node.log.failure()).isNotNull();
        }
    }

    @Test
    void discardedBodiesAreMissingUntilASnapshotIsInstalled() {
        try (LogFixture node = open(disk)) {
            node.log.discardBodies();
            assertThat(disk.list()).doesNotContain(SECOND);
            assertThatThrownBy(() -> node.log.body(1, 12)).isInstanceOf(MissingBodiesException.class);
        }
        disk = disk.crash(write -> false);
        try (LogFixture node = open(disk);
                LogFixture leader = open(filled())) {
            assertThat(node.log.damage().status().discardedBefore()).isEqualTo(40);
            assertThat(node.log.damage().status().bodies()).isEqualTo(32);
            assertThat(node.log.lastIndex()).isEqualTo(40);

            var ahead = new LogQueueModel(leader.log);
            ahead.send(1, 1, 400);
            ahead.snapshot();
            install(leader.log, node.log, 1_000);

            assertThat(node.log.damage().status().exists()).isFalse();
            assertThat(format(disk)).isEqualTo("raftqueue-data 1");
            new LogQueueModel(node.log).checkBodies("installed");
        }
    }
}
