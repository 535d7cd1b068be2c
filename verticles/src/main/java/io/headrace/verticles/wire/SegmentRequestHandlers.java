/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AdminRequest;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.MergedSource;
import io.headrace.codecs.wire.SegmentReply.SegmentAttribute;
import io.headrace.codecs.wire.SegmentReply.SegmentAttributeUpdated;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentDeleted;
import io.headrace.codecs.wire.SegmentReply.SegmentPolicyUpdated;
import io.headrace.codecs.wire.SegmentReply.SegmentSealed;
import io.headrace.codecs.wire.SegmentReply.SegmentTruncated;
import io.headrace.codecs.wire.SegmentReply.SegmentsBatchMerged;
import io.headrace.codecs.wire.SegmentReply.SegmentsMerged;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.SegmentRequest.CreateSegment;
import io.headrace.codecs.wire.SegmentRequest.CreateTransientSegment;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.GetSegmentAttribute;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
import io.headrace.codecs.wire.SegmentRequest.MergeSegmentsBatch;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.SegmentRequest.SealSegment;
import io.headrace.codecs.wire.SegmentRequest.TruncateSegment;
import io.headrace.codecs.wire.SegmentRequest.UpdateSegmentAttribute;
import io.headrace.codecs.wire.SegmentRequest.UpdateSegmentPolicy;
import io.headrace.codecs.wire.SessionAttribute;
import io.headrace.codecs.wire.WireFormatException;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.wire.StreamFormatLookup.Format;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** Translates segment requests other than appends into partition commands. */
final class SegmentRequestHandlers {
    /** Read length for requests that do not suggest one. */
    private static final int DEFAULT_READ_BYTES = 8;

    private static final int MAX_READ_BYTES = 2 << 20;

    private SegmentRequestHandlers() {}

    static void registerAll(WireCommandDispatcher dispatcher) {
        dispatcher.registerRequest(ReadSegment.class, SegmentRequestHandlers::read);
        dispatcher.registerRequest(GetStreamSegmentInfo.class, (connection, get) -> {
            SegmentCommand command = new SegmentCommand.GetInfo(get.segment());
            submit(connection, get, command, reply -> info(get, (SegmentReply.Info) reply));
        });
        dispatcher.registerRequest(CreateSegment.class, (connection, create) -> {
            SegmentCommand command = new SegmentCommand.Create(
                    create.segment(), create.scaleType(), create.targetRate(), create.rolloverSizeBytes());
            submit(connection, create, command, reply -> new SegmentCreated(create.requestId(), create.segment()));
        });
        dispatcher.registerRequest(CreateTransientSegment.class, (connection, create) -> {
            String name = SegmentName.transientSegment(create.segment(), create.writerId(), randomId());
            connection.flow().bindings().addTransient(name);
            SegmentCommand command = new SegmentCommand.CreateTransient(name, connection.id());
            submit(connection, create, command, reply -> new SegmentCreated(create.requestId(), name));
        });
        dispatcher.registerRequest(SealSegment.class, (connection, seal) -> {
            SegmentCommand command = new SegmentCommand.Seal(seal.segment());
            submit(connection, seal, command, reply -> new SegmentSealed(seal.requestId(), seal.segment()));
        });
        dispatcher.registerRequest(DeleteSegment.class, (connection, delete) -> {
            SegmentCommand command = new SegmentCommand.Delete(delete.segment());
            submit(connection, delete, command, reply -> {
                connection.flow().bindings().removeTransient(delete.segment());
                return new SegmentDeleted(delete.requestId(), delete.segment());
            });
        });
        dispatcher.registerRequest(
                TruncateSegment.class, unlessRecords(SegmentRequestHandlers::truncate, "truncate the stream"));
        dispatcher.registerRequest(UpdateSegmentPolicy.class, (connection, update) -> {
            SegmentCommand command =
                    new SegmentCommand.UpdatePolicy(update.segment(), update.scaleType(), update.targetRate());
            submit(
                    connection,
                    update,
                    command,
                    reply -> new SegmentPolicyUpdated(update.requestId(), update.segment()));
        });
        dispatcher.registerRequest(GetSegmentAttribute.class, (connection, get) -> {
            SegmentCommand command = attributeQuery(connection, get);
            submit(
                    connection,
                    get,
                    command,
                    reply -> new SegmentAttribute(get.requestId(), ((SegmentReply.Attribute) reply).value()));
        });
        dispatcher.registerRequest(UpdateSegmentAttribute.class, (connection, update) -> {
            SegmentCommand command = new SegmentCommand.UpdateAttribute(
                    update.segment(), update.attributeId(), update.newValue(), update.expectedValue());
            submit(connection, update, command, reply -> attributeUpdated(update.requestId(), reply));
        });
        dispatcher.registerRequest(
                MergeSegments.class,
                (connection, merge) -> connection.lookUpFormat(
                        merge.target(),
                        connection.accessFilter().token(merge),
                        decodedBytes(connection, merge),
                        format -> merge(connection, merge, format)));
        dispatcher.registerRequest(
                MergeSegmentsBatch.class, unlessRecords(SegmentRequestHandlers::mergeBatch, "commit a transaction"));
        dispatcher.registerRequest(AdminRequest.FlushToStorage.class, SegmentRequestHandlers::reject);
        dispatcher.registerRequest(AdminRequest.ListStorageChunks.class, SegmentRequestHandlers::reject);
    }

    /** A renewal that the node must not accept reads an absent attribute, so the member appends a heartbeat instead. */
    private static SegmentCommand attributeQuery(WireConnection connection, GetSegmentAttribute get) {
        return SessionAttribute.of(get.attributeId())
                .filter(lease -> SegmentName.isReaderGroupSegment(get.segment()))
                .filter(lease -> !lease.isRenewal() || connection.mayRenewSessions())
                .<SegmentCommand>map(lease -> lease.isRenewal()
                        ? new SegmentCommand.RenewSession(get.segment(), lease.session(), lease.timeoutMillis())
                        : new SegmentCommand.GetSessionLease(get.segment(), lease.session(), lease.timeoutMillis()))
                .orElseGet(() -> new SegmentCommand.GetAttribute(get.segment(), get.attributeId()));
    }

    /** Keeps a request that is unaware of event boundaries away from streams of records. */
    private static <R extends SegmentRequest> WireCommandDispatcher.Handler<R> unlessRecords(
            WireCommandDispatcher.Handler<R> handler, String remedy) {
        return (connection, request) -> connection.lookUpFormat(
                request.segment(),
                connection.accessFilter().token(request),
                decodedBytes(connection, request),
                format -> {
                    if (format == Format.RECORDS || format == Format.MIRRORED_RECORDS) {
                        String problem = "a stream of records does not allow "
                                + request.getClass().getSimpleName() + "; " + remedy + " instead";
                        connection.send(RejectionNotice.toReply(request.requestId(), request.segment(), problem));
                    } else {
                        handler.execute(connection, request);
                    }
                });
    }

    private static int decodedBytes(WireConnection connection, SegmentRequest request) {
        if (request instanceof MergeSegments merge) {
            return connection.decodedBytes(merge.attributeUpdates().size());
        }
        return connection.decodedBytes(
                request instanceof MergeSegmentsBatch batch ? batch.sources().size() : 0);
    }

    private static void reject(WireConnection connection, AdminRequest request) {
        throw new WireFormatException(request.getClass().getSimpleName() + " is not supported on this port");
    }

    private static void read(WireConnection connection, ReadSegment read) {
        int length =
                read.suggestedLength() <= 0 ? DEFAULT_READ_BYTES : Math.min(read.suggestedLength(), MAX_READ_BYTES);
        connection.submitRead(
                new SegmentCommand.Read(read.segment(), read.offset(), length, connection.id()),
                new PendingRead.OfSegment(connection, read));
    }

    private static void truncate(WireConnection connection, TruncateSegment truncate) {
        long id = truncate.requestId();
        String segment = truncate.segment();
        long offset = truncate.truncationOffset();
        connection.submit(
                new SegmentCommand.Truncate(segment, offset),
                new PendingRequest(connection, id, segment, offset, 0, reply -> new SegmentTruncated(id, segment)));
    }

    /** Merges one segment into another. Error replies name the source, even if the target is missing or sealed. */
    private static void merge(WireConnection connection, MergeSegments merge, Format format) {
        long id = merge.requestId();
        String target = merge.target();
        String source = merge.source();
        if (!areInSamePartition(connection, target, List.of(source))) {
            connection.send(invalidMergeError(id, source));
            return;
        }
        List<SegmentCommand.AttributeCondition> conditions = merge.attributeUpdates().stream()
                .map(update -> new SegmentCommand.AttributeCondition(
                        update.attributeId(), update.updateType(), update.newValue(), update.oldValue()))
                .toList();
        SegmentCommand.Merge command = new SegmentCommand.Merge(target, source, conditions);
        boolean mayUpdate = connection.accessFilter().mayUpdate(merge);
        boolean checksEvents = format.requiresEvents() || !mayUpdate;
        connection.submit(
                checksEvents
                        ? new InternalSegmentCommand.MergeEvents(command, mayUpdate || format == Format.VALUES)
                        : command,
                new PendingRequest(connection, id, source, -1, connection.decodedBytes(conditions.size()), reply -> {
                    if (reply instanceof SegmentReply.AttributeUpdated) {
                        return attributeUpdated(id, reply);
                    }
                    connection.flow().bindings().removeTransient(source);
                    return new SegmentsMerged(
                            id, target, source, lengths(reply, 1).get(0));
                }) {
                    @Override
                    void sendRejection(SegmentReply.Rejection rejection) {
                        if (checksEvents && rejection instanceof SegmentReply.BadArgument bad) {
                            connection.send(RejectionNotice.toReply(id, target, bad.message()));
                        } else {
                            super.sendRejection(rejection);
                        }
                    }
                });
    }

    private static void mergeBatch(WireConnection connection, MergeSegmentsBatch merge) {
        long id = merge.requestId();
        String target = merge.target();
        List<String> sources = merge.sources();
        if (!areInSamePartition(connection, target, sources)) {
            connection.send(invalidMergeError(id, target));
            return;
        }
        Function<SegmentReply, Reply> success = reply -> {
            List<Long> lengths = lengths(reply, sources.size());
            List<MergedSource> merged = new ArrayList<>(sources.size());
            for (int i = 0; i < sources.size(); i++) {
                merged.add(new MergedSource(sources.get(i), lengths.get(i)));
            }
            return new SegmentsBatchMerged(id, target, merged);
        };
        connection.submit(
                new SegmentCommand.MergeBatch(target, sources),
                new PendingRequest(connection, id, target, -1, connection.decodedBytes(sources.size()), success));
    }

    private static void submit(
            WireConnection connection,
            SegmentRequest request,
            SegmentCommand command,
            Function<SegmentReply, ? extends Reply> success) {
        connection.submit(
                command, new PendingRequest(connection, request.requestId(), request.segment(), -1, 0, success));
    }

    private static StreamSegmentInfo info(GetStreamSegmentInfo get, SegmentReply.Info info) {
        return new StreamSegmentInfo(
                get.requestId(),
                get.segment(),
                true,
                info.sealed(),
                false,
                info.lastModifiedMillis(),
                info.length(),
                info.startOffset());
    }

    private static SegmentAttributeUpdated attributeUpdated(long requestId, SegmentReply reply) {
        return new SegmentAttributeUpdated(requestId, ((SegmentReply.AttributeUpdated) reply).success());
    }

    private static List<Long> lengths(SegmentReply reply, int count) {
        List<Long> lengths = ((SegmentReply.Merged) reply).lengths();
        if (lengths.size() != count) {
            throw new IllegalStateException("expected " + count + " merge lengths, got " + lengths.size());
        }
        return lengths;
    }

    /**
     * Returns whether all segments are in the same partition, which is the case if their names differ only in epoch and
     * suffix.
     */
    private static boolean areInSamePartition(WireConnection connection, String target, List<String> sources) {
        int owner = connection.partitionOf(target);
        return sources.stream().allMatch(source -> connection.partitionOf(source) == owner);
    }

    private static ErrorMessage invalidMergeError(long requestId, String segment) {
        return new ErrorMessage(
                requestId,
                segment,
                "only segments of the same stream and segment number can be merged",
                ErrorMessage.ILLEGAL_ARGUMENT);
    }

    private static UUID randomId() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new UUID(random.nextLong(), random.nextLong());
    }
}
