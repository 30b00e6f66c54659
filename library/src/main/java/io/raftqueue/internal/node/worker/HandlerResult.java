package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import java.util.List;

/**
 * What a handler left behind.
 *
 * @param settlement what to do with the unsettled messages
 * @param submitted the settlements that the handler submitted, whose outcome will be reported
 * @param ordered whether the settlement must be submitted by the handler's thread, to follow its other calls
 * @param <M> the message type
 */
record HandlerResult<M extends HeldMessage>(
        Settlement settlement, List<M> unsettled, List<Settlements.Command<M>> submitted, boolean ordered) {}
