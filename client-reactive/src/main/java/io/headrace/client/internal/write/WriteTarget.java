/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.EventFrames;
import io.vertx.core.Future;
import java.util.List;
import java.util.UUID;

/** The destination of a {@link StreamWriter}: the segments of a stream or of a transaction. */
interface WriteTarget {

    /** Fetches the initial segments. The result is empty if the target no longer accepts writes. */
    Future<List<StreamSegment>> segments();

    /** Returns the format in which events are stored. Valid once {@link #segments} has completed. */
    default StreamFormat format() {
        return StreamFormat.VALUES;
    }

    /** Returns the maximum size of an event's value and metadata, in bytes. */
    default int maxEventBytes() {
        return Integer.MAX_VALUE - EventFrames.HEADER_BYTES;
    }

    /** Returns the qualified name of the segment with the given ID. */
    String nameOf(long segmentId);

    /** Fetches the successors of a sealed segment. The result is empty if the target no longer accepts writes. */
    Future<List<StreamSegment>> successors(long segmentId);

    /** Creates the exception for writes to a target that no longer accepts them. */
    HeadraceException notWritableError();

    /**
     * Creates a target for the single segment of a byte stream, which ends when that segment is sealed. The segment
     * lookup fails with {@link ConflictException} if the stream has several segments.
     */
    static WriteTarget bytes(LoopResources resources, StreamName stream) {

        return new WriteTarget() {
            @Override
            public Future<List<StreamSegment>> segments() {
                return SegmentOperations.singleSegment(resources, stream).map(List::of);
            }

            @Override
            public String nameOf(long segmentId) {
                return SegmentOperations.nameOf(stream, segmentId);
            }

            @Override
            public Future<List<StreamSegment>> successors(long segmentId) {
                // The segment is either sealed or deleted together with its stream.
                return resources
                        .streams()
                        .identities()
                        .verify(stream, segmentId)
                        .map(List.of());
            }

            @Override
            public HeadraceException notWritableError() {
                return new SealedException("stream " + stream + " is sealed");
            }
        };
    }

    /**
     * Creates a target for a transaction. Its segments never change, so a sealed or deleted segment means that the
     * transaction is no longer open.
     */
    static WriteTarget transaction(StreamName stream, UUID id, List<StreamSegment> segments, StreamFormat format) {
        return new WriteTarget() {
            @Override
            public Future<List<StreamSegment>> segments() {
                return Future.succeededFuture(segments);
            }

            @Override
            public StreamFormat format() {
                return format;
            }

            @Override
            public int maxEventBytes() {
                return EventFrames.MAX_EVENT;
            }

            @Override
            public String nameOf(long segmentId) {
                return SegmentName.transactionSegment(SegmentOperations.nameOf(stream, segmentId), id);
            }

            @Override
            public Future<List<StreamSegment>> successors(long segmentId) {
                return Future.succeededFuture(List.of());
            }

            @Override
            public HeadraceException notWritableError() {
                return new ConflictException("transaction " + id + " on stream " + stream + " is no longer open");
            }
        };
    }
}
