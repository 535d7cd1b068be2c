/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.StreamName;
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
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Fences a producer's previous writers and recovers its last stored sequence number. Confined to the event loop. */
final class ProducerFencer {
    private final LoopResources resources;
    private final StreamName stream;
    private final ProducerEntry entry;
    private final List<Binding> bindings = new ArrayList<>();

    /** @param entry the producer entry, which must be claimed before {@link #recoverLastSequence} is called */
    ProducerFencer(LoopResources resources, StreamName stream, ProducerEntry entry) {
        this.resources = resources;
        this.stream = stream;
        this.entry = entry;
    }

    /**
     * Recovers the last stored sequence number. Fails if another writer has since claimed the producer, because that
     * writer may have bound the segments first.
     */
    Future<Long> recoverLastSequence() {
        Session session = entry.session();
        return session.isOpen()
                ? segmentsOf(session.epoch()).compose(this::maxSequence).compose(number -> entry.checkNotFenced()
                        .map(checked -> Math.max(entry.number(), number)))
                : Future.succeededFuture(entry.number());
    }

    /**
     * Fetches the segment IDs of an epoch. The controller's response is intended for transactions: its IDs contain the
     * requested epoch rather than each segment's creation epoch.
     */
    private Future<List<Long>> segmentsOf(int epoch) {
        StreamMetadataCalls streams = resources.streams();
        return streams.epochSegments(stream, epoch).compose(reported -> streams.head(stream)
                .compose(head -> streams.segmentsBetween(stream, head, Map.of()))
                .map(all -> reported.stream()
                        .map(segment -> originalId(segment.id(), all))
                        .toList()));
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

    private Future<Long> maxSequence(List<Long> segments) {
        segments.forEach(id -> bindings.add(new Binding(id)));
        return Future.all(bindings.stream().map(Binding::bind).toList())
                .map(all -> all.<Long>list().stream().reduce(SegmentAppender.NO_NUMBER, Math::max));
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
