/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Administration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the unread bytes in a subtask's segments, for metrics. The value may be several seconds old and can be read
 * from any thread.
 */
final class SourceBacklogTracker {
    static final long INTERVAL_SECONDS = 10;
    private static final int MAX_CONCURRENT_REQUESTS = 16;

    /** Lengthens the polling interval for subtasks with many segments. */
    private static final long MILLIS_PER_SEGMENT = 10;

    private final Administration administration;
    private volatile long bytes;
    private long nextNanos = System.nanoTime();

    SourceBacklogTracker(Administration administration) {
        this.administration = administration;
    }

    long bytes() {
        return bytes;
    }

    /** Asks the server for the number of bytes after a position. */
    static Single<Long> unreadBytes(Administration administration, SegmentSplit split) {
        return administration
                .segmentLength(StreamName.of(SegmentNames.stream(split.splitId())), SegmentNames.id(split.splitId()))
                .map(length -> Math.max(0, Math.min(length, split.end()) - split.offset()));
    }

    /** Fetches the segment lengths if the polling interval has elapsed. Must not be called concurrently. */
    void update(Collection<SegmentSplit> open) {
        long now = System.nanoTime();
        if (now - nextNanos < 0) {
            return;
        }
        nextNanos = now
                + TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS)
                + TimeUnit.MILLISECONDS.toNanos(MILLIS_PER_SEGMENT * open.size());
        var unused = Flowable.fromIterable(List.copyOf(open))
                .flatMapSingle(
                        split -> unreadBytes(administration, split).onErrorReturnItem(0L),
                        false,
                        MAX_CONCURRENT_REQUESTS)
                .reduce(0L, Long::sum)
                .subscribe(sum -> bytes = sum, ignored -> {});
    }
}
