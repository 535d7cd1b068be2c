/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import com.google.protobuf.Message;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableName;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Looks up the identity of streams and tables. This is the client's only means of detecting recreation. Pravega
 * has no IDs, so its first segment number is taken from the first epoch. Results are not cached.
 * Confined to the event loop.
 */
public final class IdentityCalls {
    private final StreamMetadataCalls streams;

    /** Whether the server has returned an ID, and is therefore not Pravega. */
    private boolean hasReceivedId;

    IdentityCalls(StreamMetadataCalls streams) {
        this.streams = streams;
    }

    /** Fetches a stream's identity. Fails with {@link NotFoundException} if the stream does not exist. */
    public Future<StreamIdentity> of(StreamName stream) {
        return fetch("getStreamIdentity", StreamMetadataCalls.toProto(stream), () -> probe(stream))
                .recover(cause -> StreamMetadataCalls.translateNotFound(cause, stream));
    }

    /**
     * Fetches a table's identity. Fails with {@link NotFoundException} if the table does not exist. Pravega reuses the
     * segment numbers of a deleted table, so its tables always have the same identity.
     */
    public Future<StreamIdentity> of(TableName table) {
        return fetch(
                "getKeyValueTableIdentity",
                TableCalls.info(table),
                () -> new TableCalls(streams.controller()).segments(table).map(IdentityCalls::ids));
    }

    /**
     * Verifies that the stream to which a segment belongs still exists. Fails with {@link RecreatedException} if another
     * stream has taken its name, or with {@link NotFoundException} if none has.
     */
    public Future<Void> verify(StreamName stream, long segmentId) {
        return of(stream).transform(identity -> {
            if (identity.failed()) {
                return Future.failedFuture(
                        identity.cause() instanceof NotFoundException
                                ? new NotFoundException("stream " + stream + " was deleted", identity.cause())
                                : identity.cause());
            }
            return identity.result().isFormerSegment(segmentId)
                    ? Future.failedFuture(new RecreatedException(stream))
                    : Future.succeededFuture();
        });
    }

    boolean hasReceivedId() {
        return hasReceivedId;
    }

    /** @param probe supplies the IDs of the first segments if the server does not return an identity */
    private Future<StreamIdentity> fetch(String method, Message request, Supplier<Future<Collection<Long>>> probe) {
        var unknown = io.headrace.codecs.control.StreamIdentity.getDefaultInstance();
        return streams.controller()
                .call(method, request, unknown)
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(unknown)
                        : Future.failedFuture(cause))
                .compose(reply -> {
                    if (reply.getId().isEmpty()) {
                        return probe.get().map(IdentityCalls::withoutId);
                    }
                    hasReceivedId = true;
                    return Future.succeededFuture(new StreamIdentity(
                            Optional.of(UUID.fromString(reply.getId())), reply.getFirstSegmentNumber()));
                });
    }

    /**
     * Fetches the IDs of a stream's first segments. Listing an epoch requires write permission. Without it, the head
     * serves instead until the first epoch is truncated; after that, no segment is attributed to a deleted stream.
     */
    private Future<Collection<Long>> probe(StreamName stream) {
        return streams.epochSegments(stream, 0)
                .map(IdentityCalls::ids)
                .recover(cause -> cause instanceof RejectedException
                        ? streams.head(stream)
                                .map(head -> head.keySet().stream().allMatch(id -> SegmentName.epochOf(id) == 0)
                                        ? head.keySet()
                                        : List.<Long>of())
                        : Future.failedFuture(cause));
    }

    private static Collection<Long> ids(List<StreamSegment> segments) {
        return segments.stream().map(StreamSegment::id).toList();
    }

    private static StreamIdentity withoutId(Collection<Long> firstSegments) {
        return new StreamIdentity(
                Optional.empty(),
                firstSegments.stream().mapToInt(SegmentName::numberOf).min().orElse(0));
    }
}
