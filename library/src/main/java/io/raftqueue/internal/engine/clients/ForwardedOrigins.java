package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.EncodedMessages;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import java.util.List;

/** Applies {@link Origin#permitted} to the messages that a client's command stores. */
record ForwardedOrigins(ClientPermissions permissions) {
    /** A put-back stays as it is: {@link PutBackVerifier} checks that the cluster gave out its messages. */
    Command permitted(Command command) {
        String queue = command.queue();
        if (!namesForbiddenSource(command)) {
            return command;
        } else if (command instanceof Command.Send send) {
            return new Command.Send(queue, permitted(queue, send.message()));
        } else if (command instanceof Command.SendAll all) {
            return new Command.SendAll(
                    queue,
                    all.messages().stream().map(each -> permitted(queue, each)).toList());
        } else if (command instanceof SendingCommand.SendEach send) {
            return new SendingCommand.SendEach(
                    queue,
                    send.sendings().stream().map(each -> permitted(queue, each)).toList(),
                    send.mode());
        } else if (command instanceof SendingCommand.SendMany many) {
            return new SendingCommand.SendMany(queue, permitted(many.sends()));
        } else if (command instanceof AckWithResults results) {
            return results.withAck(this::permitted);
        } else if (command instanceof SendingCommand.AckAndSend ack) {
            return new SendingCommand.AckAndSend(queue, ack.queueUid(), ack.delivery(), permitted(ack.sends()));
        } else if (command instanceof DeliveryCommand.RequeueEdited edit) {
            return new DeliveryCommand.RequeueEdited(queue, edit.id(), permitted(queue, edit.message()));
        } else if (command instanceof Redrive move) {
            List<Rewritten> messages = move.messages().stream()
                    .map(each -> new Rewritten(
                            each.id(), each.bodyQueue(), each.body(), permitted(move.target(), each.content())))
                    .toList();
            return new Redrive(queue, move.queueUid(), move.dead(), move.target(), messages);
        }
        return command;
    }

    private List<TargetedSend> permitted(List<TargetedSend> sends) {
        return sends.stream()
                .map(each -> new TargetedSend(each.queue(), permitted(each.queue(), each.sending())))
                .toList();
    }

    private OutgoingMessage permitted(String target, OutgoingMessage sending) {
        return new OutgoingMessage(
                permitted(target, sending.message()),
                sending.delayMillis(),
                sending.timeToLiveMillis(),
                sending.scheduling());
    }

    private MessageBody permitted(String target, MessageBody body) {
        return body.withHeaders(Origin.permitted(body.headers(), target, this::maySendTo));
    }

    private boolean namesForbiddenSource(Command command) {
        EncodedMessages encoded = command.encodedBodies();
        for (int i = 0; i < command.bodies(); i++) {
            Origin origin = encoded != null && encoded.isBare(i)
                    ? null
                    : Origin.of(command.body(i).headers());
            if (origin != null && !maySendTo(origin.source())) {
                return true;
            }
        }
        return false;
    }

    private boolean maySendTo(String queue) {
        return permissions.allows(ClientRole.SEND, queue);
    }
}
