/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.OfflineStorage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The dependencies that a {@code segments} partition needs to use long-term storage.
 *
 * @param partition the partition name, used to name the chunk directory
 * @param storage the storage shared by all partitions
 * @param loop the partition's event loop, on which storage responses are delivered
 * @param submitter submits a command to this partition, in a separate turn and without a reply
 * @param budgets the budgets shared by all partitions
 * @param mayInline whether the log has space for a second copy of inline data
 * @param status receives the current status on the event loop several times per second
 */
public record TierContext(
        String partition,
        ChunkStorage storage,
        CallbackExecutor loop,
        Consumer<SegmentCommand> submitter,
        TierOptions options,
        TierBudgets budgets,

        InlineLimits inlineLimits,
        BooleanSupplier mayInline,
        Consumer<TierStatus> status) {
    /**
     * Returns a context whose storage never becomes available, for a state machine that is only inspected, repaired or
     * tested. Its data stays in the log, as during an outage.
     */
    public static TierContext offline() {
        // The lowest limits, so that pending flushes pin as few segments as possible.
        TierOptions options = new TierOptions(Integer.MAX_VALUE, 0, 0, new TierLimits(1, 1, 1, 1, 0, 0, 2));
        return new TierContext(
                "offline",
                OfflineStorage.INSTANCE,
                Runnable::run,
                command -> {},
                options,
                TierBudgets.ofBlockCache(0),
                InlineLimits.of(0),
                () -> false,
                status -> {});
    }
}
