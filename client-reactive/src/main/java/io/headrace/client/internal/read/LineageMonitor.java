/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.LineageCalls;
import io.vertx.core.Future;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a running reader in its stream's current history, or fails it if it has read lost events. A segment of the same name can
 * have other data after a recovery, so a {@link SegmentFetcher} calls {@link #check} whenever it could have missed one.
 * Confined to the event loop.
 */
final class LineageMonitor {
    private final LoopResources resources;
    private final StreamName stream;
    private final @Nullable StreamCut end;
    private final Supplier<Map<Long, Long>> offsets;
    private OptionalLong history;
    private boolean isMirrored;
    private long checkedMillis;

    /**
     * @param history that of the reader's start
     * @param end the cut at which the reader stops, if any
     * @param offsets supplies the offsets up to which the reader has fetched, by segment ID
     */
    LineageMonitor(
            LoopResources resources,
            StreamName stream,
            OptionalLong history,
            @Nullable StreamCut end,
            Supplier<Map<Long, Long>> offsets) {
        this.resources = resources;
        this.stream = stream;
        this.history = history;
        this.end = end;
        this.offsets = offsets;
    }

    /** Returns the history that contains all data fetched so far. */
    OptionalLong history() {
        return history;
    }

    /** Returns whether each response must be checked, because nothing else shows the release of a mirrored stream. */
    boolean checksResponses() {
        return isMirrored;
    }

    /** Returns whether a request must be checked, because the segment could have been deleted and restored since its last response. */
    boolean isOutdated(long respondedMillis) {
        return resources.loop().currentTimeMillis() - Math.max(checkedMillis, respondedMillis)
                > LineageCalls.TRUST_PERIOD.toMillis();
    }

    /** Adopts the current history. Fails as {@link LineageCalls#check} does. */
    Future<Void> check() {
        LineageCalls lineages = resources.streams().lineages();
        return lineages.fetch(stream).compose(found -> {
            if (found.isEmpty()) {
                return Future.succeededFuture();
            }
            LineageCalls.Current current = found.get();
            Map<Long, Long> fetched = history.equals(current.history()) ? Map.of() : offsets.get();
            return (fetched.isEmpty()
                            ? Future.<Void>succeededFuture()
                            : lineages.check(new StreamCut(stream, fetched).withHistory(history), current))
                    .compose(valid -> end == null ? Future.<Void>succeededFuture() : lineages.check(end, current))
                    .map(valid -> {
                        history = current.history();
                        isMirrored = current.isMirrored();
                        checkedMillis = resources.loop().currentTimeMillis();
                        return null;
                    });
        });
    }
}
