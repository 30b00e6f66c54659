package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Feature;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A version of the client protocol: what it can express, and how it is encoded. This class is the latest version. Each
 * earlier one is a subclass that overrides what differs, so no other class compares versions. Immutable.
 */
public sealed class Protocol permits Protocol1 {
    private static final class Versions {
        /** Oldest first. A server supports all of them, and responds in the version of the request. */
        static final List<Protocol> ALL = List.of(new Protocol1(), new Protocol(ClientRequest.VERSION));
    }

    private final int version;

    Protocol(int version) {
        this.version = version;
    }

    public static Protocol latest() {
        return of(ClientRequest.VERSION);
    }

    /** Returns the protocol of a version that this release supports. */
    public static Protocol of(int version) {
        return Versions.ALL.get(version - 1);
    }

    static boolean isSupported(int version) {
        return version >= 1 && version <= Versions.ALL.size();
    }

    public final int version() {
        return version;
    }

    /** Returns the protocol to try with a server that has rejected this one, or null if this is the oldest. */
    public final @Nullable Protocol previous() {
        return isSupported(version - 1) ? of(version - 1) : null;
    }

    /** Whether every server of a cluster at this format level supports a later version. */
    public boolean isSupersededAt(int formatLevel) {
        return false;
    }

    public boolean canExpress(ClientRequest request) {
        return true;
    }

    /** Whether a session is opened by a {@link ClientRequest.Fence}, and not by its first command. */
    public boolean opensSessionsWithFence() {
        return true;
    }

    /** Whether a request's commands may begin at this position. Pipelining needs positions after the first. */
    public boolean canStartAt(int position) {
        return true;
    }

    /** Whether it has {@link ClientRequest.AwaitDemand}. */
    public boolean leasesOnArrival() {
        return true;
    }

    /** Returns the maximum number of queues in a {@link ClientRequest.Await}. */
    public int maxQueuesPerWait() {
        return ClientRequest.MAX_QUEUES;
    }

    /** Whether responses have the {@link ClientRequest#PEER_PORT_HEADER}. */
    public boolean reportsPeerPort() {
        return true;
    }

    /**
     * Whether a client may send this command. A server rejects a whole request if it cannot decode one of its commands,
     * whereas it rejects only the command if other members cannot.
     *
     * @param formatLevel the level that the cluster has reported, or 0 if it has not yet
     */
    public boolean canCarry(Command command, int formatLevel) {
        return formatLevel == 0
                || formatLevel >= CommandCodec.LEVEL
                || command.withoutOptionalParts().level() <= Math.max(Feature.LEASE_OPTIONS.level(), formatLevel);
    }

    /** Writes what follows the version of a request. */
    void writeRequest(ClientRequest request, @Nullable UUID cluster, WireWriter out) {
        out.putFlag(cluster != null);
        if (cluster != null) {
            out.putUuid(cluster);
        }
        request.write(out);
    }

    ClientRequest.Envelope readRequest(WireReader in) {
        UUID cluster = in.getFlag() ? in.getUuid() : null;
        return new ClientRequest.Envelope(version, cluster, ClientRequest.read(in.getByte(), in));
    }

    /** Replaces the results that clients of this version cannot decode. */
    ProtocolResponse translate(ProtocolResponse response) {
        return response;
    }

    void writeServer(ServerInfo server, WireWriter out) {
        server.write(out);
    }

    ServerInfo readServer(WireReader in) {
        return ServerInfo.read(in);
    }

    /** Whether responses have {@link ProtocolResponse#waitedMillis}, and the extended form of stats and messages. */
    boolean hasExtendedResponses() {
        return true;
    }
}
