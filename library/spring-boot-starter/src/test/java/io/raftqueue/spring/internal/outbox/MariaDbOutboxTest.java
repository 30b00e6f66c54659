package io.raftqueue.spring.internal.outbox;

import io.raftqueue.released.ReleasesSince;
import io.raftqueue.spring.ReleasedStarterTest;
import io.raftqueue.spring.internal.outbox.MySqlServer.Product;
import java.io.IOException;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MariaDB through its own driver. The overrides put a short selection into the gate. */
class MariaDbOutboxTest extends MySqlFamilyOutboxTest {
    MariaDbOutboxTest() {
        super(Product.MARIADB, Product.MARIADB);
    }

    @Test
    @Tag("gate")
    @Override
    void aCommitSendsAtOnceAndARollbackSendsNothing() {
        super.aCommitSendsAtOnceAndARollbackSendsNothing();
    }

    @Test
    @Tag("gate")
    @Override
    void threeRelaysKeepTheOrderOfEachGroupAndSendEachRowOnce() throws Exception {
        super.threeRelaysKeepTheOrderOfEachGroupAndSendEachRowOnce();
    }

    @Test
    @Tag("gate")
    @Override
    void aRelayAndTheApplicationNeverWaitForEachOther() {
        super.aRelayAndTheApplicationNeverWaitForEachOther();
    }

    @Test
    @Tag("gate")
    @Override
    void aFrozenRelayLosesItsRows() {
        super.aFrozenRelayLosesItsRows();
    }

    @Test
    @Tag("gate")
    @Override
    void anApplicationStartsWithoutThePrivilegeToCreateTheTable() {
        super.anApplicationStartsWithoutThePrivilegeToCreateTheTable();
    }

    @Test
    @Tag("gate")
    @Override
    void aRelayLeavesEverySessionOfALoadBalancedConnectionAsItWas() throws SQLException {
        super.aRelayLeavesEverySessionOfALoadBalancedConnectionAsItWas();
    }

    @Test
    @Tag("gate")
    @Override
    void aLockWaitTimeoutIsNoProblemOfTheTable() throws SQLException {
        super.aLockWaitTimeoutIsNoProblemOfTheTable();
    }

    @Test
    @Tag("gate")
    @Override
    void aClaimDoesNotReadTheBacklogOfAnyQueue() {
        super.aClaimDoesNotReadTheBacklogOfAnyQueue();
    }

    @Test
    @Tag("gate")
    @Override
    void aRoundDoesNotReadABacklogThatTheStatisticsDoNotKnow() {
        super.aRoundDoesNotReadABacklogThatTheStatisticsDoNotKnow();
    }

    @Test
    @Tag("gate")
    @Override
    void aTransactionThatIsRoutedAwayFromTheRelayIsRefused() {
        super.aTransactionThatIsRoutedAwayFromTheRelayIsRefused();
    }

    @Test
    @Tag("gate")
    @Override
    void otherQueuesAndTenantsPassAFlood() throws IOException {
        super.otherQueuesAndTenantsPassAFlood();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("gate")
    @Override
    void sharedBatchesKeepEveryOrderBesideAReleasedStarter(boolean indexed) throws Exception {
        super.sharedBatchesKeepEveryOrderBesideAReleasedStarter(indexed);
    }

    /** The statements recreate the table that the release created and filled on MariaDB. */
    @ParameterizedTest
    @ReleasesSince("2b8e069f")
    @Tag("gate")
    void rowsThatAReleaseLeftInItsOutboxAreRelayed(String release) throws Exception {
        ReleasedStarterTest.recorded(release, "outbox-mariadb.sql").forEach(jdbc::execute);

        ReleasedStarterTest.assertRecordedRowsAreRelayed(release, applications, dataSource);
    }
}
