/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.NotFoundException;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the unread bytes in a subtask's segments, for metrics. The value may be several seconds old, keeps its last
 * value during an outage, and can be read from any thread. The failed requests also report the outage, because reads retry silently.
 */
final class SourceBacklogTracker {
    private static final Logger LOG = LoggerFactory.getLogger(SourceBacklogTracker.class);

    static final long INTERVAL_SECONDS = 10;
    private static final int MAX_CONCURRENT_REQUESTS = 16;

    /** Lengthens the polling interval for subtasks with many segments. */
    private static final long MILLIS_PER_SEGMENT = 10;

    private final Function<SegmentSplit, Single<Long>> unreadBytes;
    private volatile long bytes;
    private long nextNanos = System.nanoTime();

    SourceBacklogTracker(Function<SegmentSplit, Single<Long>> unreadBytes) {
        this.unreadBytes = unreadBytes;
    }

    long bytes() {
        return bytes;
    }

    /** Fetches the segment lengths if the polling interval has elapsed. Must not be called concurrently. */
    void update(Collection<SegmentSplit> open, long nowNanos) {
        if (nowNanos - nextNanos < 0) {
            return;
        }
        nextNanos = nowNanos
                + TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS)
                + TimeUnit.MILLISECONDS.toNanos(MILLIS_PER_SEGMENT * open.size());
        var unused = Flowable.fromIterable(List.copyOf(open))
                .flatMapSingle(
                        split -> unreadBytes
                                .apply(split)
                                .onErrorResumeNext(cause ->
                                        cause instanceof NotFoundException ? Single.just(0L) : Single.error(cause)),
                        false,
                        MAX_CONCURRENT_REQUESTS)
                .reduce(0L, Long::sum)
                .subscribe(
                        sum -> bytes = sum,
                        cause -> LOG.warn(
                                "Cannot reach the segments of this subtask; will retry: {}", cause.getMessage()));
    }
}
