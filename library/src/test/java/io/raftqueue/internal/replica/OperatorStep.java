package io.raftqueue.internal.replica;

import java.util.function.Consumer;

/** The documented operator procedures, the mistakes that the manual warns of, and faults that readiness must expose. */
enum OperatorStep {
    RESTART(OperatorHands::restart),
    RESTART_ALL(OperatorHands::restartAll),
    /** Stops each member as soon as the previous one reports ready. */
    ROLLING_RESTART(OperatorHands::rollingRestart),
    BACK_UP(OperatorHands::backUp),
    /** A mistake: restores one member although the others have moved on. */
    RESTORE_ONE(OperatorHands::restoreOne),
    RESTORE_MAJORITY(OperatorHands::restoreMajority),
    RESTORE_ALL(OperatorHands::restoreAll),
    RESTORE_BESIDE_SURVIVOR(OperatorHands::restoreBesideSurvivor),
    REPLACE_DIRECTORY(OperatorHands::replaceDirectory),
    /** A mistake: restarts all members as usual after most disks are lost. The disks are then recovered. */
    SAME_LINES_AFTER_LOSS(OperatorHands::sameLinesAfterLoss),
    /** Starts a member that cannot resolve the others' host names. */
    START_WHERE_NOBODY_IS_REACHED(OperatorHands::startWhereNobodyIsReached),
    /** Stalls all disks for several seconds. */
    DISKS_STAND_STILL(OperatorHands::disksStandStill),
    MOVE_ONE(OperatorHands::moveOne),
    MOVE_ALL(OperatorHands::moveAll),
    EXCHANGE_ADDRESSES(OperatorHands::exchangeAddresses),
    REMOVE_AND_BRING_BACK(OperatorHands::removeAndBringBack),
    /** The others keep their command lines, which still name the removed member. */
    REPLACE_BY_ANOTHER(OperatorHands::replaceByAnother),
    /** One member is down while both others, the only peers that it knows, are replaced or moved. */
    MISS_ALL_CHANGES(OperatorHands::missAllChanges);

    final Consumer<OperatorHands> way;

    OperatorStep(Consumer<OperatorHands> way) {
        this.way = way;
    }
}
