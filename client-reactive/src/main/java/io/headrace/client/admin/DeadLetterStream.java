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
     * @param replayed the number of letters passed to their groups or written to the target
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
     * Like {@link #pending(ReaderOptions)}, but continues a listing after one of its events. Letters that have been added
     * since then to earlier segments are omitted.
     *
     * @throws IllegalArgumentException if the pointer belongs to another stream
     */
    Flowable<Event<byte[]>> pendingAfter(EventPointer letter, ReaderOptions options);

    /**
     * Passes each pending letter to the reader group that failed, up to this stream's tail at the time of subscription. The
     * origin stream does not change. The member that owns the event's key reads the letter from this stream, and receives
     * the event with its original pointer and metadata. No member needs to be running, but a group holds at most 1,000
     * letters that it has not processed. With a {@linkplain ReplayOptions#target target}, the events are written there instead.
     *
     * <p>Letters with the same origin and group are merged. Each letter is replayed once, unless a crash, an outage or a
     * cancellation interrupts the replay, which may repeat the letters of the last second.
     *
     * <p>Fails with {@link ProcessingException} at an event that is not a dead letter or cannot be passed on, and with
     * {@link ConflictException} or {@link ClosedException} if another replay interferes. The next replay continues at
     * that event.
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
