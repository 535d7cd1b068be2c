/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.producer.ProducerEntry.Session;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.SegmentReply.SegmentAttributeUpdated;
import io.headrace.codecs.wire.SegmentRequest.UpdateSegmentAttribute;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Fences a producer's previous writers and recovers its last stored sequence number. Confined to the event loop. */
final class ProducerFencer {
    private final LoopResources resources;
    private final StreamName stream;
    private final ProducerEntry entry;
    private final List<Binding> bindings = new ArrayList<>();

    /** @param entry the producer entry, which must be claimed before {@link #recover} is called */
    ProducerFencer(LoopResources resources, StreamName stream, ProducerEntry entry) {
        this.resources = resources;
        this.stream = stream;
        this.entry = entry;
    }

    /**
     * Determines which events are stored. Fails if another writer has since claimed the producer, because that
     * writer may have bound the segments first.
     */
    Future<RecoveredSequence> recover() {
        Session session = entry.session();
        if (!session.isOpen()) {
            Future<Long> unrecorded =
                    entry.isEphemeral() && session.epoch() == 0 ? recoverDeferred() : Future.succeededFuture(0L);
            return unrecorded.map(highest -> RecoveredSequence.upTo(Math.max(highest, entry.number())));
        }
        return segmentsOf(session)
                .compose(this::bindAll)
                .compose(found -> entry.checkNotFenced()
                        .map(session.isParallel() ? found : RecoveredSequence.upTo(found.highest())));
    }

    /** Returns the last number that writers with a deferred entry have stored. An expired segment has none of their events left. */
    private Future<Long> recoverDeferred() {
        return resources
                .streams()
                .retainedEpoch(stream, 0)
                .map(first -> first.orElse(List.of()))
                .compose(first -> first.size() == 1 && StreamMetadataCalls.epochOf(first) == 0
                        ? confirmHighest(List.of(first.get(0).id()))
                        : Future.succeededFuture(0L))
                .compose(highest -> highest == 0
                        ? Future.succeededFuture(0L)
                        : entry.checkNotFenced().map(highest));
    }

    /** Fetches the segments that a session may have written to. */
    private Future<List<StreamSegment>> segmentsOf(Session session) {
        StreamMetadataCalls streams = resources.streams();
        return streams.head(stream)
                .compose(head -> streams.segmentsBetween(stream, head, Map.of()))
                .compose(all -> {
                    int last = session.isParallel() ? SegmentName.epochOf(Collections.max(all)) : 0;
                    List<Future<List<StreamSegment>>> epochs = IntStream.rangeClosed(
                                    session.epoch(), Math.max(session.epoch(), last))
                            .mapToObj(epoch -> segmentsOf(epoch, all))
                            .toList();
                    return Future.all(epochs)
                            .map(done -> epochs.stream()
                                    .flatMap(epoch -> epoch.result().stream())
                                    .distinct()
                                    .toList());
                });
    }

    /** Fetches the segments of an epoch, including truncated ones, which still have the producer's sequence numbers. */
    private Future<List<StreamSegment>> segmentsOf(int epoch, List<Long> all) {
        return resources.streams().retainedEpoch(stream, epoch).compose(retained -> {
            if (retained.isEmpty()) {
                return inferSegmentsOf(epoch, all);
            }
            return StreamMetadataCalls.epochOf(retained.get()) == epoch
                    ? Future.succeededFuture(retained.get())
                    : Future.failedFuture(entry.unknownOutcomeError("epoch " + epoch));
        });
    }

    /**
     * Serves Pravega, whose response is intended for transactions: its IDs contain the requested epoch
     * rather than each segment's creation epoch.
     */
    private Future<List<StreamSegment>> inferSegmentsOf(int epoch, List<Long> all) {
        return resources
                .streams()
                .epochSegments(stream, epoch)
                .map(reported -> reported.stream()
                        .map(segment -> new StreamSegment(originalId(segment.id(), all), segment.low(), segment.high()))
                        .toList());
    }

    /**
     * Returns a segment's actual ID: the newest ID with the same segment number and no later epoch. Falls back to
     * {@code reported} if no ID matches.
     */
    private static long originalId(long reported, List<Long> all) {
        return all.stream()
                .filter(id -> SegmentName.numberOf(id) == SegmentName.numberOf(reported) && id <= reported)
                .max(Comparator.naturalOrder())
                .orElse(reported);
    }

    /** Returns the producer's highest sequence number in the segments, or 0. Unlike a read, the result is never stale. */
    Future<Long> confirmHighest(List<Long> segments) {
        return bind(segments).map(numbers -> numbers.stream().reduce(0L, Math::max));
    }

    private Future<List<Long>> bind(List<Long> segments) {
        List<Binding> added = segments.stream().map(Binding::new).toList();
        bindings.addAll(added);
        return Future.all(added.stream().map(Binding::bind).toList()).map(all -> {
            bindings.removeAll(Set.copyOf(added));
            return all.<Long>list();
        });
    }

    private Future<RecoveredSequence> bindAll(List<StreamSegment> segments) {
        return bind(segments.stream().map(StreamSegment::id).toList()).map(numbers -> {
            Map<StreamSegment, Long> lastBySegment = new HashMap<>();
            for (int i = 0; i < segments.size(); i++) {
                lastBySegment.put(segments.get(i), numbers.get(i));
            }
            return new RecoveredSequence(entry.number(), lastBySegment);
        });
    }

    /** Fails all pending bindings. */
    void cancel(HeadraceException cause) {
        bindings.forEach(binding -> binding.onFailed(cause));
    }

    /** Binds the producer to one segment without appending, so that the segment store rejects previous bindings. */
    private final class Binding implements SegmentAppender.Handler<SegmentAppender.Append> {
        private final long id;
        private final String segment;
        private final SegmentAppender<SegmentAppender.Append> appender;
        private final Promise<Long> last = Promise.promise();

        Binding(long id) {
            this.id = id;
            this.segment = SegmentOperations.nameOf(stream, id);
            this.appender = new SegmentAppender<>(resources, segment, entry.writerId(segment), this);
        }

        /** Binds the producer and completes with its last sequence number in the segment. */
        Future<Long> bind() {
            appender.ensureReady();
            return last.future().onComplete(ignored -> appender.stop());
        }

        @Override
        public void onProgress() {
            appender.ensureReady();
        }

        /**
         * Confirms the sequence number with a write, because a stale segment store could report an old number but
         * cannot write. Uses the same store, since another writer could still be bound on a different one.
         */
        @Override
        public Future<Void> onSetUp(StoreConnection connection, long number) {
            return connection
                    .request(
                            request -> new UpdateSegmentAttribute(
                                    request,
                                    segment,
                                    entry.writerId(segment),
                                    number,
                                    number,
                                    resources.stores().token(segment)),
                            resources.options().deadline())
                    .compose(reply -> {
                        if (reply instanceof SegmentAttributeUpdated updated && updated.success()) {
                            last.tryComplete(number);
                        } else if (reply instanceof SegmentIsSealed) {
                            readNumber();
                        } else {
                            return Future.failedFuture(
                                    new UnavailableException("unexpected response from segment store: " + reply));
                        }
                        return Future.succeededFuture();
                    });
        }

        private void readNumber() {
            entry.lastSequenceIn(id).onComplete(last::tryComplete, last::tryFail);
        }

        @Override
        public void onDurable(SegmentAppender.Append append) {
            throw new IllegalStateException("unexpected append acknowledgement from segment " + segment);
        }

        @Override
        public void onSealed(HeadraceException cause) {
            readNumber();
        }

        @Override
        public void onFailed(HeadraceException cause) {
            last.tryFail(cause);
        }
    }
}
