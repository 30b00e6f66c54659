package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;

/**
 * The wire format of a {@link CommandBatch}, the payload of one Raft entry:
 *
 * <pre>
 * level        byte     1 to {@link #LEVEL}
 * node         16 bytes
 * epoch        varint
 * serial       varint, from 1
 * messages     varint   total number of bodies
 * ends         4 bytes each: the end offset of each body, relative to the start of the bodies, ascending
 * commands     varint count, then each:
 *                tag    byte
 *                queue  string; empty: same as the previous command
 *                numeric fields as varints, then other queue names and text fields as strings, as emitted by
 *                        {@link Command#writeNumbers}, {@link Command#forEachOtherQueue} and {@link Command#writeTexts}
 * bodies       each as {@link MessageCodec} writes it, to the end of the batch
 * </pre>
 *
 * A message's slot is its zero-based index within the batch, in command order. The table of end offsets gives
 * constant-time access by slot. The encoding is canonical, and any other input causes a
 * {@link MalformedBytesException}. That includes unknown tags, because a member must never guess what a newer release
 * meant. A batch may therefore be proposed only when every member supports its level.
 */
public final class CommandCodec {
    /** The format level of the first release. */
    public static final int LEVEL_1 = 1;

    /** The format level of the second release, which may also have written lower levels: see {@link #isInterim}. */
    public static final int LEVEL_5 = 5;

    /** The format level of the third release. */
    public static final int LEVEL_6 = 6;

    /** The format level of the fourth release. Everything new in that release uses this level. */
    public static final int LEVEL_7 = 7;

    /** The format level of the fifth release. */
    public static final int LEVEL_8 = 8;

    /** The format level of the sixth release. */
    public static final int LEVEL_9 = 9;

    /** The format level of the seventh release. */
    public static final int LEVEL_10 = 10;

    /** The format level of the eighth release. */
    public static final int LEVEL_11 = 11;

    /** The level that every release supports, and so the one to assume for an unknown member. */
    public static final int MIN_LEVEL = LEVEL_1;

    /** The newest level that this release supports: that of its newest command, setting or rule. */
    public static final int LEVEL = Stream.concat(
                    Stream.of(CommandTag.values()).map(tag -> tag.level),
                    Stream.of(Setting.values()).map(Setting::level))
            .reduce(LEVEL_11, Math::max);

    public static final int MAX_COMMANDS = 65_536;

    /** The messages of a command with more than this many stay encoded when the command is decoded. */
    static final int EAGER_DECODE_LIMIT = 64;

    /** The maximum size of an encoded batch. */
    public static final int MAX_BATCH_BYTES = 64 << 20;

    /** An upper bound on a batch's size beyond the sum of {@link #encodedSize(Command)} over its commands. */
    public static final int MAX_BATCH_OVERHEAD = 1 + 16 + 10 + 10 + 5 + 5;

    private static final String FORMAT_NAME = "command batch";

    /** The {@link #capability} of {@link StoreProgress}. */
    public static final String HAS_PROGRESS = "has progress (0.6.0)";

    private CommandCodec() {}

    /** Whether this is one of the levels between the first two releases, which are read as {@link #LEVEL_5}. */
    public static boolean isInterim(int level) {
        return level > LEVEL_1 && level < LEVEL_5;
    }

    /** Says what a command needs, to follow "a release that" in an error message. */
    public static String capability(Command command) {
        if (command.level() < LEVEL_9) {
            return "can do this";
        } else if (command.unwrap() instanceof StoreProgress) {
            return HAS_PROGRESS;
        } else if (command.unwrap() instanceof CancelMessage) {
            return "can cancel by id (0.6.0)";
        }
        boolean topics = command.unwrap() instanceof Subscribe || command.unwrap() instanceof Unsubscribe;
        Command own = command instanceof ClientCommand client ? client.command() : command;
        boolean outcomes = own instanceof AckWithResults
                || (own instanceof Command.Configure configure
                        && configure.settings().containsKey(Setting.KEEP_OUTCOMES));
        return "has " + (topics ? "topics" : outcomes ? "outcomes" : "tenants") + " (0.5.0)";
    }

    /** Returns the lowest level that a batch of these commands requires. */
    public static int level(List<Command> commands) {
        int highest = LEVEL_1;
        for (Command command : commands) {
            highest = Math.max(highest, command.level());
        }
        return highest;
    }

    /** Encodes the batch; throws IllegalArgumentException when it is longer than {@link #MAX_BATCH_BYTES}. */
    public static byte[] encode(CommandBatch batch) {
        long size = size(batch);
        if (size > MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "a batch of " + size + " bytes is over the limit of " + MAX_BATCH_BYTES + ": split it");
        }
        WireWriter out = new WireWriter((int) size);
        out.putByte(batch.level());
        out.putUuid(batch.node());
        out.putVarint(batch.epoch());
        out.putVarint(batch.serial());
        int messages = messages(batch);
        out.putVarint(messages);
        int ends = out.size();
        out.skip(messages * 4);
        writeCommands(batch, out);
        writeBodies(batch, out, ends);
        return out.toByteArray();
    }

    /**
     * Returns an upper bound on the bytes that the command adds to a batch. If the command is too large for any batch,
     * returns some value above {@link #MAX_BATCH_BYTES}.
     */
    public static int encodedSize(Command command) {
        return Math.toIntExact(sizeWithName(command) + bodiesSize(command));
    }

    public static CommandBatch decode(byte[] bytes) {
        return decode(bytes, 0);
    }

    /** Decodes all remaining bytes of the reader, which must extend to the end of its array, without copying them. */
    public static CommandBatch decodeRest(WireReader in) {
        int from = in.position();
        in.skip(in.backing().length - from);
        return decode(in.backing(), from);
    }

    private static CommandBatch decode(byte[] bytes, int from) {
        WireReader in = open(bytes, from);
        int level = isInterim(bytes[from]) ? LEVEL_5 : bytes[from];
        UUID node = in.getUuid();
        long epoch = in.getVarint(0, Long.MAX_VALUE, "epoch");
        long serial = in.getVarint(1, Long.MAX_VALUE, "serial");
        Bodies bodies = new Bodies(in, bytes);
        int count = in.getCount(1, MAX_COMMANDS, 2, "number of commands");
        List<Command> commands = new ArrayList<>(count);
        String queue = "";
        for (int i = 0; i < count; i++) {
            CommandTag tag = CommandTag.read(in, level);
            queue = readQueue(in, queue);
            commands.add(readCommand(tag, queue, level, in, bodies));
        }
        in.end();
        bodies.end(in);
        return new CommandBatch(level, node, epoch, serial, commands);
    }

    /** Returns the position of the message in a slot. Accesses only the head of the batch and three of its ends. */
    public static ByteSource.Range locate(ByteSource batch, int slot) {
        WireReader in = open(batch.bytes(0, Math.min(batch.length(), MAX_BATCH_OVERHEAD)), 0);
        in.skip(16);
        in.getVarint();
        in.getVarint();
        int maxCount = (batch.length() - in.position()) / (4 + MessageCodec.MIN_SIZE);
        int count = (int) in.getVarint(0, maxCount, "number of messages");
        if (slot < 0 || slot >= count) {
            throw in.malformed("no slot " + slot + " among " + count + " messages");
        }
        int ends = in.position();
        int size = batch.intAt(ends + 4 * (count - 1));
        int from = slot == 0 ? 0 : batch.intAt(ends + 4 * (slot - 1));
        int to = batch.intAt(ends + 4 * slot);
        if (from < 0 || to <= from || to > size || size > batch.length() - ends - 4 * count) {
            throw in.malformed("a message from byte " + from + " to " + to + " of bodies of " + size + " bytes");
        }
        return new ByteSource.Range(batch.length() - size + from, batch.length() - size + to);
    }

    private static WireReader open(byte[] bytes, int from) {
        WireReader in = new WireReader(FORMAT_NAME, bytes, from, bytes.length);
        if (in.remaining() > MAX_BATCH_BYTES) {
            throw in.malformed("longer than " + MAX_BATCH_BYTES + " bytes");
        }
        int level = in.getByte();
        if (level < LEVEL_1 || level > LEVEL) {
            throw in.malformed("level " + level + " is not read by this release");
        }
        return in;
    }

    private static String readQueue(WireReader in, String previous) {
        String queue = in.getString(Name.MAX_LENGTH, "queue name");
        if (queue.isEmpty()) {
            if (previous.isEmpty()) {
                throw in.malformed("the first command names no queue");
            }
            return previous;
        }
        if (!Name.isValid(queue) || queue.equals(previous)) {
            throw in.malformed("queue name '" + queue + "' not allowed here");
        }
        return queue;
    }

    /** Reads a nested command, which has no queue name of its own. */
    static Command readCommand(String queue, int level, WireReader in, Bodies bodies) {
        CommandTag tag = CommandTag.read(in, level);
        if (tag == CommandTag.CLIENT_COMMAND) { // checked before reading, because deep nesting would overflow the stack
            throw in.malformed("a nested client command");
        }
        return readCommand(tag, queue, level, in, bodies);
    }

    static Command readCommand(CommandTag tag, String queue, int level, WireReader in, Bodies bodies) {
        Command command;
        try {
            command = tag.reader.read(queue, in, bodies);
        } catch (IllegalArgumentException e) {
            throw in.malformed(e);
        }
        if (command.tag() != tag) {
            throw in.malformed("a command of tag " + command.tag().number + " encoded with tag " + tag.number);
        } else if (command.level() > level) {
            throw in.malformed("a command of level " + command.level() + " in a batch of level " + level);
        }
        return command;
    }

    /** Reads a queue uid. */
    static long readUid(WireReader in) {
        return in.getVarint(1, Long.MAX_VALUE, "queue uid");
    }

    private static void writeCommands(CommandBatch batch, WireWriter out) {
        out.putVarint(batch.commands().size());
        String previous = "";
        for (Command command : batch.commands()) {
            out.putByte(command.tag().number);
            out.putString(command.queue().equals(previous) ? "" : command.queue());
            previous = command.queue();
            command.writeNumbers(out::putVarint);
            command.forEachOtherQueue(out::putString);
            command.writeTexts(out::putString);
        }
    }

    private static void writeBodies(CommandBatch batch, WireWriter out, int endsAt) {
        int start = out.size();
        int ends = endsAt;
        for (Command command : batch.commands()) {
            EncodedMessages encoded = command.encodedBodies();
            for (int i = 0; i < command.bodies(); i++) {
                if (encoded == null) {
                    MessageCodec.write(command.body(i), out);
                } else {
                    encoded.write(i, out);
                }
                out.setInt(ends, out.size() - start);
                ends += 4;
            }
        }
    }

    private static int messages(CommandBatch batch) {
        int messages = 0;
        for (Command command : batch.commands()) {
            messages += command.bodies();
        }
        return messages;
    }

    static long size(CommandBatch batch) {
        long size = 1L
                + 16
                + WireWriter.varintSize(batch.epoch())
                + WireWriter.varintSize(batch.serial())
                + WireWriter.varintSize(messages(batch))
                + WireWriter.varintSize(batch.commands().size());
        String previous = "";
        for (Command command : batch.commands()) {
            size += sizeWithName(command) + bodiesSize(command);
            if (command.queue().equals(previous)) {
                size -= WireWriter.stringSize(previous) - 1;
            }
            previous = command.queue();
        }
        return size;
    }

    private static int sizeWithName(Command command) {
        Size size = new Size();
        command.writeNumbers(size);
        command.forEachOtherQueue(name -> size.bytes += WireWriter.stringSize(name));
        command.writeTexts(text -> size.bytes += WireWriter.stringSize(text));
        return 1 + WireWriter.stringSize(command.queue()) + size.bytes;
    }

    private static long bodiesSize(Command command) {
        long size = 0;
        EncodedMessages encoded = command.encodedBodies();
        for (int i = 0; i < command.bodies() && size <= MAX_BATCH_BYTES; i++) {
            // stops early: messages may share strings, and the sum could overflow
            size += 4L + (encoded == null ? MessageCodec.encodedSize(command.body(i)) : encoded.encodedSize(i));
        }
        return size;
    }

    /** Sums the varint sizes of numbers. */
    private static final class Size implements LongConsumer {
        private int bytes;

        @Override
        public void accept(long number) {
            bytes += WireWriter.varintSize(number);
        }
    }

    /**
     * The messages of an encoded batch. The constructor expects the reader at the table of end offsets and advances it
     * past the table.
     */
    static final class Bodies {
        private final byte[] batch;
        private final int count;
        private final int ends;
        private final int start;
        private int next;
        private int nextStart;

        Bodies(WireReader in, byte[] batch) {
            this.batch = batch;
            count = in.getCount(0, Integer.MAX_VALUE, 4 + MessageCodec.MIN_SIZE, "number of messages");
            ends = in.position();
            in.skip(4 * count);
            int size = count == 0 ? 0 : in.intAt(ends + 4 * (count - 1));
            if (size < 0 || size > in.remaining()) {
                throw in.malformed("message bodies of " + Integer.toUnsignedString(size) + " bytes");
            }
            start = batch.length - size;
            in.limit(start);
        }

        /** Reads the message count of the next command: at least one, and no more than remain. */
        int count(WireReader in) {
            return (int) in.getVarint(1, count - next, "number of messages of a command");
        }

        MessageBody next(WireReader in) {
            if (next == count) {
                throw in.malformed("more messages sent than the " + count + " announced");
            }
            int from = nextStart;
            nextStart = in.intAt(ends + 4 * next++);
            check(from, nextStart, in);
            return MessageCodec.read(new WireReader(FORMAT_NAME, batch, start + from, start + nextStart));
        }

        /** Reads the next messages. Each is decoded once, so a malformed one fails here. */
        List<MessageBody> next(int messages, WireReader in) {
            return next(messages, in, (message, at) -> {});
        }

        /**
         * @param visitor called once per message, with its index among these messages
         */
        List<MessageBody> next(int messages, WireReader in, ObjIntConsumer<MessageBody> visitor) {
            int first = next;
            List<MessageBody> decoded = new ArrayList<>(Math.min(messages, EAGER_DECODE_LIMIT));
            for (int i = 0; i < messages; i++) {
                MessageBody message = next(in);
                visitor.accept(message, i);
                if (messages <= EAGER_DECODE_LIMIT) {
                    decoded.add(message);
                }
            }
            return messages <= EAGER_DECODE_LIMIT
                    ? decoded
                    : new EncodedMessages(
                            messages,
                            i -> new WireReader(
                                    FORMAT_NAME,
                                    batch,
                                    start + (first + i == 0 ? 0 : in.intAt(ends + 4 * (first + i - 1))),
                                    start + in.intAt(ends + 4 * (first + i))));
        }

        void end(WireReader in) {
            if (next < count) {
                throw in.malformed(count - next + " messages that no command sends");
            }
        }

        private void check(int from, int to, WireReader in) {
            if (from < 0 || to <= from || to > batch.length - start) {
                throw in.malformed("a message from byte " + from + " to " + to + " of the bodies");
            }
        }
    }
}
