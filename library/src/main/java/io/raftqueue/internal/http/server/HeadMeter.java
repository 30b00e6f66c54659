package io.raftqueue.internal.http.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.xnio.conduits.AbstractStreamSourceConduit;
import org.xnio.conduits.StreamSourceConduit;

/** Charges the head of a request while its client stalls. Undertow collects a head on the heap before any handler sees it. */
final class HeadMeter extends AbstractStreamSourceConduit<StreamSourceConduit> {
    private final ClientConnection connection;
    private final Runnable onCharged;

    HeadMeter(StreamSourceConduit source, ClientConnection connection, Runnable onCharged) {
        super(source);
        this.connection = connection;
        this.onCharged = onCharged;
    }

    /** The parser reads until the head is complete or nothing more has arrived. */
    @Override
    public int read(ByteBuffer to) throws IOException {
        int read = super.read(to);
        if (read > 0) {
            connection.onRead(read);
        } else if (read == 0 && connection.chargeIncompleteHead()) {
            onCharged.run();
        }
        return read;
    }
}
