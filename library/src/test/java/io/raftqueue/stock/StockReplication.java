package io.raftqueue.stock;

import static io.raftqueue.stock.StockServer.B;
import static io.raftqueue.stock.StockServer.C;
import static io.raftqueue.stock.StockServer.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.MFC;
import org.jgroups.stack.Protocol;

/**
 * Reproduces rows C1 to C11 on jgroups-raft 1.1.6. Each method passes if the defect occurs, and describes it. If one
 * fails, the defect has been fixed and its row can be removed.
 */
final class StockReplication {
    private StockReplication() {}

    static String readCommitsWithoutAMajority(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);
        CompletableFuture<byte[]> write = a.write(7);
        a.pump();
        assertThat(a.commitIndex()).isZero();

        a.read();
        a.pump();

        assertThat(a.commitIndex()).isEqualTo(1);
        assertThat(write).isCompleted();
        return "a read on a partitioned leader committed and acked a write stored on one of three nodes";
    }

    static String aDeposedLeaderAppliesItsOwnTail(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1, 1);

        a.append(B, 2, 0, 0, 2); // a heartbeat with the new leader's commit index, which refers to different entries

        assertThat(a.commitIndex()).isEqualTo(2);
        assertThat(a.termAt(2)).isEqualTo(1);
        assertThat(a.state.values).hasSize(2);
        return "an empty message of the leader of term 2 made it apply its own tail of term 1";
    }

    static String overlappingBatchIsAckedButNotStored(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1, 1);

        a.append(B, 2, 0, 0, 0, 1, 2);

        assertThat(a.termAt(2)).isEqualTo(1);
        assertThat(a.appendResponses()).isEqualTo(1);
        return "a batch from index 1 with entry 2 of term 2 was acked, but entry 2 of term 1 was kept";
    }

    static String oldTermsEntriesCommittedByCounting(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1).leads(2);
        assertThat(a.lastAppended()).as("a no-op at the beginning of the term").isEqualTo(1);

        a.acknowledged(B, 1);

        assertThat(a.commitIndex()).isEqualTo(1);
        return "the leader of term 2 appended no no-op, and committed an entry of term 1 by two copies";
    }

    static String aDeposedLeaderAppendsAndSends(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);

        a.write(7);
        a.receive(StockServer.appendRequest(B, 9, 0, 0, 0, 9));
        a.pump(); // both in one batch

        assertThat(a.leader()).isEqualTo(B);
        assertThat(a.termAt(1)).isEqualTo(9);
        assertThat(a.termAt(2)).isEqualTo(1);
        assertThat(a.appends()).extracting(StockServer::termOf).containsExactly(1L);
        return "deposed in term 9 it still appended its write as an entry of term 1, and sent it as leader of term 1";
    }

    static String sentBeforeItIsAppended(Path directory) throws Exception {
        StockServer a = new StockServer("a", 1, StockDisk.fullDisk(directory), MEMBERS).leads(1);
        StockServer b = new StockServer("b", MEMBERS);

        StderrCapture.run(() -> {
            a.write(7);
            a.pump();
            a.write(8);
            a.pump();
        });

        assertThat(a.lastAppended()).as("entries on the full disk").isZero();
        assertThat(a.appends()).hasSize(2);
        assertThat(a.isLeader()).isTrue();
        a.deliverTo(b);
        assertThat(b.lastAppended()).isEqualTo(1);
        assertThat(b.valueAt(1)).isEqualTo(7);
        assertThat(b.appendResponses()).isEqualTo(2);
        a.log().close();
        return "with a full disk it sent both 7 and 8 as entry 1 and stayed leader; a follower keeps 7 and acks "
                + "both";
    }

    static String neverCatchesUpUnderLoad(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1, 1, 1, 1, 1).leads(1);
        StockServer restarted = new StockServer("c", MEMBERS);
        a.installView(View.create(a.getAddress(), 1, a.getAddress(), B, C));

        for (int i = 0; i < 1000; i++) {
            a.write(i);
            a.pump();
            a.deliverTo(restarted);
            restarted.deliverTo(a);
        }

        assertThat(a.lastAppended()).isEqualTo(1005);
        assertThat(a.resends()).isZero();
        assertThat(restarted.lastAppended()).isZero();
        return "during 1,000 sequential writes nothing was resent: the restarted follower has 0 of 1,005 entries";
    }

    static String ackedByAllNotCommitted(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1).leads(2);
        StockServer b = new StockServer("b", MEMBERS).withEntries(1, 1, 1, 1, 1);
        StockServer c = new StockServer("c", MEMBERS).withEntries(1);
        CompletableFuture<byte[]> write = a.write(7);
        a.pump();
        Message entry = a.appends().get(0);
        a.sent.clear();

        b.append(a.getAddress(), 2, 0, 0, 0); // empty, like a read or a resend; the response is OK(5)
        b.deliverTo(a);
        for (StockServer follower : new StockServer[] {b, c}) {
            follower.receive(entry);
            follower.pump();
            follower.deliverTo(a);
            assertThat(follower.valueAt(2)).isEqualTo(7);
        }

        assertThat(a.commitIndex())
                .as("commit index, with the entry acked by all")
                .isLessThan(2);
        assertThat(write).isNotDone();
        return "all three nodes stored and acked the write, but an earlier false ack keeps it from being "
                + "committed";
    }

    static String frozenFollowerBlocksTheCluster(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);
        Protocol network = a.getDownProtocol();
        MFC flowControl = new MFC();
        flowControl.setMaxCredits(10 * Long.BYTES);
        flowControl.addr(a.getAddress());
        flowControl.setDownProtocol(network);
        flowControl.setUpProtocol(a);
        flowControl.init();
        flowControl.down(new Event(Event.VIEW_CHANGE, View.create(a.getAddress(), 1, a.getAddress(), B, C)));
        a.setDownProtocol(flowControl);

        Thread runner = new Thread(
                () -> {
                    for (int i = 0; i < 20 && !Thread.interrupted(); i++) {
                        flowControl.replenish(a.getAddress(), Long.BYTES * 10);
                        flowControl.replenish(B, Long.BYTES * 10); // b and the leader itself keep up, c is frozen
                        a.write(i);
                        a.pump();
                    }
                },
                "stock runner");
        runner.setDaemon(true);
        runner.start();
        try {
            Awaitility.await().until(() -> flowControl.getNumberOfBlockings() > 0 || !runner.isAlive());
            assertThat(runner.isAlive()).as("the runner is still sending").isTrue();
            assertThat(a.lastAppended()).isLessThan(20);
            return "its only thread blocked in flow control after " + a.lastAppended()
                    + " writes that the other follower accepted: the frozen follower returns no credits";
        } finally {
            flowControl.stop();
            flowControl.unblock();
            runner.interrupt();
            runner.join(10_000);
        }
    }

    static String conflictDeletesItsWholeTerm(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).withEntries(1, 1);
        a.append(B, 2, 2, 2, 1, 2); // this leader has committed entry 1, and has another entry 2

        assertThat(a.lastAppended()).isZero();
        return "a conflict at entry 2 also deleted entry 1, which was committed";
    }

    static String failedEntryIsSkipped(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);
        CompletableFuture<byte[]> unreadable = a.setAsync(new byte[1], 0, 1, null);
        a.write(7);
        a.pump();
        a.acknowledged(B, 2);

        assertThat(unreadable).isCompletedExceptionally();
        assertThat(a.state.values).containsExactly(7L);
        return "the state machine threw at entry 1, and entry 2 was applied without it";
    }
}
