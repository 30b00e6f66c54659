package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.wire.ByteParts;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.Constructable;
import org.jgroups.PhysicalAddress;
import org.jgroups.util.Bits;
import org.jspecify.annotations.Nullable;

/**
 * A Raft address as a physical address of JGroups. Unlike an {@code IpAddress}, it keeps the host name, which is
 * resolved for each connection.
 *
 * <p>As the destination of a message it also holds what {@link DirectCarrier} and the transport tell each other, since
 * the protocols between them may replace everything else. That part is never sent.
 */
public final class RaftPortAddress implements PhysicalAddress, Constructable<RaftPortAddress> {
    static final short MAGIC = 21074;

    private String address;

    /** Of an outgoing message: sends its encoded form on the right connection. */
    final @Nullable Consumer<ByteParts> route;

    /** Of an incoming message: how it arrived. */
    final @Nullable Arrival arrival;

    /** The arguments of {@code PeerPort.Listener.onFrame}. */
    record Arrival(HostPort source, boolean inline) {}

    /** For JGroups, which then calls {@link #readFrom}. */
    public RaftPortAddress() {
        this("");
    }

    RaftPortAddress(String address) {
        this(address, null, null);
    }

    RaftPortAddress(String address, @Nullable Consumer<ByteParts> route, @Nullable Arrival arrival) {
        this.address = address;
        this.route = route;
        this.arrival = arrival;
    }

    @Override
    public Supplier<RaftPortAddress> create() {
        return RaftPortAddress::new;
    }

    @Override
    public String printIpAddress() {
        return address;
    }

    @Override
    public InetAddress getIpAddress() {
        return parse().resolve().getAddress();
    }

    @Override
    public int getPort() {
        return parse().port();
    }

    private HostPort parse() {
        return HostPort.parse("raft address", address, HostPort.Use.CONNECT);
    }

    @Override
    public int serializedSize() {
        return Bits.sizeUTF(address);
    }

    @Override
    public void writeTo(DataOutput out) throws IOException {
        out.writeUTF(address);
    }

    @Override
    public void readFrom(DataInput in) throws IOException {
        address = in.readUTF();
    }

    @Override
    public int compareTo(Address other) {
        return address.compareTo(other.toString());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RaftPortAddress that && address.equals(that.address);
    }

    @Override
    public int hashCode() {
        return address.hashCode();
    }

    @Override
    public String toString() {
        return address;
    }
}
