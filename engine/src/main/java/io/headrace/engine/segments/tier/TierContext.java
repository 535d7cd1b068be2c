/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies that a {@code segments} partition needs to use long-term storage.
 *
 * @param partition the partition name, used to name the chunk directory
 * @param storage the storage shared by all partitions, or null to keep data in the log; null is an error if data has
 *     already been flushed
 * @param loop the partition's event loop, on which storage responses are delivered
 * @param submitter submits a command to this partition, in a separate turn and without a reply
 * @param budgets the budgets shared by all partitions
 * @param mayInline whether the log has space for a second copy of inline data
 * @param status receives the current status on the event loop several times per second
 */
public record TierContext(
        String partition,
        @Nullable ChunkStorage storage,
        CallbackExecutor loop,
        Consumer<SegmentCommand> submitter,
        TierOptions options,
        TierBudgets budgets,

        InlineLimits inlineLimits,
        BooleanSupplier mayInline,
        Consumer<TierStatus> status) {}
