package io.raftqueue.internal.model.command;

/**
 * Has a method for each type of command, so that the compiler reports a command without a rule. Java 17 cannot switch
 * over a sealed interface.
 *
 * @param <C> what the methods need beside the command. It is an argument, so that a visitor needs no state
 */
public interface CommandVisitor<C> {
    Result visit(ClientCommand command, C context);

    Result visit(Command.Send command, C context);

    Result visit(Command.SendAll command, C context);

    Result visit(SendingCommand.SendEach command, C context);

    Result visit(SendingCommand.SendMany command, C context);

    Result visit(SendingCommand.AckAndSend command, C context);

    Result visit(SendingCommand.Cancel command, C context);

    Result visit(Command.Take command, C context);

    Result visit(Command.PutBack command, C context);

    Result visit(DeliveryCommand.Lease command, C context);

    Result visit(DeliveryCommand.Ack command, C context);

    Result visit(DeliveryCommand.AckLeased command, C context);

    Result visit(AckWithResults command, C context);

    Result visit(DeliveryCommand.Nack command, C context);

    Result visit(DeliveryCommand.Extend command, C context);

    Result visit(StoreProgress command, C context);

    Result visit(CancelMessage command, C context);

    Result visit(DeliveryCommand.SettleAnyDelivery command, C context);

    Result visit(DeliveryCommand.MakeReady command, C context);

    Result visit(DeliveryCommand.Delete command, C context);

    Result visit(DeliveryCommand.Requeue command, C context);

    Result visit(DeliveryCommand.RequeueEdited command, C context);

    Result visit(DeliveryCommand.PurgeDead command, C context);

    Result visit(MoveDeadLetters command, C context);

    Result visit(Redrive command, C context);

    Result visit(StartRedrive command, C context);

    Result visit(RedriveStep command, C context);

    Result visit(CancelRedrive command, C context);

    Result visit(PurgeTenant command, C context);

    Result visit(Subscribe command, C context);

    Result visit(Unsubscribe command, C context);

    Result visit(Command.Configure command, C context);

    Result visit(Command.Purge command, C context);

    Result visit(Command.DeleteQueue command, C context);

    Result visit(DeliveryCommand.PassTime command, C context);

    Result visit(ExtendExpiry command, C context);

    Result visit(ShortenDelays command, C context);

    Result visit(Rewrite command, C context);

    Result visit(LimitOutcomes command, C context);

    Result visit(ForgetRecords command, C context);

    Result visit(MergeBuckets command, C context);
}
