package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessageCodec;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The messages between members. Each is a record that encodes and decodes its fields, and has a row in
 * {@link PeerCodec}, which defines the envelope format. {@code PeerCodecTest} fails until a new message's bytes are
 * pinned there.
 */
@SuppressWarnings("ArrayRecordComponent")
public sealed interface PeerMessage {
    /** Writes all fields but {@link #data}. */
    default void write(WireWriter out) {}

    /** The last field, if it may be large. It is kept apart, so that it is not copied. */
    default @Nullable ByteParts data() {
        return null;
    }

    /**
     * Whether this message uses the bulk connection, so that other messages are not queued behind it. Log probes use it
     * too, although they are small: a response to one then shows that no earlier entries are still in flight.
     */
    default boolean isBulk() {
        return false;
    }

    /**
     * Whether this is a vote, or what a voter tells the candidate first. The winner uses that at once, and nobody repeats
     * it, so these messages must stay in order.
     */
    default boolean isPartOfVote() {
        return false;
    }

    /**
     * A message with its sender and target.
     *
     * @param clusterId null if the sender does not belong to a cluster yet
     * @param target the incarnation that should receive it; null when the sender does not know who listens at the
     *     address
     */
    record Envelope(
            @Nullable UUID clusterId,
            UUID sender,
            String senderId,
            String senderAddress,
            @Nullable UUID target,
            PeerMessage message) {}

    record Consensus(io.raftqueue.internal.engine.consensus.Envelope envelope) implements PeerMessage {
        @Override
        public ByteParts data() {
            return RaftMessageCodec.encodeParts(envelope);
        }

        static PeerMessage read(WireReader in) {
            return new Consensus(RaftMessageCodec.decode(in.slice("consensus message", in.getLength())));
        }

        @Override
        public boolean isBulk() {
            return envelope.message() instanceof RaftMessage.AppendRequest;
        }

        @Override
        public boolean isPartOfVote() {
            return envelope.message() instanceof RaftMessage.VoteResponse
                    || envelope.message() instanceof RaftMessage.VoteWithLog;
        }
    }

    /** Asks the leader to append a batch, an encoded {@code CommandBatch} of the sender. */
    record Forward(long epoch, long serial, byte[] batch) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(epoch).putLong(serial);
        }

        @Override
        public ByteParts data() {
            return ByteParts.of(batch);
        }

        static PeerMessage read(WireReader in) {
            return new Forward(in.getLong(), in.getLong(), in.getBytes(in.getLength()));
        }

        @Override
        public boolean isBulk() {
            return true;
        }
    }

    /**
     * Reports that the batch was not appended. If {@code expectedSerial} > 0, the sender has to resend from that
     * serial.
     */
    record ForwardRejected(long epoch, long expectedSerial) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(epoch).putLong(expectedSerial);
        }

        static PeerMessage read(WireReader in) {
            return new ForwardRejected(in.getLong(), in.getLong());
        }
    }

    /**
     * Requests the receiver's name and cluster.
     *
     * @param probedAddress the address to which this was sent. The response echoes it, because the node may advertise a
     *     different one
     */
    record Hello(String probedAddress) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putShortString(probedAddress);
        }

        static PeerMessage read(WireReader in) {
            return new Hello(PeerCodec.address(in));
        }
    }

    /**
     * The response to a {@link Hello}.
     *
     * @param clusterId null if the sender does not belong to a cluster
     * @param knowsRequester whether a member of that cluster has the requester's id or address
     * @param leaderId empty if unknown, like its addresses
     * @param probedAddress from the {@link Hello}
     */
    record HelloResponse(
            String id,
            String raftAddress,
            String httpAddress,
            @Nullable UUID clusterId,
            boolean knowsRequester,
            String leaderId,
            String leaderRaftAddress,
            String probedAddress)
            implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putShortString(id).putShortString(raftAddress).putShortString(httpAddress);
            PeerCodec.putUuid(out, clusterId);
            out.putFlag(knowsRequester);
            out.putShortString(leaderId).putShortString(leaderRaftAddress).putShortString(probedAddress);
        }

        static PeerMessage read(WireReader in) {
            return new HelloResponse(
                    PeerCodec.name(in),
                    PeerCodec.address(in),
                    PeerCodec.name(in),
                    PeerCodec.uuid(in),
                    in.getFlag(),
                    PeerCodec.name(in),
                    PeerCodec.name(in),
                    PeerCodec.address(in));
        }
    }

    /**
     * Tells another member, every second, that this one is up.
     *
     * @param storageFull whether the sender's disk is nearly full
     */
    record Presence(boolean storageFull) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putFlag(storageFull);
        }

        static PeerMessage read(WireReader in) {
            return new Presence(in.getFlag());
        }
    }

    /**
     * Reports the sender's cluster wall clock to a candidate, in milliseconds. Sent only to members that read format
     * level 6.
     */
    record WallClockTime(long millis) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(millis);
        }

        static PeerMessage read(WireReader in) {
            return new WallClockTime(in.getLong());
        }

        @Override
        public boolean isPartOfVote() {
            return true;
        }
    }

    /**
     * Reports to a candidate that the sender's directory was restored from a backup. Sent only to members that read
     * format level 6.
     */
    record Restored() implements PeerMessage {
        static PeerMessage read(WireReader in) {
            return new Restored();
        }

        @Override
        public boolean isPartOfVote() {
            return true;
        }
    }

    /** The first configuration of a static membership, sent to the other members, which all have empty directories. */
    record InitialConfiguration(byte[] configuration) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putInt(configuration.length).putBytes(configuration);
        }

        static PeerMessage read(WireReader in) {
            return new InitialConfiguration(PeerCodec.configuration(in));
        }
    }

    /** A request to add or remove a member. Any member accepts it, and passes it to the leader. */
    record Admin(long requestId, Kind kind, String id, String raftAddress, boolean force, long timeoutMillis)
            implements PeerMessage {
        public enum Kind {
            JOIN,
            REMOVE
        }

        @Override
        public void write(WireWriter out) {
            out.putLong(requestId).putByte(kind == Kind.JOIN ? 1 : 2);
            out.putShortString(id).putShortString(raftAddress);
            out.putFlag(force).putLong(timeoutMillis);
        }

        static PeerMessage read(WireReader in) {
            long requestId = in.getLong();
            int number = in.getByte();
            if (number != 1 && number != 2) {
                throw in.malformed("membership request of unknown kind " + number);
            }
            Kind kind = number == 1 ? Kind.JOIN : Kind.REMOVE;
            String id = PeerCodec.name(in);
            String address = kind == Kind.JOIN ? PeerCodec.address(in) : PeerCodec.name(in);
            return new Admin(requestId, kind, id, address, in.getFlag(), in.getLong());
        }
    }

    record AdminResponse(long requestId, Status outcome, String text) implements PeerMessage {
        public enum Status {
            DONE(1),
            CATCHING_UP(2),
            UNREACHABLE(3),
            CONFLICT(4),
            UNKNOWN_MEMBER(5),
            /** The receiver is not the leader, or has too many requests: retry. */
            TRY_AGAIN(6),
            /** Released nodes know no further numbers, so this and the next are encoded as a conflict with a phrase. */
            CHANGE_IN_PROGRESS(4, ReleasedPhrase.CHANGE_IN_PROGRESS),
            JOIN_CANCELLED(4, ReleasedPhrase.JOIN_CANCELLED);

            private final @Nullable ReleasedPhrase phrase;

            private final int number;

            Status(int number) {
                this(number, null);
            }

            Status(int number, @Nullable ReleasedPhrase phrase) {
                this.number = number;
                this.phrase = phrase;
            }

            private String withPhrase(String text) {
                return phrase == null || phrase.isIn(text) ? text : phrase + ": " + text;
            }

            private Status refinedBy(String text) {
                for (Status status : values()) {
                    if (status.number == number && status.phrase != null && status.phrase.isIn(text)) {
                        return status;
                    }
                }
                return this;
            }

            private static Status read(WireReader in) {
                int number = in.getByte();
                for (Status outcome : values()) {
                    if (outcome.number == number) {
                        return outcome;
                    }
                }
                throw in.malformed("membership response of unknown outcome " + number);
            }
        }

        public AdminResponse {
            text = outcome.withPhrase(text);
        }

        /** Returns the text on one line, whatever the peer sent, because logs and responses quote it. */
        @Override
        public String text() {
            return PeerCodec.onOneLine(text);
        }

        @Override
        public void write(WireWriter out) {
            out.putLong(requestId).putByte(outcome.number).putShortString(PeerCodec.truncate(text));
        }

        static PeerMessage read(WireReader in) {
            long requestId = in.getLong();
            Status status = Status.read(in);
            String text = in.getShortString("text");
            var response = new AdminResponse(requestId, status.refinedBy(text), text);
            if (requestId != Untagged.REQUEST_ID || status != Status.TRY_AGAIN) {
                return response;
            }
            PeerMessage carried = text.equals(Damaged.TEXT) ? new Damaged() : MemberReport.parse(text);
            carried = carried != null ? carried : VoterReport.parse(text);
            carried = carried != null ? carried : LeaderReport.parse(text);
            carried = carried != null ? carried : SpaceRequest.parse(text);
            carried = carried != null ? carried : SpaceReport.parse(text);
            return carried != null ? carried : Objects.requireNonNullElse(MemberState.parse(text), response);
        }
    }

    /**
     * A message without a tag of its own. Releases up to 0.5.0 close the connection at an unknown tag, and a receiver may be
     * rolled back to one of them while a message is queued. So this one travels as the text of an {@link AdminResponse} to a
     * request that nobody makes, which every release reads and ignores.
     */
    sealed interface Untagged extends PeerMessage {
        long REQUEST_ID = -1;

        String text();

        default AdminResponse wrap() {
            return new AdminResponse(REQUEST_ID, AdminResponse.Status.TRY_AGAIN, text());
        }
    }

    /**
     * States the highest format level that the sender reads, the last entry that it has applied, the size of its heap, and
     * its free disk space above the watermark. It can gain no field, because 0.6.0 would then ignore it.
     */
    record MemberReport(int formatLevel, long appliedIndex, long heapBytes, long diskSpace) implements Untagged {
        /** The largest size that a report can state. A JVM without a limit on its heap has a larger one. */
        public static final long MAX_BYTES = 1L << 59;

        private static final String NUMBER = "(0|[1-9]\\d{0,17})";
        private static final Pattern TEXT =
                Pattern.compile("level=([1-9]\\d{0,2}) applied=" + NUMBER + " heap=" + NUMBER + " disk=" + NUMBER);

        @Override
        public String text() {
            return "level=" + formatLevel + " applied=" + appliedIndex + " heap=" + heapBytes + " disk=" + diskSpace;
        }

        private static @Nullable MemberReport parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? new MemberReport(
                            Integer.parseInt(fields.group(1)),
                            Long.parseLong(fields.group(2)),
                            Long.parseLong(fields.group(3)),
                            Long.parseLong(fields.group(4)))
                    : null;
        }
    }

    /**
     * Says that the sender is about to leave, or answers a member that is. Later releases may append fields, which this one
     * skips.
     *
     * @param holdsLeases whether a worker of the sender that is not closing holds messages
     * @param drainMillis how much longer, at most, the sender's closing workers need the cluster
     */
    record MemberState(boolean leaving, boolean holdsLeases, long drainMillis) implements Untagged {
        private static final Pattern TEXT =
                Pattern.compile("leaving=(true|false) leases=(true|false) drain=(0|[1-9]\\d{0,17})( .*)?");

        @Override
        public String text() {
            return "leaving=" + leaving + " leases=" + holdsLeases + " drain=" + drainMillis;
        }

        private static @Nullable MemberState parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? new MemberState(
                            Boolean.parseBoolean(fields.group(1)),
                            Boolean.parseBoolean(fields.group(2)),
                            Long.parseLong(fields.group(3)))
                    : null;
        }
    }

    /** States the sender's {@code voters} option (0 for none), and whether it is closing. Later releases may append fields. */
    record VoterReport(int target, boolean closing) implements Untagged {
        private static final Pattern TEXT = Pattern.compile("voters=(\\d\\d?) closing=(true|false)( .*)?");

        @Override
        public String text() {
            return "voters=" + target + " closing=" + closing;
        }

        private static @Nullable VoterReport parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? new VoterReport(Integer.parseInt(fields.group(1)), Boolean.parseBoolean(fields.group(2)))
                    : null;
        }
    }

    /**
     * Tells a member where it stands with a leader that has the {@code voters} option. Later releases may insert fields
     * before the change.
     *
     * @param index the entry from which the leader's configuration is in effect
     * @param standbys the ids of the learners that are not catching up
     * @param ready whether the receiver votes, or could be promoted and is not needed
     * @param released whether the receiver is closing, and has no handover to wait for
     * @param changeMillis the time of the change, in milliseconds since the epoch
     * @param change the automatic change that led to the configuration, with its reason; otherwise empty
     */
    record LeaderReport(
            long term,
            long index,
            List<String> standbys,
            boolean ready,
            boolean released,
            long changeMillis,
            String change)
            implements Untagged {
        private static final Pattern TEXT = Pattern.compile("term=(\\d{1,18}) index=(\\d{1,18}) standbys=(\\S*)"
                + " ready=(true|false) released=(true|false) at=(-?\\d{1,18}) .*?change=(.*)");

        @Override
        public String text() {
            return "term=" + term + " index=" + index + " standbys=" + String.join(",", standbys) + " ready=" + ready
                    + " released=" + released + " at=" + changeMillis + " change=" + change;
        }

        private static @Nullable LeaderReport parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? new LeaderReport(
                            Long.parseLong(fields.group(1)),
                            Long.parseLong(fields.group(2)),
                            fields.group(3).isEmpty()
                                    ? List.of()
                                    : List.of(fields.group(3).split(",", -1)),
                            Boolean.parseBoolean(fields.group(4)),
                            Boolean.parseBoolean(fields.group(5)),
                            Long.parseLong(fields.group(6)),
                            PeerCodec.onOneLine(fields.group(7)))
                    : null;
        }
    }

    /** Precedes each {@link MemberReport} of a member that lacks bodies. */
    record Damaged() implements Untagged {
        private static final String TEXT = "damaged";

        @Override
        public String text() {
            return TEXT;
        }
    }

    /** Tells the leader that the sender lacks the disk space to catch up, and requests a {@link SpaceReport}. */
    record SpaceRequest() implements Untagged {
        private static final String TEXT = "out of space";

        @Override
        public String text() {
            return TEXT;
        }

        private static @Nullable SpaceRequest parse(String text) {
            return text.equals(TEXT) ? new SpaceRequest() : null;
        }
    }

    /**
     * The leader's response to a {@link SpaceRequest}. Later releases may append fields, which this one skips.
     *
     * @param index the last entry of the snapshot that is being sent, or 0 if there is none
     * @param term the term of that entry
     * @param bytes the disk space that the snapshot takes with its messages, or 0 while it is not known
     * @param mayDelete whether the cluster can spare the receiver's old files
     */
    record SpaceReport(long index, long term, long bytes, boolean mayDelete) implements Untagged {
        private static final String NUMBER = "(0|[1-9]\\d{0,17})";
        private static final Pattern TEXT = Pattern.compile(
                "snapshot=" + NUMBER + " term=" + NUMBER + " bytes=" + NUMBER + " delete=(true|false)( .*)?");

        @Override
        public String text() {
            return "snapshot=" + index + " term=" + term + " bytes=" + bytes + " delete=" + mayDelete;
        }

        private static @Nullable SpaceReport parse(String text) {
            Matcher fields = TEXT.matcher(text);
            return fields.matches()
                    ? new SpaceReport(
                            Long.parseLong(fields.group(1)),
                            Long.parseLong(fields.group(2)),
                            Long.parseLong(fields.group(3)),
                            Boolean.parseBoolean(fields.group(4)))
                    : null;
        }
    }

    /** A chunk of a snapshot, for a member that needs entries which the log no longer has. */
    record SnapshotChunk(long term, long index, long transferId, long offset, boolean last, byte[] bytes)
            implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(term).putLong(index).putLong(transferId).putLong(offset).putFlag(last);
        }

        @Override
        public ByteParts data() {
            return ByteParts.of(bytes);
        }

        static PeerMessage read(WireReader in) {
            return new SnapshotChunk(
                    in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getFlag(), in.getBytes(in.getLength()));
        }

        @Override
        public boolean isBulk() {
            return true;
        }
    }

    /** Asks a member for bodies that the sender has lost. Sent only to members that read format level 11. */
    record BodyRequest(long requestId, byte[] messages) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(requestId);
        }

        @Override
        public ByteParts data() {
            return ByteParts.of(messages);
        }

        static PeerMessage read(WireReader in) {
            return new BodyRequest(in.getLong(), in.getBytes(in.getLength()));
        }
    }

    /** The response to a {@link BodyRequest}. The log's {@code BodyCopies} defines the bytes of both. */
    record BodyResponse(long requestId, byte[] copies) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(requestId);
        }

        @Override
        public ByteParts data() {
            return ByteParts.of(copies);
        }

        static PeerMessage read(WireReader in) {
            return new BodyResponse(in.getLong(), in.getBytes(in.getLength()));
        }

        @Override
        public boolean isBulk() {
            return true;
        }
    }

    /** Requests the chunk at {@code nextOffset}, or reports that the snapshot is installed. */
    record SnapshotProgress(long transferId, long nextOffset, boolean installed) implements PeerMessage {
        @Override
        public void write(WireWriter out) {
            out.putLong(transferId).putLong(nextOffset).putFlag(installed);
        }

        static PeerMessage read(WireReader in) {
            return new SnapshotProgress(in.getLong(), in.getLong(), in.getFlag());
        }
    }
}
