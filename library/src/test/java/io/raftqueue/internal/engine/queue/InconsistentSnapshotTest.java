package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.Subscriptions;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots of tenants, topics and outcomes that parse, but on which the rules would fail later, are refused. */
@Tag("deterministic")
class InconsistentSnapshotTest {
    private final StateWithLog node = new StateWithLog();

    InconsistentSnapshotTest() {
        node.set("q", Setting.KEEP_OUTCOMES, 1_000);
        Stream.of("a", "b").forEach(tenant -> node.send("q", StateWithLog.ofTenant(tenant, StateWithLog.body("m", 1))));
    }

    private QueueData queue(String name) {
        return node.state.queues().find(name);
    }

    /** Encodes numbers as varints, and other words as strings. */
    private static WireReader encoded(String words) {
        var out = new WireWriter(64);
        for (String word : words.split(" +", -1)) {
            if (Character.isDigit(word.charAt(0))) {
                out.putVarint(Long.parseLong(word));
            } else {
                out.putString(word);
            }
        }
        return new WireReader("snapshot", out.toByteArray());
    }

    private static void assertRefused(Runnable read, String cause) {
        assertThatThrownBy(read::run)
                .isInstanceOf(MalformedBytesException.class)
                .hasMessageContaining(cause);
    }

    /** The columns are the parts of {@link Tenants#write}. The queue has messages of the tenants 1 and 2. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2 2 1 a 1 a  | 0 0            | 2 0 1 2 | 'tenant ''a'' not allowed'
            2 2 1 a 1 .. | 0 0            | 2 0 1 2 | 'tenant ''..'' not allowed'
            2 2 1 a 2 b  | 0 0            | 2 0 1 2 | distance of a tenant
            2 1 1 a      | 0 0            | 2 0 1 2 | unknown tenant 2
            2 2 1 a 1 b  | 0 0            | 2 0 1 1 | the same turn
            2 2 1 a 1 b  | 0 0            | 2 0 1 3 | turn
            2 2 1 a 1 b  | 0 0            | 2 3 1 2 | turn
            2 2 1 a 1 b  | 0 1 4 0 1 9 0  | 2 0 1 2 | rate limit of tenant 3
            2 2 1 a 1 b  | 0 1 2 0 1 9 9  | 2 0 1 2 | rate limit of tenant 1
            2 2 1 a 1 b  | 0 1 2 0 1 0 0  | 2 0 1 2 | rate limit of tenant 1
            """)
    void tenantsThatContradictEachOther(String names, String buckets, String turns, String cause) {
        node.set("q", Setting.TENANT_RATE_MESSAGES, 1);
        var tenants = new Tenants(rule -> true);
        tenants.configure(queue("q").settings(), false);
        LongStream.of(1, 2)
                .forEach(id -> tenants.update(id, id, null, queue("q").tracked.find(id)));

        assertRefused(() -> tenants.read(encoded(names + " " + buckets + " " + turns)), cause);
    }

    @Test
    void bucketWithoutARate() {
        assertRefused(
                () -> new TenantBuckets().read(encoded("0 1 2 0 1 9 0"), tenant -> true), "rate limit of tenant 1");
    }

    @Test
    void missingTables() {
        assertRefused(() -> TenantRules.read(queue("q"), encoded("0")), "unknown tenants");
        assertRefused(() -> OutcomeRules.read(queue("q"), encoded("0"), 9), "no table");
    }

    /** See {@link OutcomeTable#write}. The queue has used the ids 1 and 2, and has no secondary bodies. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 1  2 0 7 2 0                      | distance of an outcome
            0 1  0 2 7 2 0                      | length of a range
            0 1  0 0 2 2 0                      | kind of an outcome
            0 1  0 0 7 2 1 1                    | body of an outcome
            # UNKNOWN is never stored
            0 1  0 0 11 2 0                     | message 1 not allowed
            # ended at the time 0
            0 1  0 0 7 0 0                      | message 1 not allowed
            # a range with a successor
            0 1  0 1 3 2 0 9 1                  | message 1 not allowed
            # two dead letters with the same successor
            0 2  0 0 3 2 0 9 1  0 0 3 0 0 9 1   | message 2 not allowed
            """)
    void impossibleOutcomes(String table, String cause) {
        assertRefused(() -> new OutcomeTable(queue("q")).read(encoded(table)), cause);
    }

    @ParameterizedTest
    @CsvSource({"1, 9, out of order", "2, 8, limit of a member"})
    void limitsOfMembers(long second, long bytes, String cause) {
        WireWriter out = new WireWriter(64).putVarint(9).putVarint(2);
        out.putUuid(new UUID(0, 1)).putVarint(9).putUuid(new UUID(0, second)).putVarint(bytes);

        assertRefused(() -> new OutcomeBudget().read(new WireReader("snapshot", out.toByteArray())), cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "t"})
    void subscriberThatCannotStoreMessages(String subscriber) {
        node.apply(Subscriptions.subscribe("t", 1));
        queue("t").topic.put(Subscriptions.subscriber(subscriber, false));

        assertRefused(node::restart, "is missing, or is a topic");
    }

    @Test
    void repeatedSubscriber() {
        assertRefused(() -> TopicStats.read(encoded("2  0 0 s 0 0 0 0  0 0 s 0 0 0 0  0 0")), "out of order");
    }
}
