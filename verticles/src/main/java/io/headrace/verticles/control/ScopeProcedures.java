/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;
import static io.headrace.verticles.control.Procedure.listing;

import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.DeleteScopeStatus;
import io.headrace.codecs.control.DescribeScopeResponse;
import io.headrace.codecs.control.ExistsResponse;
import io.headrace.codecs.control.MirrorScopeResponse;
import io.headrace.codecs.control.MirrorScopeStep;
import io.headrace.codecs.control.ScopeConfig;
import io.headrace.codecs.control.ScopeConfigured;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.StreamsInScopeRequest;
import io.headrace.codecs.control.StreamsInScopeResponse;
import io.headrace.codecs.control.StreamsInScopeWithTagRequest;
import io.headrace.codecs.name.NameRange;
import io.headrace.engine.streams.api.CombinedStream;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Resource;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Procedures for scopes and their contents. */
final class ScopeProcedures {
    private ScopeProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target) {
        ScopeInfo scope = ScopeInfo.getDefaultInstance();
        return List.of(
                command(
                        target,
                        "createScope",
                        scope,
                        CreateScopeStatus.getDefaultInstance(),
                        request -> new StreamCommand.CreateScope(request.getScope()),
                        StreamReply.CreateScopeStatus.class,
                        (request, status) -> CreateScopeStatus.newBuilder()
                                .setStatus(CreateScopeStatus.Status.valueOf(status.name()))
                                .build()),
                command(
                        target,
                        "deleteScope",
                        scope,
                        DeleteScopeStatus.getDefaultInstance(),
                        request -> new StreamCommand.DeleteScope(request.getScope()),
                        StreamReply.DeleteScopeStatus.class,
                        (request, status) -> toDeleteStatus(status)),
                command(
                        target,
                        "deleteScopeRecursive",
                        scope,
                        DeleteScopeStatus.getDefaultInstance(),
                        request -> new StreamCommand.DeleteScopeRecursive(request.getScope()),
                        StreamReply.DeleteScopeStatus.class,
                        (request, status) -> toDeleteStatus(status)),
                command(
                        target,
                        "checkScopeExists",
                        scope,
                        ExistsResponse.getDefaultInstance(),
                        request -> new StreamCommand.CheckScopeExists(request.getScope()),
                        StreamReply.Exists.class,
                        (request, reply) -> ExistsResponse.newBuilder()
                                .setExists(reply.exists())
                                .setScopeId(Objects.toString(reply.scopeId(), ""))
                                .setDeleting(reply.deleting())
                                .build()),
                command(
                        target,
                        "configureScope",
                        ScopeConfig.getDefaultInstance(),
                        ScopeConfigured.getDefaultInstance(),
                        ScopeProcedures::toCommand,
                        StreamReply.Accepted.class,
                        (request, reply) -> ScopeConfigured.newBuilder()
                                .setHasCombinedStream(request.hasCombinedStream())
                                .build()),
                command(
                        target,
                        "mirrorScope",
                        MirrorScopeStep.getDefaultInstance(),
                        MirrorScopeResponse.getDefaultInstance(),
                        ScopeProcedures::toCommand,
                        StreamReply.ScopeMirrored.class,
                        (request, reply) -> MirrorScopeResponse.newBuilder()
                                .setLacksCombinedStream(reply.lacksCombinedStream())
                                .build()),
                command(
                        target,
                        "describeScope",
                        scope,
                        DescribeScopeResponse.getDefaultInstance(),
                        request -> new StreamCommand.DescribeScope(request.getScope()),
                        StreamReply.ScopeDescription.class,
                        ScopeProcedures::toDescription),
                listing(
                        target,
                        "listStreamsInScope",
                        StreamsInScopeRequest.getDefaultInstance(),
                        StreamsInScopeResponse.getDefaultInstance(),
                        request -> FromProto.token(request.getContinuationToken()),
                        request -> request.hasPrefix() ? NameRange.of(request.getPrefix()) : NameRange.ALL,
                        (request, token) -> new StreamCommand.ListStreams(
                                request.getScope().getScope(), token, StreamCommand.MAX_PAGE_SIZE),
                        (request, stream) -> revealedBy(request.getScope().getScope(), stream),
                        (request, page) -> toStreamsResponse(request.getScope().getScope(), page)),
                listing(
                        target,
                        "listStreamsInScopeForTag",
                        StreamsInScopeWithTagRequest.getDefaultInstance(),
                        StreamsInScopeResponse.getDefaultInstance(),
                        request -> FromProto.token(request.getContinuationToken()),
                        request -> NameRange.ALL,
                        (request, token) -> new StreamCommand.ListStreamsForTag(
                                request.getScope().getScope(), request.getTag(), token, StreamCommand.MAX_PAGE_SIZE),
                        (request, stream) -> revealedBy(request.getScope().getScope(), stream),
                        (request, page) -> toStreamsResponse(request.getScope().getScope(), page)));
    }

    /** Pravega lists a stream by its own name, but the name of an internal stream also reveals its group or parent. */
    private static List<Resource> revealedBy(String scope, String stream) {
        return List.of(Resource.stream(scope, stream), Resource.resolveStream(scope, stream));
    }

    private static DeleteScopeStatus toDeleteStatus(StreamReply.DeleteScopeStatus status) {
        return DeleteScopeStatus.newBuilder()
                .setStatus(DeleteScopeStatus.Status.valueOf(status.name()))
                .build();
    }

    private static StreamsInScopeResponse toStreamsResponse(String scope, StreamReply.NamePage page) {
        StreamsInScopeResponse.Builder response = StreamsInScopeResponse.newBuilder()
                .setStatus(StreamsInScopeResponse.Status.valueOf(page.status().name()))
                .setContinuationToken(ToProto.token(page.token()));
        page.names().forEach(name -> response.addStreams(ToProto.info(new StreamName(scope, name))));
        return response.build();
    }

    private static StreamCommand toCommand(ScopeConfig request) {
        return StreamCommand.configureScope(request.getScope(), settingsOf(request), combinedStreamOf(request));
    }

    private static StreamCommand toCommand(MirrorScopeStep request) {
        ScopeConfig config = request.getConfig();
        UUID mirror = MirrorProcedures.parseId(request.getMirror());
        return request.getRelease()
                ? new StreamCommand.ReleaseScope(config.getScope(), mirror, request.getIsRecovery())
                : new StreamCommand.MirrorScope(
                        config.getScope(), mirror, settingsOf(config), combinedStreamOf(config));
    }

    private static ScopeConfiguration settingsOf(ScopeConfig config) {
        return new ScopeConfiguration(
                config.hasCreateOnAppend() ? FromProto.configuration(config.getCreateOnAppend()) : null,
                config.getDeleteEmptyMillis(),
                config.getMaxStreams());
    }

    private static @Nullable CombinedStream combinedStreamOf(ScopeConfig config) {
        return config.hasCombinedStream()
                ? new CombinedStream(
                        config.getCombinedStream().getName(),
                        config.getCombinedStream().getSegments())
                : null;
    }

    private static DescribeScopeResponse toDescription(ScopeInfo request, StreamReply.ScopeDescription reply) {
        DescribeScopeResponse.Builder response = DescribeScopeResponse.newBuilder()
                .setConfig(toProto(request.getScope(), reply.configuration(), reply.combined()))
                .setStreams(reply.streams());
        StreamReply.MirroredSettings mirrored = reply.mirrored();
        if (mirrored != null) {
            response.setMirrored(toProto(request.getScope(), mirrored.configuration(), mirrored.combined()));
        }
        return response.build();
    }

    private static ScopeConfig toProto(String scope, ScopeConfiguration settings, @Nullable CombinedStream combined) {
        ScopeConfig.Builder config = ScopeConfig.newBuilder()
                .setScope(scope)
                .setDeleteEmptyMillis(settings.deleteEmptyMillis())
                .setMaxStreams(settings.maxStreams());
        StreamConfiguration streams = settings.createOnAppend();
        if (streams != null) {
            config.setCreateOnAppend(ToProto.configuration(new StreamName("", ""), streams).toBuilder()
                    .clearStreamInfo());
        }
        if (combined != null) {
            config.getCombinedStreamBuilder().setName(combined.name()).setSegments(combined.segments());
        }
        return config.build();
    }
}
