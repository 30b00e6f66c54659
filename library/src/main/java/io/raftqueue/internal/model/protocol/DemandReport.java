package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of the response to a {@link ClientRequest.AwaitDemand} that says which demands have ended.
 *
 * @param table identifies the table of the client's demands on the responding node; 0 if the poll reached none
 * @param sequence counts the reports of that table from 1, so that the client notices one that a proxy has swallowed
 * @param leased the demand for each result of the response
 * @param ended the demands that ended without a lease. The response has the stats of those that were signalled
 * @param refused the demands that the node does not accept
 */
public record DemandReport(
        long table, long sequence, State state, List<Long> leased, List<Long> ended, Map<Long, ClientFailure> refused) {
    /** For a poll that was meant for another node. */
    public static final DemandReport MISDIRECTED = new DemandReport(0, 0, State.EMPTY, List.of(), List.of(), Map.of());

    /** The state of the table after this response. */
    public enum State {
        EMPTY(0),
        /** It has demands, and a poll on which it will report. */
        ATTENDED(1),
        /** It has demands, but serves none until a poll reaches it. */
        UNATTENDED(2),
        /** It has dropped its demands. */
        CLOSED(3),
        /** It has many demands, and will soon be unattended unless more polls reach it. */
        SHORT_OF_POLLS(4);

        private final int number;

        State(int number) {
            this.number = number;
        }

        private static State read(WireReader in) {
            int number = in.getByte();
            for (State state : values()) {
                if (state.number == number) {
                    return state;
                }
            }
            throw in.malformed("the state of its demands is not known to this release");
        }
    }

    void write(WireWriter out) {
        out.putVarint(table).putVarint(sequence).putByte(state.number);
        Demand.writeIds(leased, out);
        Demand.writeIds(ended, out);
        out.putVarint(refused.size());
        refused.forEach((id, failure) -> failure.write(out.putVarint(id)));
    }

    static DemandReport read(WireReader in, int results) {
        long table = in.getNumber("table");
        long sequence = in.getNumber("sequence number");
        State state = State.read(in);
        List<Long> leased = Demand.readIds(in, results);
        List<Long> ended = Demand.readIds(in, Integer.MAX_VALUE);
        Map<Long, ClientFailure> refused = new LinkedHashMap<>();
        for (int left = in.getCount(0, Integer.MAX_VALUE, 3, "number of refusals"); left > 0; left--) {
            refused.put(in.getNumber("id of a demand"), ClientFailure.read(in));
        }
        return new DemandReport(table, sequence, state, leased, ended, refused);
    }
}
