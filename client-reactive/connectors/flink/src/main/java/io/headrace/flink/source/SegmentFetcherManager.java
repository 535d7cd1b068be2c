/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.source.reader.fetcher.SingleThreadFetcherManager;
import org.apache.flink.connector.base.source.reader.fetcher.SplitFetcher;
import org.apache.flink.connector.base.source.reader.splitreader.SplitReader;

/**
 * Keeps one fetcher for as long as the subtask can receive segments. With Flink 2.3.0's own manager, a subtask can stop
 * reading without an error (FLINK-37663). Confined to the task thread.
 */
final class SegmentFetcherManager extends SingleThreadFetcherManager<Event<byte[]>, SegmentSplit> {
    private boolean isAssignmentComplete;

    SegmentFetcherManager(Supplier<SplitReader<Event<byte[]>, SegmentSplit>> readers, Configuration configuration) {
        super(readers, configuration);
    }

    /** Lets the fetcher end once it has read its segments. */
    void notifyNoMoreSplits() {
        isAssignmentComplete = true;
    }

    /** See {@link SegmentSplitReader#connectionAge}. */
    Single<Duration> connectionAge(String segment) {
        SplitFetcher<Event<byte[]>, SegmentSplit> fetcher = getRunningFetcher();
        return fetcher == null
                ? Single.just(Duration.ZERO)
                : ((SegmentSplitReader) fetcher.getSplitReader()).connectionAge(segment);
    }

    @Override
    public boolean maybeShutdownFinishedFetchers() {
        return isAssignmentComplete && super.maybeShutdownFinishedFetchers();
    }
}
