/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.client.NotFoundException;
import io.headrace.client.spi.LocalController;
import io.headrace.codecs.control.OpenStreamRequest;
import io.headrace.codecs.control.OpenedStream;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.Authorizer;
import io.headrace.security.Level;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.quota.AppendStreamCreator;
import io.headrace.verticles.quota.StreamQuota;
import io.vertx.core.Future;
import io.vertx.grpc.common.GrpcStatus;
import org.jspecify.annotations.Nullable;

/** Serves {@code openStream}, which replaces the four calls, or seven with a creation, that precede a writer's first append. Thread-safe. */
final class OpenStreamHandler implements Procedure.Body<OpenStreamRequest, OpenedStream>, LocalController {
    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final EndpointDirectory directory;
    private final AppendStreamCreator creator;
    private final AccessService access;
    private final Authorizer authorizer;

    OpenStreamHandler(
            PartitionRouter<StreamCommand, StreamReply> streams,
            EndpointDirectory directory,
            AccessService access,
            Authorizer authorizer) {
        this.streams = streams;
        this.directory = directory;
        this.creator = new AppendStreamCreator(streams, access, authorizer);
        this.access = access;
        this.authorizer = authorizer;
    }

    @Override
    public Future<byte[]> openStream(io.headrace.client.StreamName name, @Nullable String authorization) {
        StreamName stream = new StreamName(name.scope(), name.name());
        return Future.fromCompletionStage(access.authenticate(authorization)).compose(caller -> {
            if (!authorizer.isAllowed(caller, Operation.LOCATE_SEGMENTS.on(name.scope(), name.name()))) {
                return Future.failedFuture("permission denied");
            }
            return lookUp(stream, ToProto.info(stream))
                    .compose(
                            opened -> addStore(stream, opened),
                            cause -> Future.failedFuture(
                                    isMissing(cause)
                                            ? new NotFoundException(String.valueOf(cause.getMessage()))
                                            : cause))
                    .map(opened -> opened.setDelegationToken(
                                    authorizer.issueStoreToken(caller, name.scope(), name.name(), Level.READ_UPDATE))
                            .build()
                            .toByteArray());
        });
    }

    private static boolean isMissing(Throwable cause) {
        return cause instanceof LookupException failed && failed.status == GrpcStatus.NOT_FOUND;
    }

    @Override
    public void call(OpenStreamRequest request, Principal caller, CallResponder<OpenedStream> responder) {
        StreamInfo info = request.getStreamInfo();
        StreamName stream = FromProto.stream(info);
        lookUp(stream, info)
                .recover(cause -> isMissing(cause) && request.getCreate() && mayCreate(caller, stream)
                        ? creator.create(responder.origin(), caller, stream.scope(), stream.stream())
                                .compose(created -> lookUp(stream, info), refused -> Future.failedFuture(cause))
                        : Future.failedFuture(cause))
                .compose(opened -> addStore(stream, opened))
                .onComplete(
                        opened -> responder.succeed(opened::build),
                        cause -> responder.fail(
                                cause instanceof LookupException failed ? failed.status : GrpcStatus.UNAVAILABLE,
                                String.valueOf(cause.getMessage())));
    }

    /** A denial is left to {@code createStreamOnAppend}, which audits and explains it. */
    private boolean mayCreate(Principal caller, StreamName stream) {
        return authorizer.isAllowed(caller, Operation.APPEND_STREAM.on(stream.scope(), stream.stream()))
                && authorizer.isAllowed(caller, Action.createStream(stream.scope(), stream.stream()));
    }

    private Future<OpenedStream.Builder> lookUp(StreamName stream, StreamInfo info) {
        // Both replies usually wait for the same frame.
        Future<StreamReply.Segments> segments =
                submit(new StreamCommand.GetCurrentSegments(stream), StreamReply.Segments.class);
        Future<StreamReply.Configuration> configuration =
                submit(new StreamCommand.GetStreamConfiguration(stream), StreamReply.Configuration.class);
        return segments.compose(current -> configuration.map(found -> OpenedStream.newBuilder()
                .setConfiguration(ToProto.configuration(found))
                .addAllSegments(ToProto.ranges(info, current.segments()).getSegmentRangesList())
                .setUpgraded(streams.featureLevel().supports(FeatureLevel.V0_5))));
    }

    private Future<OpenedStream.Builder> addStore(StreamName stream, OpenedStream.Builder opened) {
        if (opened.getSegmentsCount() != 1) {
            return Future.succeededFuture(opened);
        }
        long id = opened.getSegments(0).getSegmentId().getSegmentId();
        return Future.fromCompletionStage(directory.storeOf(
                        SegmentName.of(stream.scope(), stream.stream(), id).qualified()))
                .map(store -> store.map(SegmentProcedures::toNodeUri)
                        .map(opened::setStore)
                        .orElse(opened));
    }

    private <R extends StreamReply> Future<R> submit(StreamCommand command, Class<R> expected) {
        return StreamQuota.submit(streams, command)
                .compose(reply -> reply instanceof StreamReply.Failed failed
                        ? Future.failedFuture(new LookupException(failed))
                        : Future.succeededFuture(expected.cast(reply)));
    }

    /** A partition's rejection. It has no stack trace, because every new stream causes one. */
    private static final class LookupException extends Exception {
        private static final long serialVersionUID = 1L;

        private final GrpcStatus status;

        LookupException(StreamReply.Failed reply) {
            super(reply.message(), null, false, false);
            this.status = GrpcStatus.valueOf(reply.code().name());
        }
    }
}
