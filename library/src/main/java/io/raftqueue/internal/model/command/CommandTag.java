package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;

/**
 * The byte that identifies a command and its format. A new command takes the next number, which is never reused, and
 * the newest level, or the next level if the newest has already been released.
 */
public enum CommandTag {
    SEND(1, 1, (queue, in, bodies) -> new Command.Send(queue, bodies.next(in))),
    SEND_ALL(2, 1, Command.SendAll::read),
    TAKE(3, 1, (queue, in, bodies) -> new Command.Take(queue, in.getSmallNumber("messages to take"))),
    PURGE(4, 1, (queue, in, bodies) -> new Command.Purge(queue)),
    CONFIGURE(
            5,
            1,
            (queue, in, bodies) ->
                    new Command.Configure(queue, in.getNumber("max messages"), in.getNumber("max bytes"))),
    DELETE_QUEUE(6, 1, (queue, in, bodies) -> new Command.DeleteQueue(queue)),
    PUT_BACK(7, 5, Command.PutBack::read),
    TAKE_BYTES(8, 5, Command.Take::readWithBytes),
    CONFIGURE_SOME(9, 5, Command.Configure::read),
    LEASE(10, 5, DeliveryCommand.Lease::read),
    ACK(11, 5, DeliveryCommand.Ack::read),
    NACK(12, 5, DeliveryCommand.Nack::read),
    EXTEND(13, 5, DeliveryCommand.Extend::read),
    REQUEUE(14, 5, DeliveryCommand.Requeue::read),
    DELETE(15, 5, DeliveryCommand.Delete::read),
    PURGE_DEAD(16, 5, (queue, in, bodies) -> new DeliveryCommand.PurgeDead(queue)),
    REWRITE(17, 5, Rewrite::read),
    PASS_TIME(18, 5, (queue, in, bodies) -> new DeliveryCommand.PassTime(queue)),
    SEND_EACH(19, 5, SendingCommand.SendEach::read),
    ACK_AND_SEND(20, 5, SendingCommand.AckAndSend::read),
    ACK_AND_SEND_TIMED(21, 5, SendingCommand.AckAndSend::readTimed),
    DELETE_DEAD(22, 6, (queue, in, bodies) -> new DeliveryCommand.Delete(queue, in.getNumber("id"), true)),
    EXTEND_DEFAULT(23, 6, DeliveryCommand.Extend::readWithDefaultLease),
    CLIENT_COMMAND(24, 6, ClientCommand::read),
    LEASE_WITH_OPTIONS(25, 7, DeliveryCommand.Lease::readWithOptions),
    MAKE_READY(26, 7, (queue, in, bodies) -> new DeliveryCommand.MakeReady(queue, in.getNumber("id"))),
    REQUEUE_EDITED(
            27,
            7,
            (queue, in, bodies) -> new DeliveryCommand.RequeueEdited(queue, in.getNumber("id"), bodies.next(in))),
    TAKE_RUNS(28, 7, Command.Take::readMultiRun),
    SEND_EACH_WITH_MODE(29, 7, SendingCommand.SendEach::readWithMode),
    ACK_AND_SEND_SCHEDULED(30, 7, SendingCommand.AckAndSend::readScheduled),
    SEND_MANY(31, 7, SendingCommand.SendMany::read),
    CANCEL(32, 7, SendingCommand.Cancel::read),
    CONFIGURE_WITH_OPTIONS(33, 7, Command.Configure::readWithOptions),
    SET_LEASE(34, 7, DeliveryCommand.Extend::readExact),
    MOVE_DEAD_LETTERS(35, 7, MoveDeadLetters::read),
    SHORTEN_DELAYS(36, 8, ShortenDelays::read),
    SETTLE_ANY_DELIVERY(37, 8, DeliveryCommand.SettleAnyDelivery::read),
    EXTEND_EXPIRY(38, 8, ExtendExpiry::read),
    LEASE_WITH_ORDER(39, 8, DeliveryCommand.Lease::readWithOrder),
    REDRIVE(40, 8, Redrive::read),
    START_REDRIVE(41, 8, (queue, in, bodies) -> StartRedrive.read(queue, in)),
    REDRIVE_STEP(42, 8, RedriveStep::read),
    CANCEL_REDRIVE(43, 8, (queue, in, bodies) -> new CancelRedrive(queue, in.getNumber("id of a redrive"))),
    ACK_LEASED(44, 8, DeliveryCommand.AckLeased::read),
    PURGE_TENANT(45, 9, PurgeTenant::read),
    LEASE_TRACKED(
            46,
            9,
            (queue, in, bodies) ->
                    DeliveryCommand.Lease.readWithOrder(queue, in, bodies).asTrackedOnly()),
    SUBSCRIBE(47, 9, Subscribe::read),
    UNSUBSCRIBE(48, 9, Unsubscribe::read),
    ACK_WITH_RESULTS(49, 9, AckWithResults::read),
    LIMIT_OUTCOMES(50, 9, (queue, in, bodies) -> new LimitOutcomes(queue, in.getNumber("bytes for outcomes"))),
    STORE_PROGRESS(51, 10, StoreProgress::read),
    CANCEL_MESSAGE(52, 10, (queue, in, bodies) -> new CancelMessage(queue, in.getNumber("id"))),
    FORGET_RECORDS(53, 10, ForgetRecords::read),
    MERGE_BUCKETS(54, 10, (queue, in, bodies) -> new MergeBuckets(queue, in.getSmallNumber("buckets")));

    /**
     * Decodes what {@link Command#writeNumbers} and {@link Command#forEachOtherQueue} emitted. It need not repeat the
     * command's own validation.
     */
    interface Reader {
        Command read(String queue, WireReader in, Bodies bodies);
    }

    private static final CommandTag[] BY_NUMBER = values();

    static {
        for (int i = 0; i < BY_NUMBER.length; i++) {
            if (BY_NUMBER[i].number != i + 1) {
                throw new IllegalStateException(
                        "tags must be declared in numeric order without gaps; out of place: " + BY_NUMBER[i]);
            }
        }
    }

    public final int number;

    /** The lowest format level that supports this tag, and so the minimum level of a batch that contains it. */
    public final int level;

    @SuppressWarnings("ImmutableEnumChecker") // all readers are stateless
    final Reader reader;

    CommandTag(int number, int level, Reader reader) {
        this.number = number;
        this.level = level;
        this.reader = reader;
    }

    static CommandTag read(WireReader in, int level) {
        int number = in.getByte();
        if (number < 1 || number > BY_NUMBER.length || BY_NUMBER[number - 1].level > level) {
            throw in.malformed("command tag " + number + " is not known to level " + level);
        }
        return BY_NUMBER[number - 1];
    }
}
