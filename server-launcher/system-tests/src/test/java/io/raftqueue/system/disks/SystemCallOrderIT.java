package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessageCodec;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.faults.SystemCalls;
import io.raftqueue.system.faults.SystemCalls.Call;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses strace on a running node to check that durable state is fsynced before any peer or client is told about it. */
@Tag("machine")
class SystemCallOrderIT extends ThreeNodeFixture {
    private static final String SEGMENT = "log-\\d+\\.seg";
    private static final String TERM_AND_VOTE = "raft-state";
    private static final int RECORD_HEADER = 36;

    @BeforeEach
    void requireStrace() throws Exception {
        Prerequisites.require(SystemCalls.isAvailable(), "strace and permission to use it");
    }

    private SystemCalls trace(NodeProcess node) throws IOException, InterruptedException {
        return processes.register(
                SystemCalls.of(node.pid(), processes.directory().resolve(node.pid() + ".strace")));
    }

    /** Returns the latest of the calls that completed before the given one started, or null if there is none. */
    private static Call last(List<Call> calls, Call before) {
        return calls.stream()
                .filter(call -> call.endLine() < before.startLine() && call.result() >= 0)
                .max(Comparator.comparingInt(Call::startLine))
                .orElse(null);
    }

    /** Whether the written file was fsynced between the two calls. */
    private static boolean forcedBetween(List<Call> calls, Call write, Call later) {
        return calls.stream()
                .anyMatch(call -> call.isForce()
                        && call.file().equals(write.file())
                        && call.startLine() > write.endLine()
                        && call.endLine() < later.startLine()
                        && call.result() == 0);
    }

    private static List<Call> writesOf(List<Call> calls, String file) {
        return calls.stream()
                .filter(call -> call.name().equals("pwrite64") && call.isOn(file))
                .toList();
    }

    private record SentMessage(RaftMessage message, Call call) {}

    /** Decodes the Raft messages written to sockets. Each is wrapped in a peer message, which is wrapped in a frame. */
    private static List<SentMessage> sentMessages(List<Call> calls) {
        var sent = new ArrayList<SentMessage>();
        for (Call call : calls) {
            ByteBuffer bytes = ByteBuffer.wrap(call.isSocket() ? call.bytes() : new byte[0]);
            while (bytes.remaining() > 8) {
                int length = bytes.getInt(bytes.position());
                if (length <= 0 || length > bytes.remaining() - 8) {
                    break; // HTTP, or a frame split across writes
                }
                ByteBuffer payload = bytes.slice(bytes.position() + 8, length);
                bytes.position(bytes.position() + 8 + length);
                if (payload.get(0) == 1 && payload.get(1) == 1) {
                    payload.position(2 + 16 + 16);
                    payload.position(payload.position() + 2 + payload.getShort(payload.position()));
                    payload.position(payload.position() + 2 + payload.getShort(payload.position()));
                    payload.position(payload.position() + 16);
                    byte[] message = new byte[payload.getInt()];
                    payload.get(message);
                    sent.add(new SentMessage(
                            RaftMessageCodec.decode(new WireReader("message", message))
                                    .message(),
                            call));
                }
            }
        }
        return sent;
    }

    /** Maps each entry's index to the call that wrote it. */
    private static Map<Long, Call> entries(List<Call> calls) {
        var entries = new TreeMap<Long, Call>();
        for (Call write : writesOf(calls, SEGMENT)) {
            ByteBuffer bytes = ByteBuffer.wrap(write.bytes());
            while (bytes.remaining() >= RECORD_HEADER && bytes.get(bytes.position()) == 1) {
                entries.put(bytes.getLong(bytes.position() + 8), write);
                int next = bytes.position() + RECORD_HEADER + bytes.getInt(bytes.position() + 4);
                if (next > bytes.limit()) {
                    break;
                }
                bytes.position(next);
            }
        }
        return entries;
    }

    @Test
    void anEntryIsForcedBeforeTheFollowerAcknowledgesIt() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        // Every send must need the traced follower, or it could fall behind and acknowledge many entries at once.
        cluster.node((leader + 2) % 3).kill();
        SystemCalls trace = trace(cluster.node((leader + 1) % 3));
        for (int i = 0; i < 100; i++) {
            cluster.store(leader, "m" + i);
        }
        List<Call> calls = trace.stop();

        Map<Long, Call> entries = entries(calls);
        int checked = 0;
        for (SentMessage sent : sentMessages(calls)) {
            if (sent.message() instanceof AppendResponse ack && entries.containsKey(ack.durable())) {
                Call write = entries.get(ack.durable());
                assertThat(forcedBetween(calls, write, sent.call()))
                        .as("entry %d: %s, forced, then %s", ack.durable(), write, sent.call())
                        .isTrue();
                checked++;
            }
        }
        System.out.println("fdatasync before the follower's ack: " + checked + " acks, " + entries.size() + " entries");
        assertThat(checked).isGreaterThan(50);
    }

    @Test
    void termAndVoteAreForcedBeforeVoteIsGrantedOrRequested() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        List<SystemCalls> both = List.of(trace(cluster.node((leader + 1) % 3)), trace(cluster.node((leader + 2) % 3)));
        cluster.node(leader).kill();
        cluster.leader();

        int granted = 0;
        int requested = 0;
        for (SystemCalls trace : both) {
            List<Call> calls = trace.stop();
            for (SentMessage sent : sentMessages(calls)) {
                boolean grants = sent.message() instanceof VoteResponse vote && vote.granted();
                boolean requests = sent.message() instanceof VoteRequest;
                if (grants || requests) {
                    Call write = last(firstSlots(calls), sent.call());
                    assertThat(write).as("written before %s", sent).isNotNull();
                    assertThat(forcedBetween(calls, write, sent.call()))
                            .as("%s, forced, then %s", write, sent)
                            .isTrue();
                    granted += grants ? 1 : 0;
                    requested += requests ? 1 : 0;
                }
            }
        }
        System.out.printf("fdatasync before the vote: %d votes granted, %d requested%n", granted, requested);
        assertThat(granted).isPositive();
        assertThat(requested).isPositive();
    }

    /**
     * Returns every second write, because each record is written to one slot with an fsync, then to the other without.
     */
    private static List<Call> firstSlots(List<Call> calls) {
        List<Call> writes = writesOf(calls, TERM_AND_VOTE);
        var first = new ArrayList<Call>();
        for (int i = 0; i < writes.size(); i += 2) {
            first.add(writes.get(i));
        }
        return first;
    }

    @Test
    void entryIsForcedBeforeClientResponse() throws Exception {
        NodeProcess node = processes.startSingleNode();
        SystemCalls trace = trace(node);
        for (int i = 0; i < 100; i++) {
            assertStatus(201, node.send("m" + i));
        }
        node.get("/livez"); // a response can arrive before strace has recorded the end of its write
        List<Call> calls = trace.stop();

        List<Call> responses = calls.stream()
                .filter(call -> call.isSocket()
                        && new String(call.bytes(), StandardCharsets.ISO_8859_1).startsWith("HTTP/1.1 201"))
                .toList();
        assertThat(responses).hasSize(100);
        Call earlier = null;
        for (Call response : responses) {
            Call write = last(writesOf(calls, SEGMENT), response);
            assertThat(write).isNotNull().isNotEqualTo(earlier);
            assertThat(forcedBetween(calls, write, response))
                    .as("%s, forced, then %s", write, response)
                    .isTrue();
            earlier = write;
        }
        System.out.println("fdatasync before 201: " + responses.size() + " responses");
    }

    @Test
    void snapshotAndRenameAreForcedBeforeOlderFilesAreDeleted() throws Exception {
        NodeProcess node = processes.startSingleNode();
        String message = "x".repeat(20_000);
        for (int i = 0; i < 1_500; i++) { // fills several segments; Raft itself retains the last 1,000 entries
            assertStatus(201, node.post("/queues/default/messages", message));
        }
        SystemCalls trace = trace(node);
        while (node.post("/queues/default/receive?max=100", "").status() == 200) {}
        node.snapshot();
        Path first = processes.directory().resolve("tmp/node01/log-000000000001.seg");
        eventually("a segment is deleted").until(() -> !Files.exists(first));
        List<Call> calls = trace.stop();

        List<Call> renames = calls.stream()
                .filter(call -> call.name().startsWith("rename"))
                .filter(call -> targetName(call).matches("snapshot-\\d+.*"))
                .toList();
        List<Call> deleted = calls.stream()
                .filter(call -> call.name().startsWith("unlink") && call.result() == 0)
                .filter(call -> targetName(call).matches(SEGMENT + "|snapshot-\\d+\\.?\\w*")
                        && !targetName(call).endsWith(".tmp"))
                .toList();
        assertThat(deleted).isNotEmpty();
        for (Call unlink : deleted) {
            Call published = last(renames, unlink);
            assertThat(published).as("a snapshot before %s", unlink).isNotNull();
            assertThat(calls.stream()
                            .anyMatch(call -> call.isForce()
                                    && call.isOn(targetName(published) + "\\.tmp")
                                    && call.endLine() < published.startLine()
                                    && call.result() == 0))
                    .as("forced before %s", published)
                    .isTrue();
            assertThat(calls.stream()
                            .anyMatch(call -> call.isForce()
                                    && call.isOn("node01")
                                    && call.startLine() > published.endLine()
                                    && call.endLine() < unlink.startLine()
                                    && call.result() == 0))
                    .as("the directory forced between %s and %s", published, unlink)
                    .isTrue();
        }
        System.out.println("snapshot forced, renamed, directory forced, then deleted: "
                + deleted.stream().map(SystemCallOrderIT::targetName).toList());
    }

    /** Returns the file name of the call's last path argument. */
    private static String targetName(Call call) {
        String path =
                call.texts().isEmpty() ? "" : call.texts().get(call.texts().size() - 1);
        return path.substring(path.lastIndexOf('/') + 1);
    }
}
