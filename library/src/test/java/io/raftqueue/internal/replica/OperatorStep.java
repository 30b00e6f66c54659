package io.raftqueue.internal.replica;

import java.util.function.Consumer;

/** What the manual tells an operator to do, mistakes that it warns of, and trouble that "ready" must not hide. */
enum OperatorStep {
    RESTART(OperatorHands::restart),
    RESTART_ALL(OperatorHands::restartAll),
    /** The next member is stopped as soon as the one before says that it is ready. */
    ROLLING_RESTART(OperatorHands::rollingRestart),
    BACK_UP(OperatorHands::backUp),
    /** The mistake: the others went on without that copy. */
    RESTORE_ONE(OperatorHands::restoreOne),
    RESTORE_MAJORITY(OperatorHands::restoreMajority),
    RESTORE_ALL(OperatorHands::restoreAll),
    RESTORE_BESIDE_SURVIVOR(OperatorHands::restoreBesideSurvivor),
    REPLACE_DIRECTORY(OperatorHands::replaceDirectory),
    /** The mistake: most disks are gone, and everybody is started as ever. Then the disks are found again. */
    SAME_LINES_AFTER_LOSS(OperatorHands::sameLinesAfterLoss),
    /** The machine does not find the others by their names. */
    START_WHERE_NOBODY_IS_REACHED(OperatorHands::startWhereNobodyIsReached),
    /** All of them, for some seconds. */
    DISKS_STAND_STILL(OperatorHands::disksStandStill),
    MOVE_ONE(OperatorHands::moveOne),
    MOVE_ALL(OperatorHands::moveAll),
    EXCHANGE_ADDRESSES(OperatorHands::exchangeAddresses),
    REMOVE_AND_BRING_BACK(OperatorHands::removeAndBringBack),
    /** The others keep their start lines, which name the one that went. */
    REPLACE_BY_ANOTHER(OperatorHands::replaceByAnother),
    /** A member is away while the two others, and so all that it knows, are replaced or move. */
    MISS_ALL_CHANGES(OperatorHands::missAllChanges);

    final Consumer<OperatorHands> way;

    OperatorStep(Consumer<OperatorHands> way) {
        this.way = way;
    }
}
