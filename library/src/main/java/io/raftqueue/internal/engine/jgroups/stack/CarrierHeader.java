package io.raftqueue.internal.engine.jgroups.stack;

import java.io.DataInput;
import java.io.DataOutput;
import java.util.function.Supplier;
import org.jgroups.Header;

/** Marks the messages of a {@link Carrier}. It has no fields, because a stack's encryption covers only payloads. */
public final class CarrierHeader extends Header {
    static final short MAGIC = 21073;

    /** Public for JGroups. */
    public CarrierHeader() {}

    @Override
    public short getMagicId() {
        return MAGIC;
    }

    @Override
    public Supplier<CarrierHeader> create() {
        return CarrierHeader::new;
    }

    @Override
    public int serializedSize() {
        return 0;
    }

    @Override
    public void writeTo(DataOutput out) {}

    @Override
    public void readFrom(DataInput in) {}
}
