/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import java.util.List;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.source.reader.splitreader.SplitReader;
import org.apache.flink.connector.base.source.reader.splitreader.SplitsChange;
import org.junit.jupiter.api.Test;

final class SegmentFetcherManagerTest {
    @Test
    void keepsIdleFetcherUntilNoMoreSplitsCanArrive() throws Exception {
        SegmentFetcherManager manager = new SegmentFetcherManager(EmptySplitReader::new, new Configuration());
        try {
            manager.addSplits(List.of());
            manager.getQueue().getAvailabilityFuture().get(); // completes when the fetcher becomes idle

            assertThat(manager.maybeShutdownFinishedFetchers()).isFalse();
            assertThat(manager.getNumAliveFetchers()).isOne();

            manager.notifyNoMoreSplits();
            assertThat(manager.maybeShutdownFinishedFetchers()).isTrue();
        } finally {
            manager.close(10_000);
        }
    }

    private static final class EmptySplitReader implements SplitReader<Event<byte[]>, SegmentSplit> {
        @Override
        public SegmentRecords fetch() {
            return SegmentRecords.none();
        }

        @Override
        public void handleSplitsChanges(SplitsChange<SegmentSplit> change) {}

        @Override
        public void wakeUp() {}

        @Override
        public void close() {}
    }
}
