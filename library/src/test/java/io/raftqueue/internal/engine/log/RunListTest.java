package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The compact list behaves like a plain map for any workload, and stays small. */
@Tag("deterministic")
class RunListTest {
    /** Adds runs of mixed shapes to the list and message by message to the model. */
    private static void fill(RunList list, TreeMap<Long, RunList.Location> model, Random random, int runs) {
        long id = list.isEmpty() ? 1 + random.nextInt(3) : list.nextId();
        long entry = model.isEmpty() ? 1 : model.lastEntry().getValue().entry() + 1;
        int shape = 0;
        int count = 1;
        for (int i = 0; i < runs; i++) {
            if (random.nextInt(20) == 0) {
                shape = random.nextInt(5);
                count = 1 + random.nextInt(30);
            }
            int slot = shape == 1 ? random.nextInt(3) : 0;
            int n = shape == 2 ? 1 + random.nextInt(300) : shape == 4 ? 1 : count;
            id += shape == 3 && random.nextInt(10) == 0 ? random.nextInt(1000) : 0;
            list.add(id, n, entry, slot);
            put(model, id, n, entry, slot);
            id += n;
            if (shape != 4 || random.nextInt(4) == 0) { // otherwise the next run shares this slot and entry
                entry += random.nextInt(5) == 0 ? random.nextInt(200) + 1 : 1;
            }
        }
    }

    private static void put(Map<Long, RunList.Location> model, long firstId, long count, long entry, int slot) {
        for (int k = 0; k < count; k++) {
            model.put(firstId + k, new RunList.Location(entry, slot + k));
        }
    }

    private static void compare(RunList list, TreeMap<Long, RunList.Location> model) {
        for (long id = 0; id <= model.lastKey() + 2; id++) {
            RunList.Location found = list.find(id, new RunGroup());
            if (!Objects.equals(found, model.get(id))) { // runs a million times, so AssertJ would dominate the time
                assertThat(found).as("id %s", id).isEqualTo(model.get(id));
            }
        }
    }

    @Test
    @Tag("slow")
    void findsWhatAMapFinds() {
        for (long seed = 1; seed <= 20; seed++) {
            Random random = new Random(seed);
            RunList list = new RunList();
            TreeMap<Long, RunList.Location> model = new TreeMap<>();
            fill(list, model, random, 600);
            compare(list, model);
            assertThat(list.nextId()).isEqualTo(model.lastKey() + 1);
            fill(list, model, random, 300);
            compare(list, model);
        }
    }

    @Test
    void rangesAndEntriesAgreeWithAMap() {
        Random random = new Random(7);
        RunList list = new RunList();
        TreeMap<Long, RunList.Location> model = new TreeMap<>();
        fill(list, model, random, 2000);
        TreeMap<Long, Long> firstIdByEntry = new TreeMap<>(Map.of(Long.MAX_VALUE, list.nextId()));
        model.forEach((id, location) -> firstIdByEntry.putIfAbsent(location.entry(), id));
        for (int i = 0; i < 300; i++) {
            long from = random.nextLong(model.lastKey() + 5);
            long to = from + random.nextLong(500);
            TreeMap<Long, RunList.Location> seen = new TreeMap<>();
            list.forEach(from, to, (first, count, entry, slot) -> put(seen, first, count, entry, slot));
            assertThat(seen).isEqualTo(new TreeMap<>(model.subMap(from, to)));
            long entry = random.nextLong(model.lastEntry().getValue().entry() + 5);
            long expected = firstIdByEntry.ceilingEntry(entry).getValue();
            assertThat(list.firstIdFrom(entry)).as("from entry %s", entry).isEqualTo(expected);
        }
    }

    @Test
    void aStoredTableFindsWhatMapsFind() throws IOException {
        Random random = new Random(3);
        TreeMap<Long, TreeMap<Long, RunList.Location>> models = new TreeMap<>();
        WireWriter out = new WireWriter(0).putInt(-1).putVarint(200);
        for (long uid = 2; uid <= 400; uid += 2) {
            RunList list = new RunList();
            models.put(uid, new TreeMap<>());
            fill(list, models.get(uid), random, uid == 100 ? 4_000 : 1 + random.nextInt(8));
            list.write(out.putLong(uid));
        }
        SimulatedDisk disk = new SimulatedDisk();
        disk.put("runs", out.toByteArray());
        MetadataCache cache = new MetadataCache(8_000);
        RunTable table = RunTable.open(
                new RecordFinder(disk, Checksum.UNSALTED, cache),
                new FailureGate(disk.path(), false),
                new RunTable.Region("runs", 4, out.size() - 4));

        assertThat(table.find(2, models.get(2L).firstKey(), false))
                .as("without blocking")
                .isNull();
        models.forEach((uid, model) -> {
            assertThat(table.find(uid - 1, model.firstKey(), true)).isNull();
            for (long from = 0, to; from <= model.lastKey() + 1; from = to) {
                to = from + 1 + random.nextInt(300);
                RunGroup group = table.find(uid, from, true);
                assertThat(group == null ? null : group.locate(from)).isEqualTo(model.get(from));
                TreeMap<Long, RunList.Location> seen = new TreeMap<>();
                table.forEach(uid, from, to, (first, count, entry, slot) -> put(seen, first, count, entry, slot));
                assertThat(seen).isEqualTo(model.subMap(from, to));
            }
        });
        assertThat(cache.bytes()).isBetween(1L, 8_000L);

        table.retire();
        disk.remove("runs");
        assertThat(cache.bytes()).isZero();
        assertThat(table.find(2, models.get(2L).firstKey(), true)).isNull();
    }

    @Test
    @Tag("slow")
    void tenMillionMessagesFitIntoTensOfMegabytes() {
        Random random = new Random(1);
        RunList regular = new RunList();
        RunList batches = new RunList();
        RunList worst = new RunList();
        long id = 1;
        long entry = 1;
        for (int i = 0; i < 10_000_000; i++) {
            regular.add(i + 1, 1, i + 1, 0);
            entry += 1 + random.nextInt(3);
            worst.add(i + 1, 1, entry, random.nextInt(3));
        }
        for (entry = 1; id < 10_000_000; entry++) {
            int count = 1 + random.nextInt(20);
            batches.add(id, count, entry, 0);
            id += count;
        }
        assertThat(regular.memoryBytes()).isLessThan(1_000);
        assertThat(batches.memoryBytes()).isLessThan(4_000_000);
        assertThat(worst.memoryBytes()).isLessThan(40_000_000);
        assertThat(worst.find(5_000_000, new RunGroup())).isNotNull();
    }

    @Test
    void outOfOrderRunIsRejected() {
        RunList list = new RunList();
        list.add(10, 5, 3, 0);
        assertThatThrownBy(() -> list.add(14, 1, 4, 0)).hasMessageContaining("cannot follow message 14 of entry 3");
        assertThatThrownBy(() -> list.add(15, 1, 2, 0)).hasMessageContaining("cannot follow");
        assertThatThrownBy(() -> list.add(15, 0, 4, 0)).hasMessageContaining("cannot follow");
    }
}
