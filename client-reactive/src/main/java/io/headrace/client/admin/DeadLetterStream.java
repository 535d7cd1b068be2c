/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderOptions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;

/**
 * Lists and replays the {@link DeadLetter}s in a stream. Thread-safe.
 *
 * <p>Progress is stored in a reader group in the stream's scope, named {@code STREAM-replay-N}, where {@code N} is 0
 * unless the stream has been recreated. The group's end cut is the stream's tail at the start of the latest replay. Each
 * replay first finishes that range, and then resets the group to the range from there to the new tail. Deleting the group
 * makes all letters pending again.
 *
 * <p>Not to be implemented by applications: later versions may add methods.
 */
public interface DeadLetterStream {
    /**
     * The outcome of a replay.
     *
     * @param replayed the number of letters written
     * @param skipped the number of repeated letters and other events passed over; see {@link ReplayOptions#skipInvalid}
     * @param isComplete false if the replay stopped at {@link ReplayOptions#limit}, so that more may be pending
     */
    record ReplayResult(long replayed, long skipped, boolean isComplete) {}

    /**
     * Emits the events that have not been replayed, up to the current tail, one segment at a time. Pass them to
     * {@link DeadLetter#of}. Fails with {@link NotFoundException} if the stream does not exist.
     */
    Flowable<Event<byte[]>> pending();

    /** Like {@link #pending()}, with the given options for fetching data. */
    Flowable<Event<byte[]>> pending(ReaderOptions options);

    /**
     * Writes the pending letters back to their origin streams, one at a time and in key order, up to this stream's tail at
     * the time of subscription. A letter keeps its value and key. If the target stores records, it also keeps its timestamp
     * and original headers, and {@linkplain DeadLetter#replayedFor only its group receives it}. Letters with the same origin and
     * group are merged. Each letter is written once, unless a crash, an outage or a cancellation interrupts the replay,
     * which may repeat the letters of the last second.
     *
     * <p>Fails with {@link ProcessingException} at an event that is not a dead letter or cannot be written, and with
     * {@link ConflictException} or {@link ClosedException} if another replay interferes. The next replay continues at
     * the first event that was not written.
     */
    Single<ReplayResult> replay(ReplayOptions options);

    /**
     * Like {@link #replay(ReplayOptions)}, for one letter. Fails with {@link NotFoundException} unless it is pending. A
     * concurrent replay may repeat it.
     *
     * @param letter the pointer of an event from {@link #pending()}
     */
    Single<ReplayResult> replay(EventPointer letter, ReplayOptions options);

    /**
     * Excludes a letter from listings and replays. It stays in the stream. Fails with {@link NotFoundException} unless it is
     * pending.
     *
     * @param letter the pointer of an event from {@link #pending()}
     */
    Completable discard(EventPointer letter);
}
