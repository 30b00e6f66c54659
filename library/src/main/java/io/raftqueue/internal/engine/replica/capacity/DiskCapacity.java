package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.queue.TenantUsage;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoreProgress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares the disk space above the watermark by {@link ShareRule}, so that the largest queue or tenant is refused before the
 * watermark stops all of them. A lone queue gets 96 % of the space, and a lone tenant 93 %, less two segments.
 *
 * <p>What remains is the space that a majority of the voters has. A leader with less hands over at its own watermark.
 *
 * <p>Owned by the Raft thread, except where a method says otherwise.
 */
public final class DiskCapacity {
    /** The space of a member that has no watermark, or has not reported. It is small enough for sums. */
    public static final long UNLIMITED = PeerMessage.MemberReport.MAX_BYTES;

    /** Error texts and progress may always take this fraction of the watermark, divided equally among the queues. */
    private static final int NOTE_RESERVE_DIVISOR = 16;

    /** This node's counters at one moment. Their growth since then tells how much of a member's reported space is gone. */
    public record Totals(long appliedBytes, long heldBytes, long settledBytes) {}

    private record Sample(long space, Totals before) {}

    private final QueueUsages usages;
    private final Shares shares;
    private final ShortageTexts texts;
    private final Map<UUID, Sample> samples = new HashMap<>();
    private List<UUID> voters = List.of();
    private long appliedBytes;

    /** The bytes of the entries that have stored something other than new messages, such as results. */
    private long settledBytes;

    private long watermark;
    private volatile long preallocationBytes;

    private volatile long remaining = UNLIMITED;
    private volatile long logBytes = UNLIMITED;

    public DiskCapacity(QueueUsages usages, LongSupplier nanoTime) {
        this.usages = usages;
        this.shares = new Shares(new Disk(), ShareRule.TENANTS_ON_DISK, usages, nanoTime);
        this.texts = new ShortageTexts(shares, UsagePart.MORE_DISK);
    }

    private final class Disk implements Shares.Resource {
        @Override
        public long heldBy(QueueUsage queue) {
            return queue.disk();
        }

        @Override
        public long heldBy(TenantUsage tenant) {
            return tenant.disk();
        }

        @Override
        public Map<UsagePart, Long> partsOf(QueueUsage queue) {
            return queue.diskParts();
        }

        @Override
        public Map<UsagePart, Long> partsOf(TenantUsage tenant) {
            return tenant.diskParts();
        }

        @Override
        public int tenantCount(String queue) {
            return usages.state().tenantCount(queue, false);
        }

        /** The subscribers of a topic share their messages in the log. */
        @Override
        public long together(long one, long other) {
            return Math.max(one, other);
        }

        @Override
        public long heldByAll() {
            return usages.diskBytes();
        }

        @Override
        public long occupied() {
            return used();
        }

        /** An ack that sends frees the space of its own message, so its targets count as half their size. */
        @Override
        public long room(long held, long pending, ShareRule.Claim claim, boolean drains) {
            return roomOf(drains ? held / 2 : held, pending, claim);
        }
    }

    private long roomOf(long held, long pending) {
        return roomOf(held, pending, ShareRule.Claim.NONE);
    }

    private long roomOf(long held, long pending, ShareRule.Claim claim) {
        // On a disk of only a few segments, a whole one would be too large a part of the capacity.
        long lastSegment = Math.min(preallocationBytes, limit() / 4);
        return ShareRule.QUEUES_ON_DISK.room(
                held, new ShareRule.Pool(limit(), remaining - pending, lastSegment), claim);
    }

    /** Sets the current voters, and forgets the space of other members and old refusals. Called regularly. */
    public void refresh(List<UUID> incarnations) {
        shares.forgetOldRefusals();
        voters = incarnations;
        samples.keySet().retainAll(incarnations);
        estimate();
    }

    /** Sets the size of this node's log. */
    public void setLogBytes(long bytes) {
        logBytes = bytes;
    }

    /** Sets the bytes that this node keeps free, and by how much its log may grow beyond what is appended. */
    public void setLayout(long watermark, long preallocationBytes) {
        this.watermark = watermark;
        this.preallocationBytes = preallocationBytes;
    }

    public Totals totals() {
        return new Totals(appliedBytes, usages.diskBytes(), settledBytes);
    }

    /** Records a member's free bytes above its watermark. */
    public void onSpace(UUID member, long bytes) {
        onSpace(member, bytes, totals());
    }

    /** Like {@link #onSpace(UUID, long)}, with the totals from before the space was measured. */
    public void onSpace(UUID member, long bytes, Totals before) {
        samples.put(member, new Sample(bytes, before));
        estimate();
    }

    /** Counts an entry that stores results, error texts, progress or the sends of an ack. Call it before {@link #onApplied}. */
    public void onBatchApplied(List<Command> commands, int bytes) {
        for (Command command : commands) {
            if (command.bodies() > 0
                    && (!command.needsDiskSpace() || command.unwrap() instanceof SendingCommand.AckAndSend)) {
                settledBytes += bytes;
                return;
            }
        }
    }

    /** Called when new entries of this size have been applied and measured. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    public void onApplied(long bytes) {
        logBytes += bytes;
        appliedBytes += bytes;
        estimate();
    }

    /**
     * Estimates the space that a member has now.
     *
     * <p>A sample may be a second old, in which a fast disk takes more than is left for the small queues. So what was stored since
     * is subtracted: the entries overstate it by what was consumed, and the queues by what subscribers share. The
     * queues miss what acks have stored in place of a message, which frees nothing while other subscribers hold it.
     */
    public long spaceOf(UUID member) {
        Sample sample = samples.get(member);
        if (sample == null || sample.space() >= UNLIMITED) {
            return UNLIMITED;
        }
        Totals before = sample.before();
        long ofQueues = Math.max(0, usages.diskBytes() - before.heldBytes()) + settledBytes - before.settledBytes();
        long stored = Math.min(appliedBytes - before.appliedBytes(), ofQueues);
        return Math.max(0, sample.space() - stored);
    }

    private void estimate() {
        long[] spaces = new long[voters.size()];
        Arrays.setAll(spaces, i -> spaceOf(voters.get(i)));
        Arrays.sort(spaces);
        remaining = spaces.length == 0 ? UNLIMITED : spaces[(spaces.length - 1) / 2];
        shares.onMeasured();
    }

    /** Returns the space above the watermark that both this leader and a majority of the voters have. */
    public long spaceWith(UUID leader) {
        return Math.min(remaining, spaceOf(leader));
    }

    /** Returns the bytes of all queues, but no more than the log has, because subscribers share messages. Thread-safe. */
    public long used() {
        return Math.min(usages.diskBytes(), logBytes);
    }

    /** Returns what {@link #used} would be at the watermark; at least {@link #UNLIMITED} if that is unknown. Thread-safe. */
    public long limit() {
        return used() + remaining;
    }

    /** Whether this queue has used up its share, while others can still send. Thread-safe. */
    public boolean refusesSends(String queue) {
        return remaining > 0 && shares.refuses(queue);
    }

    /** Whether this tenant has used up its share, while others of its queue can still send. */
    public boolean refusesSends(String queue, String tenant) {
        return !shares.refuses(queue) && shares.refuses(queue, tenant);
    }

    /**
     * Whether the error texts and the progress of this queue alone have used up a share. They may be a hundred times as large
     * as the messages that were admitted.
     */
    private boolean refusesNotes(String queue, long more) {
        long held = usages.of(queue).noteDisk();
        return held
                        > watermark
                                / NOTE_RESERVE_DIVISOR
                                / Math.max(1, usages.all().size())
                && roomOf(held, shares.pending()) < more;
    }

    /** Returns the command to submit in place of this one, without results or an error text that have no room. */
    public Command restrict(Command submitted, Growth growth) {
        boolean hasResults = AckWithResults.hasResults(submitted);
        if (!hasResults && (growth.disk.bytes > 0 || submitted.bodies() == 0)) {
            return submitted;
        }
        long bytes = CommandCodec.encodedSize(submitted) - growth.disk.bytes;
        if (hasResults
                && roomOf(usages.of(submitted.queue()).resultDisk(), shares.pending() + growth.disk.bytes) < bytes) {
            return AckWithResults.withoutResults(submitted);
        }
        if (submitted.unwrap() instanceof DeliveryCommand.Nack nack
                && nack.bodies() > 0
                && refusesNotes(nack.queue(), nack.body(0).size())) {
            return ClientCommand.replacing(
                    submitted,
                    new DeliveryCommand.Nack(
                            nack.queue(),
                            nack.queueUid(),
                            nack.deliveries(),
                            nack.nackType(),
                            nack.delayMillis(),
                            null));
        }
        growth.noteBytes = bytes;
        return submitted;
    }

    /** Whether no queue or tenant would be refused a send of this size. */
    public boolean admitsSend(int bytes) {
        return shares.isPlentiful(bytes);
    }

    /** Returns the exception that rejects this command, or null if there is capacity. */
    public @Nullable RaftQueueException rejection(Command command, Growth growth) {
        if (command.unwrap() instanceof StoreProgress progress
                && refusesNotes(progress.queue(), progress.value().size())) {
            QueueUsage held = usages.of(progress.queue());
            var queue = new Shares.Holding(progress.queue(), held.disk());
            UsagePart owners =
                    2L * held.deadLetters() > held.trackedMessages() ? UsagePart.DEAD_LETTERS : UsagePart.MESSAGES;
            return texts.refusal(CapacityRefusal.NOTES, queue, new Usage(held.noteDisk(), owners), 0, describeTotals());
        }
        Shares.Holding excess =
                shares.excess(command.queue(), growth.disk, command.unwrap() instanceof SendingCommand.AckAndSend);
        if (excess == null) {
            return null;
        }
        long requestBytes = shares.reducibleBytes(command, growth.disk);
        if (shares.isVictim(excess, growth.disk)) {
            return texts.refusal(CapacityRefusal.NO_DISK, excess, null, requestBytes, describeTotals());
        }
        return texts.refusal(
                excess.user().tenant() == null ? CapacityRefusal.QUEUE_DISK : CapacityRefusal.TENANT_DISK,
                excess,
                shares.usageOf(excess),
                requestBytes,
                describeTotals());
    }

    /**
     * Returns the exception for a send while the disks are at their watermark.
     *
     * @param reason names the members that lack space
     */
    public RaftQueueException watermarkRejection(String reason) {
        Shares.Holding largest =
                holdsLittle() ? null : shares.largest().stream().findFirst().orElse(null);
        return texts.refusal(
                CapacityRefusal.WATERMARK,
                null,
                reason,
                "All queues take " + ByteText.of(used()),
                largest == null ? UsagePart.OTHER_FILES : null,
                largest);
    }

    /**
     * Returns the figures for a refusal. The size of other files is unknown, so if they have filled the disk, the log's size
     * stands for it.
     */
    private ShortageTexts.Totals describeTotals() {
        return new ShortageTexts.Totals(
                "the disk", used(), limit(), new Usage(holdsLittle() ? logBytes : 0, UsagePart.OTHER_FILES));
    }

    /** Counts what an admitted command will add, until {@link #release}. */
    public void reserve(Growth growth) {
        shares.reserve(growth.disk);
        shares.addPending(growth.noteBytes);
    }

    public void release(Growth growth) {
        shares.release(growth.disk);
        shares.addPending(-growth.noteBytes);
    }

    /** Returns a description for operators, or null while enough space is left. */
    public @Nullable Shortage shortage() {
        return holdsLittle() ? null : texts.shortage("disk", describeTotals(), "");
    }

    /** Whether the queues are small even beside the log, so that other files must have filled the disk. */
    private boolean holdsLittle() {
        return used() < logBytes / 8;
    }
}
