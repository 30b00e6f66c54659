package io.raftqueue.internal.engine.replica;

import java.util.function.Consumer;

/** The documented operator procedures, the mistakes that the manual warns of, and faults that readiness must expose. */
enum OperatorStep {
    RESTART(OperatorActions::restart),
    RESTART_ALL(OperatorActions::restartAll),
    /** Stops each member as soon as the previous one reports ready. */
    ROLLING_RESTART(OperatorActions::rollingRestart),
    BACK_UP(OperatorActions::backUp),
    /** A mistake: restores one member although the others have moved on. */
    RESTORE_ONE(OperatorActions::restoreOne),
    RESTORE_MAJORITY(OperatorActions::restoreMajority),
    RESTORE_ALL(OperatorActions::restoreAll),
    RESTORE_BESIDE_SURVIVOR(OperatorActions::restoreBesideSurvivor),
    REPLACE_DIRECTORY(OperatorActions::replaceDirectory),
    /** A mistake: restarts all members as usual after most disks are lost. The disks are then recovered. */
    SAME_LINES_AFTER_LOSS(OperatorActions::restartUnchangedAfterMajorityLoss),
    /** Starts a member that cannot resolve the others' host names. */
    START_WHERE_NOBODY_IS_REACHED(OperatorActions::startUnableToReachPeers),
    /** Stalls all disks for several seconds. */
    DISKS_STAND_STILL(OperatorActions::stallAllDisks),
    MOVE_ONE(OperatorActions::moveOne),
    MOVE_ALL(OperatorActions::moveAll),
    EXCHANGE_ADDRESSES(OperatorActions::exchangeAddresses),
    REMOVE_AND_BRING_BACK(OperatorActions::removeAndRejoin),
    /** The others keep their command lines, which still name the removed member. */
    REPLACE_BY_ANOTHER(OperatorActions::replaceByAnother),
    /** One member is down while both others, the only peers that it knows, are replaced or moved. */
    MISS_ALL_CHANGES(OperatorActions::missAllChanges);

    final Consumer<OperatorActions> action;

    OperatorStep(Consumer<OperatorActions> action) {
        this.action = action;
    }
}
