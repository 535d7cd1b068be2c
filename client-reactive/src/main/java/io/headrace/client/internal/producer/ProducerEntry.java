/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.IdentityCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AttributeLifetime;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A producer's durable state. It is stored in two attributes of the stream's mark segment, which lives as long as the
 * stream and survives scaling and truncation:
 *
 * <ul>
 *   <li>A sequence number up to which all events are stored. It may lag, and decreases only after data loss.
 *   <li>The {@link Session}, which identifies the active writer and the segments that may hold later events.
 * </ul>
 *
 * <p>An ephemeral producer {@linkplain #defer defers} its entry while the stream has only its first segment, whose own number then says
 * everything. Until the entry is claimed, updates have no effect and no writer is fenced.
 *
 * <p>All updates use compare-and-set. If a response is lost, the retry fails because the first attempt already changed
 * the value, so the value is re-read before a failure is reported. Confined to the event loop.
 */
final class ProducerEntry {
    private static final long ABSENT = Long.MIN_VALUE;

    /**
     * The maximum number of attempts to claim the producer. An attempt fails only if another writer claims it
     * concurrently.
     */
    private static final int MAX_ATTEMPTS = 20;

    /**
     * Identifies a producer's active writer.
     *
     * @param generation incremented each time a writer claims the producer; less than 2^30
     * @param isOpen whether events after the recorded sequence number may exist
     * @param epoch the stream epoch whose segments may hold such events; less than 2^30
     * @param isParallel whether such events may have gaps, and may also be in later epochs
     */
    record Session(int generation, boolean isOpen, int epoch, boolean isParallel) {
        /** Version 0.2 reads this bit as part of an epoch that does not exist, so it fails instead of skipping gaps. */
        private static final int PARALLEL_BIT = 1 << 30;

        private static final int GENERATION_SHIFT = 33;
        private static final int OPEN_SHIFT = 32;
        private static final int MAX_GENERATION = (1 << 30) - 1;

        static Session of(long value) {
            return value == ABSENT
                    ? new Session(0, false, 0, false)
                    : new Session(
                            (int) (value >>> GENERATION_SHIFT),
                            ((value >>> OPEN_SHIFT) & 1) == 1,
                            (int) value & ~PARALLEL_BIT,
                            (value & PARALLEL_BIT) != 0);
        }

        /** Encodes the session as {@code 30 bits generation | 1 bit open | 1 bit zero | 1 bit parallel | 30 bits epoch}. */
        long toValue() {
            return ((long) generation << GENERATION_SHIFT)
                    | (isOpen ? 1L << OPEN_SHIFT : 0)
                    | (isParallel ? PARALLEL_BIT : 0)
                    | Integer.toUnsignedLong(epoch);
        }

        Session nextGeneration() {
            return new Session(generation == MAX_GENERATION ? 1 : generation + 1, isOpen, epoch, isParallel);
        }

        Session opened(int newEpoch, boolean parallel) {
            return new Session(generation, true, newEpoch, parallel);
        }

        Session inEpoch(int newEpoch) {
            return new Session(generation, isOpen, newEpoch, isParallel);
        }

        Session closed() {
            return new Session(generation, false, epoch, false);
        }
    }

    private final LoopResources resources;
    private final StreamName stream;
    private final StreamName markStream;
    private final String producer;
    private final UUID numberId;
    private final UUID sessionId;

    // Initialized when the producer is claimed.
    private String segment = "";
    private long segmentId;
    private Session session = Session.of(ABSENT);
    private long number;

    private boolean isCancelled;

    /** The stream's only segment, if the entry is deferred. */
    private @Nullable StreamSegment onlySegment;

    ProducerEntry(LoopResources resources, StreamName stream, String producer) {
        this.resources = resources;
        this.stream = stream;
        this.markStream = new StreamName(stream.scope(), Names.markStream(stream.name()));
        this.producer = producer;
        this.numberId = id("number", producer);
        this.sessionId = id("session", producer);
    }

    /**
     * Returns the producer's writer ID for a segment. Each segment needs a distinct ID, because a connection routes all
     * appends of one writer to one segment.
     */
    UUID writerId(String segmentName) {
        return id("writer in " + segmentName, producer);
    }

    /**
     * Fetches the producer's last sequence number in a segment, which may be sealed. Fails with
     * {@link TruncatedException} if the segment was deleted.
     */
    Future<Long> lastSequenceIn(long id) {
        String name = SegmentOperations.nameOf(stream, id);
        return SegmentOperations.attribute(resources, name, writerId(name))
                .recover(cause -> Future.failedFuture(
                        cause instanceof NotFoundException
                                ? unknownOutcomeError("segment " + SegmentName.numberOf(id))
                                : cause));
    }

    /** Creates the error for a session that was left open in a segment or epoch that no longer exists. */
    TruncatedException unknownOutcomeError(String deleted) {
        return new TruncatedException(
                "cannot determine which events after sequence number " + number + " were stored: " + deleted
                        + " of stream " + stream + " has been deleted; use a new producer name",
                -1);
    }

    private static UUID id(String kind, String producer) {
        UUID id = UUID.nameUUIDFromBytes(
                ("headrace " + kind + " of producer " + producer).getBytes(StandardCharsets.UTF_8));
        return Names.isEphemeralProducer(producer) ? AttributeLifetime.ephemeral(id) : id;
    }

    /** Returns the most recently written or read session. */
    Session session() {
        return session;
    }

    long number() {
        return number;
    }

    /** Starts a session in the only segment that the stream has ever had, without storing it. */
    void defer(StreamSegment segment) {
        onlySegment = segment;
        session = session.opened(0, false);
    }

    /** Returns the segment to which a deferred entry applies, or null if the entry is not deferred. */
    @Nullable
    StreamSegment onlySegment() {
        return onlySegment;
    }

    boolean isEphemeral() {
        return Names.isEphemeralProducer(producer);
    }

    /** Returns whether any writer has claimed the entry. Fails if the stream of a deferred entry was deleted. */
    Future<Boolean> isClaimed() {
        return checkStream()
                .compose(exists -> locate())
                .compose(located -> read(sessionId))
                .map(found -> found != ABSENT);
    }

    /** Unlike a conflict, this makes a gateway's client repeat its events, since the other writer may be an abandoned one. */
    UnavailableException overtakenError() {
        return new UnavailableException(
                "producer " + producer + " on stream " + stream + " has another writer; create a new one");
    }

    /** Fences all other writers by incrementing the generation. Other session fields are unchanged. */
    Future<Void> claim() {
        return locate().compose(located -> incrementGeneration(MAX_ATTEMPTS)).compose(claimed -> readNumber());
    }

    private Future<Void> locate() {
        return resources
                .streams()
                .currentSegments(markStream)
                .recover(cause -> Future.failedFuture(
                        cause instanceof NotFoundException
                                ? new NotFoundException("stream " + stream + " does not exist", cause)
                                : cause))
                .compose(current -> {
                    if (current.isEmpty()) {
                        return Future.failedFuture(new NotFoundException("stream " + stream + " is being deleted"));
                    }
                    segmentId = current.get(0).id();
                    segment = SegmentOperations.nameOf(markStream, segmentId);
                    return Future.succeededFuture();
                });
    }

    /** Cancels a claim in progress, which would otherwise fence a newer writer. */
    void cancel() {
        isCancelled = true;
    }

    private Future<Void> incrementGeneration(int attempts) {
        return read(sessionId).compose(found -> {
            if (isCancelled) {
                return Future.failedFuture(ClientLoop.closedError());
            }
            Session next = Session.of(found).nextGeneration();
            // Require an explicit success, since another writer could have written the same value.
            return update(sessionId, next.toValue(), found).compose(done -> {
                if (done) {
                    session = next;
                    onlySegment = null;
                    return Future.succeededFuture();
                }
                return attempts > 1
                        ? incrementGeneration(attempts - 1)
                        : Future.failedFuture(new UnavailableException(
                                "failed to claim producer " + producer + ": too many concurrent writers"));
            });
        });
    }

    /**
     * Fails with {@link ConflictException} if this writer has been fenced. Uses a no-op write, because a stale segment
     * store can still serve reads but cannot write.
     */
    Future<Void> checkNotFenced() {
        if (onlySegment != null) {
            return Future.succeededFuture();
        }
        return update(sessionId, session.toValue(), session.toValue())
                .compose(done -> done ? Future.succeededFuture() : Future.failedFuture(fencedError()));
    }

    /**
     * Fails with {@link NotFoundException} if the stream was deleted, or with {@link RecreatedException} if it was also
     * recreated. The mark stream is deleted and recreated with it.
     */
    Future<Void> checkStream() {
        IdentityCalls identities = resources.streams().identities();
        if (onlySegment != null) {
            return identities.verify(stream, onlySegment.id());
        }
        return identities.verify(markStream, segmentId).recover(cause -> {
            if (cause instanceof RecreatedException) {
                return Future.failedFuture(new RecreatedException(stream));
            }
            return Future.failedFuture(
                    cause instanceof NotFoundException
                            ? new NotFoundException("stream " + stream + " was deleted", cause)
                            : cause);
        });
    }

    private Future<Void> readNumber() {
        return read(numberId)
                .compose(found -> update(numberId, found, found).compose(confirmed -> {
                    if (confirmed) {
                        number = found == ABSENT ? 0 : found;
                        return Future.succeededFuture();
                    }
                    return readNumber();
                }));
    }

    /** Records that all events up to the given sequence number are stored. */
    Future<Void> recordSequence(long stored) {
        if (stored <= number || onlySegment != null) {
            return Future.succeededFuture();
        }
        long expected = number == 0 ? ABSENT : number;
        return update(numberId, stored, expected).compose(done -> {
            if (done) {
                number = stored;
                return Future.succeededFuture();
            }
            // A previous writer may have recorded a lower, equally valid number.
            return readNumber().compose(read -> recordSequence(stored));
        });
    }

    /** Records that the events after the given sequence number were lost, so that they can be stored again. */
    Future<Void> rewind(long stored) {
        return checkNotFenced()
                .compose(checked -> update(numberId, stored == 0 ? ABSENT : stored, number))
                .compose(done -> readNumber());
    }

    /** Stores a new session with the same generation. */
    Future<Void> updateSession(Session next) {
        if (next.equals(session) || onlySegment != null) {
            return Future.succeededFuture();
        }
        return update(sessionId, next.toValue(), session.toValue())
                .compose(done -> done
                        ? Future.succeededFuture()
                        : read(sessionId)
                                .compose(found -> found == next.toValue()
                                        ? Future.<Void>succeededFuture()
                                        : Future.failedFuture(fencedError())))
                .onSuccess(updated -> session = next);
    }

    /**
     * Records that all events up to the given sequence number are stored and no later events exist. The next writer
     * then does not need to query the segments, which may have been deleted.
     */
    Future<Void> close(long stored) {
        return recordSequence(stored).compose(recorded -> updateSession(session.closed()));
    }

    ConflictException fencedError() {
        return new ConflictException("producer " + producer + " on stream " + stream + " was fenced by another writer");
    }

    private Future<Long> read(UUID attribute) {
        return SegmentOperations.attribute(resources, segment, attribute);
    }

    private Future<Boolean> update(UUID attribute, long value, long expected) {
        return SegmentOperations.updateAttribute(resources, segment, attribute, value, expected)
                .recover(cause -> cause instanceof NotFoundException
                        ? checkStream().compose(exists -> Future.failedFuture(cause))
                        : Future.failedFuture(cause));
    }
}
