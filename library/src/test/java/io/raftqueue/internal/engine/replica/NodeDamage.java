package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * Flips bits in the files of one member of a {@link NodeSchedule}, and cuts its power while it repairs them. Where the member cannot do
 * without the damaged bytes and stops, the bits are restored, as after a fault of a cable. It also checks that no member forgets an entry
 * that it may have acknowledged, or a term.
 */
final class NodeDamage {
    private static final List<String> KINDS =
            List.of("log-.*seg", "log-.*idx", "carried-.*seg", ".*offsets", "snapshot-.*snap", "repair-state");

    @SuppressWarnings("ArrayRecordComponent")
    private record Flip(String file, int at, int mask, byte[] after) {}

    /** What a member had on its disk at its last tick. */
    private record Promise(long term, long index, long termOfEntry) {}

    private final SimulatedNodes nodes;
    private final RandomGenerator random;
    private final AtomicInteger repairs;
    private final List<Flip> flips = new ArrayList<>();
    private final Map<UUID, Promise> promises = new HashMap<>();
    private boolean repairing;

    /** @param repairs counts the completed repairs */
    NodeDamage(SimulatedNodes nodes, AtomicInteger repairs) {
        this.nodes = nodes;
        this.random = nodes.random;
        this.repairs = repairs;
        nodes.onTick = this::onTick;
    }

    private SimulatedMember victim() {
        return nodes.members.get(0);
    }

    /** Gives the member sealed files and a snapshot before the first step. */
    void prepare(NodeDelivery delivery) {
        for (int i = 0; i < 16; i++) {
            nodes.clients.send(0, victim(), i % 2, i % 2 == 0 ? 8 : 1_200, 120_000);
            nodes.advance(100);
            delivery.deliverAll();
            nodes.processResults();
        }
        nodes.run(victim(), () -> victim().core.snapshots.take());
    }

    void step() {
        SimulatedMember member = victim();
        if (!member.up) {
            return;
        }
        if (member.core.log.damage().status().exists() && random.nextInt(20) == 0) {
            member.disk.faultIn(1 + random.nextInt(40), Fault.POWER_CUT);
        } else if (random.nextInt(15) == 0) {
            flip(member, KINDS.get(random.nextInt(KINDS.size())));
        }
    }

    private void flip(SimulatedMember member, String kind) {
        List<String> all = member.disk.list();
        // A start takes damage in the last entries for a torn write, so a segment is damaged only once it has a
        // summary.
        List<String> files = all.stream()
                .filter(name -> name.matches(kind))
                .filter(name -> !name.startsWith("log-") || all.contains(name.replace(".seg", ".idx")))
                .toList();
        if (files.isEmpty()) {
            return;
        }
        String file = files.get(random.nextInt(files.size()));
        int size = member.disk.bytes(file).length;
        if (size > 0 && flips.stream().noneMatch(flip -> flip.file().equals(file))) {
            int at = random.nextInt(file.equals("repair-state") ? 50 : size);
            int mask = 1 << random.nextInt(8);
            member.disk.flip(file, at, mask);
            flips.add(new Flip(file, at, mask, member.disk.bytes(file)));
            nodes.log(() -> member.name + " gets a flipped bit in " + file + " at " + at);
        }
    }

    /** Restores the flipped bits of a member that has stopped. Returns false if it has none that could be the reason. */
    boolean restore(SimulatedMember member) {
        if (member != victim() || flips.isEmpty()) {
            return false;
        }
        for (Flip flip : flips) {
            if (member.disk.list().contains(flip.file())
                    && Arrays.equals(member.disk.bytes(flip.file()), flip.after())) {
                member.disk.flip(flip.file(), flip.at(), flip.mask());
            }
        }
        flips.clear();
        return true;
    }

    private void onTick(SimulatedMember member) {
        var log = member.core.log;
        Promise before = promises.get(member.incarnation());
        // Only a leader of a later term may remove an entry.
        if (before != null
                && (log.term() < before.term()
                        || (log.term() == before.termOfEntry() && log.lastIndex() < before.index()))) {
            nodes.reportViolation("forgotten: " + member.name + " had " + before + ", and ends with entry "
                    + log.lastIndex() + " in term " + log.term());
        }
        if (log.firstIndex() > log.snapshotIndex() + 1) {
            nodes.reportViolation("forgotten: " + member.name + " lacks the entries from " + (log.snapshotIndex() + 1)
                    + " to " + (log.firstIndex() - 1));
        }
        promises.put(member.incarnation(), new Promise(log.term(), log.durableIndex(), log.termAt(log.durableIndex())));
        if (member == victim()) {
            boolean damaged = log.damage().status().exists();
            repairs.addAndGet(repairing && !damaged ? 1 : 0);
            repairing = damaged;
        }
    }
}
