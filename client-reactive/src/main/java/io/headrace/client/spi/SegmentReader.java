/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.LostPositionException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Reads segments from any number of streams into one {@link Flowable}, under a shared memory limit. Intended for
 * applications that manage segment assignment and ordering themselves, using {@link Administration#successors}. Most
 * applications should use an {@link EventReader} or a {@link ReaderGroup} instead.
 *
 * <pre>{@code
 * SegmentReader<String> reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
 * reader.add(new SegmentRange(StreamName.of("shop/orders"), 0, 0, Long.MAX_VALUE));
 * Flowable<SegmentEvent<String>> all = reader.events();
 * }</pre>
 *
 * <p>Segments may be added and removed from any thread at any time, even before subscription. Changes are applied
 * asynchronously, so a segment's events may still be emitted briefly after it is paused or removed.
 *
 * <p>Not to be implemented by applications: later versions may add methods.
 */
public interface SegmentReader<T> {
    /**
     * Emits batches of events from all segments, round-robin. A batch holds up to 256 KiB of available events from one
     * segment, or a single larger event. Data is fetched only on demand, and total read-ahead is limited by
     * {@link ReaderOptions#maxBytesAhead}.
     *
     * <p>Never completes, because more segments may be added. Only one subscription is allowed; further subscriptions
     * fail with {@link IllegalStateException}.
     */
    Flowable<SegmentEvent<T>> events();

    /**
     * Starts reading a segment. Has no effect if it is already being read.
     *
     * @param range must start at an event boundary; use {@link Long#MAX_VALUE} as the end offset to read until the
     *     segment is sealed
     */
    void add(SegmentRange range);

    /**
     * Like {@link #add(SegmentRange)}, and keeps track of the stream's history, which each event then {@linkplain Event#history reports}.
     * The reader fails with {@link LostPositionException} if a restore or rebuild has lost events before its offset in the segment.
     *
     * @param history the history in which the start offset was saved, or empty to accept it in the current one
     */
    void add(SegmentRange range, OptionalLong history);

    /**
     * Pauses a segment. It may still be reported as finished or truncated. Has no effect if the segment is not being
     * read.
     *
     * @param segment the qualified segment name
     */
    void pause(String segment);

    /**
     * Resumes a paused segment. Has no effect if the segment is not being read.
     *
     * @param segment the qualified segment name
     */
    void resume(String segment);

    /**
     * Removes a segment from this reader. Has no effect if the segment is not being read.
     *
     * @param segment the qualified segment name
     */
    void remove(String segment);

    /**
     * Emits how long a segment has been read without a reconnection or a retry, which {@link #events} does not report. This
     * distinguishes a segment without new events from one whose server has just returned. The age is zero until the reader has
     * sent a read on its current connection, and for a segment that is not being read. Sends no request to the server.
     *
     * @param segment the qualified segment name
     */
    Single<Duration> connectionAge(String segment);
}
