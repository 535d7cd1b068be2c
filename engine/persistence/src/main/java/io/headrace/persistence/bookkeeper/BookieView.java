/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.bookkeeper.BookieStatus.State;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;

/**
 * An immutable snapshot of the bookies, from which placement decisions are made.
 *
 * @param running the registered bookies, including read-only ones
 * @param racks the rack of each writable bookie
 * @param suspects the running bookies that are slow or unresponsive
 */
record BookieView(int ensembleSize, Set<BookieId> running, Map<BookieId, String> racks, Map<BookieId, State> suspects) {
    static final BookieView UNKNOWN = new BookieView(1, Set.of(), Map.of(), Map.of());

    /** Returns whether enough writable bookies respond to form an ensemble. */
    boolean canWrite() {
        return countBetterThan(State.UNRESPONSIVE, bookie -> true) >= ensembleSize;
    }

    /** Returns whether a bookie receives no writes. That requires an ensemble of better bookies to replace it. */
    boolean isQuarantined(BookieId bookie) {
        return isQuarantined(bookie, other -> true);
    }

    /** @param isUsable excludes replacements that have failed since this snapshot */
    boolean isQuarantined(BookieId bookie, Predicate<BookieId> isUsable) {
        State state = suspects.get(bookie);
        return state != null && countBetterThan(state, isUsable) >= ensembleSize;
    }

    private long countBetterThan(State state, Predicate<BookieId> isUsable) {
        return racks.keySet().stream()
                .filter(isUsable)
                .filter(bookie -> suspects.getOrDefault(bookie, State.HEALTHY).compareTo(state) < 0)
                .count();
    }

    boolean isMissingBookieOf(LedgerMetadata ledger) {
        return !ledger.getAllEnsembles().values().stream().allMatch(running::containsAll);
    }

    /** Returns whether a new ledger would avoid a missing bookie of this one, or span more racks. */
    boolean canImprove(LedgerMetadata ledger) {
        if (!canWrite()) {
            return false;
        }
        if (isMissingBookieOf(ledger)) {
            return true;
        }
        List<BookieId> ensemble = ledger.getAllEnsembles().lastEntry().getValue();
        long usable = racks.keySet().stream()
                .filter(bookie -> !isQuarantined(bookie))
                .map(racks::get)
                .distinct()
                .count();
        return ensemble.stream().map(racks::get).distinct().count() < Math.min(ensemble.size(), usable);
    }
}
