/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;

/**
 * Finds invalid events in the segments of a partition, and records them as damage. A stream of values is checked only on
 * request, because it may be a byte stream. So is the search for nested events, because any producer can
 * write such a value, and would then stop all readers at the next verification. Thread-safe.
 */
public final class EventVerifier {
    /**
     * The position of a verification.
     *
     * @param segmentId 0 at the start and at the end of the partition
     * @param segment the name of a segment that is being walked, or empty if it must be looked up
     */
    record Position(long segmentId, long offset, String segment, long nextId) {
        static Position of(long segmentId, long offset) {
            return new Position(segmentId, offset, "", 0);
        }
    }

    /**
     * The segments to walk. Transactions must be walked first: a commit keeps their marks, and the pass over the streams covers
     * those that committed too early.
     *
     * @param namedStreams the streams that the operator has named, as {@code scope/stream}, each with its search
     * @param isTransactions selects the segments of open transactions instead of those of the streams
     */
    record Selection(Map<String, Search> namedStreams, boolean isTransactions) {}

    private final ChunkVerificationClient segments;
    private final PartitionRouter<StreamCommand, StreamReply> streams;

    public EventVerifier(ChunkVerificationClient segments, PartitionRouter<StreamCommand, StreamReply> streams) {
        this.segments = segments;
        this.streams = streams;
    }

    boolean isSupported() {
        return streams.featureLevel().supports(FeatureLevel.V0_5);
    }

    Future<Position> step(String partition, Position from, Selection selection) {
        if (from.segmentId == 0) {
            return segments.verify(partition, 0, 0).map(first -> Position.of(first.segmentId(), 0));
        }
        if (!from.segment.isEmpty()) {
            return walk(from, selection);
        }
        return segments.list(partition, from.segmentId)
                .compose(listed -> holdsEvents(listed.name(), selection)
                        .compose(isChecked -> isChecked
                                ? walk(
                                        new Position(from.segmentId, from.offset, listed.name(), listed.nextId()),
                                        selection)
                                : Future.succeededFuture(Position.of(listed.nextId(), 0))));
    }

    private Future<Position> walk(Position from, Selection selection) {
        Search search = selection.namedStreams.getOrDefault(
                SegmentName.parse(from.segment).orElseThrow().scopedStream(), Search.NONE);
        Future<Position> nextSegment = Future.succeededFuture(Position.of(from.nextId, 0));
        return segments.submit(
                        new SegmentCommand.WalkEvents(from.segment, from.offset, Long.MAX_VALUE, search),
                        SegmentReply.EventsWalked.class)
                .compose(step -> {
                    Position next = new Position(from.segmentId, step.resumeOffset(), from.segment, from.nextId);
                    return switch (step.outcome()) {
                        case MORE -> Future.succeededFuture(next);
                        case INVALID_EVENT ->
                            segments.submit(
                                            new SegmentCommand.MarkInvalidEvent(
                                                    from.segment, step.offset(), step.resumeOffset()),
                                            SegmentReply.Ok.class)
                                    .map(next);
                        case FINISHED, INSIDE_EVENT -> nextSegment;
                    };
                })
                .recover(cause -> cause instanceof ProblemException problem && problem.status() == 404
                        ? nextSegment
                        : Future.failedFuture(cause));
    }

    private Future<Boolean> holdsEvents(String segment, Selection selection) {
        SegmentName name = SegmentName.parse(segment).orElse(null);
        if (name == null
                || SegmentName.isTransientSegment(segment)
                || SegmentName.isTransactionSegment(segment) != selection.isTransactions) {
            return Future.succeededFuture(false);
        }
        if (selection.namedStreams.containsKey(name.scopedStream())) {
            return Future.succeededFuture(true);
        }
        Promise<Boolean> result = Promise.promise();
        streams.submit(
                name.scope(),
                new StreamCommand.GetStreamConfiguration(new StreamName(name.scope(), name.stream())),
                new ReplyTo<StreamReply>() {
                    @Override
                    public void reply(StreamReply reply) {
                        if (reply instanceof StreamReply.Failed failed && failed.code() != StreamReply.Code.NOT_FOUND) {
                            lost(failed.message());
                        } else {
                            result.complete(reply instanceof StreamReply.Configuration found
                                    && found.configuration().storesRecords());
                        }
                    }

                    @Override
                    public void lost(String reason) {
                        result.fail(new ProblemException(503, reason));
                    }
                });
        return result.future();
    }
}
