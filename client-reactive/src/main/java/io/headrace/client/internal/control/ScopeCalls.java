/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.CombinedStream;
import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.admin.ScopeDescription;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.Page;
import io.headrace.codecs.control.ContinuationToken;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.DeleteScopeStatus;
import io.headrace.codecs.control.DescribeScopeResponse;
import io.headrace.codecs.control.ExistsResponse;
import io.headrace.codecs.control.ScopeConfig;
import io.headrace.codecs.control.ScopeConfigured;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.codecs.control.StreamsInScopeRequest;
import io.headrace.codecs.control.StreamsInScopeResponse;
import io.headrace.codecs.control.StreamsInScopeWithTagRequest;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** Controller calls for managing scopes and listing their contents. Confined to the event loop. */
public final class ScopeCalls {
    private final ControllerRpcClient controller;

    public ScopeCalls(ControllerRpcClient controller) {
        this.controller = controller;
    }

    public Future<Boolean> create(String scope) {
        return controller
                .call("createScope", info(scope), CreateScopeStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case SCOPE_EXISTS -> Future.succeededFuture(false);
                    case INVALID_SCOPE_NAME ->
                        Future.failedFuture(new RejectedException(ClientErrors.invalidNameMessage(scope, "scope")));
                    default -> Future.failedFuture(unspecifiedFailure("create scope " + scope));
                });
    }

    public Future<Boolean> delete(String scope, boolean recursive) {
        return controller
                .call(
                        recursive ? "deleteScopeRecursive" : "deleteScope",
                        info(scope),
                        DeleteScopeStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case SCOPE_NOT_FOUND -> Future.succeededFuture(false);
                    case SCOPE_NOT_EMPTY ->
                        Future.failedFuture(new ConflictException("scope " + scope + " is not empty"));
                    default -> Future.failedFuture(unspecifiedFailure("delete scope " + scope));
                });
    }

    public static ScopeConfig toProto(String scope, ScopeConfiguration settings) {
        ScopeConfig.Builder config = ScopeConfig.newBuilder()
                .setScope(scope)
                .setDeleteEmptyMillis(settings.deleteEmptyAfter().toMillis())
                .setMaxStreams(settings.maxStreams());
        settings.createOnAppend()
                .ifPresent(streams -> config.setCreateOnAppend(StreamConfigConverter.toBuilder(streams)));
        settings.combinedStream()
                .ifPresent(stream ->
                        config.getCombinedStreamBuilder().setName(stream.name()).setSegments(stream.segments()));
        return config.build();
    }

    public Future<Void> configure(String scope, ScopeConfiguration settings) {
        ScopeConfig request = toProto(scope, settings);
        return controller
                .call("configureScope", request, ScopeConfigured.getDefaultInstance())
                .recover(cause -> translate(cause, scope))
                .compose(reply -> reply.getHasCombinedStream() == request.hasCombinedStream()
                        ? Future.succeededFuture()
                        : Future.failedFuture(
                                new RejectedException("the server has applied the other settings of scope " + scope
                                        + ", but does not support combined streams; upgrade it to 0.5.0")));
    }

    public Future<ScopeDescription> describe(String scope) {
        return controller
                .call("describeScope", info(scope), DescribeScopeResponse.getDefaultInstance())
                .recover(cause -> translate(cause, scope))
                .map(reply -> new ScopeDescription(fromProto(reply.getConfig()), reply.getStreams()));
    }

    /** Returns a scope's settings, preferring those that await a mirror's release. They are the defaults if the server has none. */
    public Future<ScopeConfiguration> settings(String scope) {
        return controller
                .call("describeScope", info(scope), DescribeScopeResponse.getDefaultInstance())
                .map(reply -> fromProto(reply.hasMirrored() ? reply.getMirrored() : reply.getConfig()))
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(ScopeConfiguration.defaults())
                        : translate(cause, scope));
    }

    public static ScopeConfiguration fromProto(ScopeConfig config) {
        return new ScopeConfiguration(
                config.hasCreateOnAppend()
                        ? Optional.of(StreamConfigConverter.fromProto(config.getCreateOnAppend()))
                        : Optional.empty(),
                Duration.ofMillis(config.getDeleteEmptyMillis()),
                config.getMaxStreams(),
                config.hasCombinedStream()
                        ? Optional.of(new CombinedStream(
                                config.getCombinedStream().getName(),
                                config.getCombinedStream().getSegments()))
                        : Optional.empty());
    }

    private static <T> Future<T> translate(Throwable cause, String scope) {
        if (GrpcStatusMapper.isUnimplemented(cause)) {
            return Future.failedFuture(new RejectedException(
                    "the server does not support scope settings; use a Headrace server", cause.getCause()));
        }
        return Future.failedFuture(
                cause instanceof NotFoundException
                        ? new NotFoundException("scope " + scope + " does not exist", cause)
                        : cause);
    }

    public Future<Boolean> exists(String scope) {
        return controller
                .call("checkScopeExists", info(scope), ExistsResponse.getDefaultInstance())
                .map(ExistsResponse::getExists);
    }

    /** Returns a scope's ID, if the server reports one. A scope that is being deleted counts as not found. */
    public Future<Optional<UUID>> id(String scope) {
        return controller
                .call("checkScopeExists", info(scope), ExistsResponse.getDefaultInstance())
                .map(reply -> {
                    if (!reply.getExists() || reply.getDeleting()) {
                        throw new NotFoundException(
                                "scope " + scope + (reply.getExists() ? " is being deleted" : " does not exist"));
                    }
                    return Optional.of(reply.getScopeId())
                            .filter(id -> !id.isEmpty())
                            .map(UUID::fromString);
                });
    }

    public Future<Page<String, String>> list(String from) {
        ScopesRequest request =
                ScopesRequest.newBuilder().setContinuationToken(token(from)).build();
        return controller
                .call("listScopes", request, ScopesResponse.getDefaultInstance())
                .map(reply -> new Page<>(
                        reply.getScopesList(), reply.getContinuationToken().getToken()));
    }

    public Future<Page<String, StreamName>> streams(String scope, String from) {
        return streams(StreamsInScopeRequest.newBuilder(), scope, from);
    }

    /** Lists streams by prefix. Pravega ignores the prefix, so the caller must also filter the names. */
    public Future<Page<String, StreamName>> streamsWithPrefix(String scope, String prefix, String from) {
        return streams(StreamsInScopeRequest.newBuilder().setPrefix(prefix), scope, from);
    }

    private Future<Page<String, StreamName>> streams(StreamsInScopeRequest.Builder request, String scope, String from) {
        request.setScope(info(scope)).setContinuationToken(token(from));
        return controller
                .call("listStreamsInScope", request.build(), StreamsInScopeResponse.getDefaultInstance())
                .compose(reply -> page(scope, reply));
    }

    public Future<Page<String, StreamName>> streamsWithTag(String scope, String tag, String from) {
        StreamsInScopeWithTagRequest request = StreamsInScopeWithTagRequest.newBuilder()
                .setScope(info(scope))
                .setTag(tag)
                .setContinuationToken(token(from))
                .build();
        return controller
                .call("listStreamsInScopeForTag", request, StreamsInScopeResponse.getDefaultInstance())
                .compose(reply -> page(scope, reply));
    }

    private static Future<Page<String, StreamName>> page(String scope, StreamsInScopeResponse reply) {
        return switch (reply.getStatus()) {
            case SUCCESS ->
                Future.succeededFuture(new Page<>(
                        reply.getStreamsList().stream()
                                .map(info -> new StreamName(info.getScope(), info.getStream()))
                                .toList(),
                        reply.getContinuationToken().getToken()));
            case SCOPE_NOT_FOUND -> Future.failedFuture(new NotFoundException("scope " + scope + " does not exist"));
            default -> Future.failedFuture(unspecifiedFailure("list streams in scope " + scope));
        };
    }

    static HeadraceException unspecifiedFailure(String operation) {
        return new UnavailableException("controller failed to " + operation + " (no reason given)");
    }

    private static ScopeInfo info(String scope) {
        return ScopeInfo.newBuilder().setScope(scope).build();
    }

    private static ContinuationToken token(String from) {
        return ContinuationToken.newBuilder().setToken(from).build();
    }
}
