package io.raftqueue.http;

import io.raftqueue.RaftNode;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the disconnect, slow-client and overload tests over TLS. */
class OverTlsTest {
    @Nested
    class Abandoned extends AbandonedRequestsTest {
        @Override
        HttpAdapterBuilder serve(RaftNode node) {
            return Https.builder(node);
        }
    }

    @Nested
    @Tag("campaign")
    class Disconnecting extends ClientDisconnectTest {
        @Override
        HttpAdapterBuilder serve(RaftNode node) {
            return Https.builder(node);
        }

        /** Disabled: it tests leader loss, not TLS, and takes over a minute. */
        @Override
        void whileResponseIsWrittenDuringLongOutage() {}
    }

    @Nested
    @Tag("campaign")
    class Backups extends BackupRouteTest {
        @Override
        HttpAdapterBuilder serve(RaftNode node) {
            return Https.builder(node);
        }
    }

    @Nested
    class Undelivered extends UndeliveredResponsesTest {
        @Override
        HttpAdapterBuilder serve(RaftNode node) {
            return Https.builder(node);
        }

        /** Disabled: the many handshakes are slow, and {@link Abandoned} covers this. */
        @Override
        void disconnectsBeforeResponseLoseNoMessage() {}

        /** Disabled: the retries of a release do not depend on the connection. */
        @Override
        void failedReleasesAreRetried() {}
    }

    @Nested
    @Tag("campaign")
    class AtTheLimits extends HttpLimitsTest {
        @Override
        HttpAdapterBuilder serve(RaftNode node) {
            return Https.builder(node);
        }

        /** Disabled: the behavior inside TLS is the same, and {@link HttpsTest} covers corrupt handshakes. */
        @Override
        void corruptRequestsLeakNothing() {}

        /** Disabled: thousands of handshakes take a minute. */
        @Override
        void afterManyBurstsOfConnectionsTheNextIsServed() {}
    }
}
