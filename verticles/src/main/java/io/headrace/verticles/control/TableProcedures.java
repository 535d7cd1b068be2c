/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;
import static io.headrace.verticles.control.Procedure.listing;

import io.headrace.codecs.control.CreateKeyValueTableStatus;
import io.headrace.codecs.control.DeleteKVTableStatus;
import io.headrace.codecs.control.KVTablesInScopeRequest;
import io.headrace.codecs.control.KVTablesInScopeResponse;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.KeyValueTableConfigResponse;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.StreamIdentity;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.name.NameRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Resource;
import io.headrace.verticles.host.FeatureLevel;
import java.util.List;
import java.util.function.Supplier;

/** Procedures for key-value tables. */
final class TableProcedures {
    private TableProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target, Supplier<FeatureLevel> featureLevel) {
        KeyValueTableInfo table = KeyValueTableInfo.getDefaultInstance();
        return List.of(
                command(
                        target,
                        "createKeyValueTable",
                        KeyValueTableConfig.getDefaultInstance(),
                        CreateKeyValueTableStatus.getDefaultInstance(),
                        request -> new StreamCommand.CreateTable(
                                request.getScope(), request.getKvtName(), FromProto.table(request)),
                        StreamReply.CreateTableStatus.class,
                        (request, status) -> CreateKeyValueTableStatus.newBuilder()
                                .setStatus(CreateKeyValueTableStatus.Status.valueOf(status.name()))
                                .build()),
                command(
                        target,
                        "getCurrentSegmentsKeyValueTable",
                        table,
                        SegmentRanges.getDefaultInstance(),
                        request -> new StreamCommand.GetTableSegments(request.getScope(), request.getKvtName()),
                        StreamReply.Segments.class,
                        (request, reply) -> ToProto.ranges(
                                StreamInfo.newBuilder()
                                        .setScope(request.getScope())
                                        .setStream(request.getKvtName())
                                        .build(),
                                reply.segments())),
                listing(
                        target,
                        "listKeyValueTablesInScope",
                        KVTablesInScopeRequest.getDefaultInstance(),
                        KVTablesInScopeResponse.getDefaultInstance(),
                        request -> FromProto.token(request.getContinuationToken()),
                        request -> NameRange.ALL,
                        (request, token) -> new StreamCommand.ListTables(
                                request.getScope().getScope(), token, StreamCommand.MAX_PAGE_SIZE),
                        (request, name) ->
                                List.of(Resource.table(request.getScope().getScope(), name)),
                        TableProcedures::toListResponse),
                command(
                        target,
                        "getKeyValueTableConfiguration",
                        table,
                        KeyValueTableConfigResponse.getDefaultInstance(),
                        request -> new StreamCommand.GetTableConfiguration(request.getScope(), request.getKvtName()),
                        StreamReply.Table.class,
                        (request, reply) -> KeyValueTableConfigResponse.newBuilder()
                                .setStatus(KeyValueTableConfigResponse.Status.valueOf(
                                        reply.status().name()))
                                .setConfig(
                                        ToProto.table(request.getScope(), request.getKvtName(), reply.configuration()))
                                .setDeduplicatesUpdates(featureLevel.get().supports(FeatureLevel.V0_5))
                                .build()),
                command(
                        target,
                        "getKeyValueTableIdentity",
                        table,
                        StreamIdentity.getDefaultInstance(),
                        request -> new StreamCommand.GetTableConfiguration(request.getScope(), request.getKvtName()),
                        StreamReply.Table.class,
                        (request, reply) -> ToProto.identity(reply.identity())),
                command(
                        target,
                        "deleteKeyValueTable",
                        table,
                        DeleteKVTableStatus.getDefaultInstance(),
                        request -> new StreamCommand.DeleteTable(request.getScope(), request.getKvtName()),
                        StreamReply.DeleteTableStatus.class,
                        (request, status) -> DeleteKVTableStatus.newBuilder()
                                .setStatus(DeleteKVTableStatus.Status.valueOf(status.name()))
                                .build()));
    }

    private static KVTablesInScopeResponse toListResponse(KVTablesInScopeRequest request, StreamReply.NamePage page) {
        KVTablesInScopeResponse.Builder response = KVTablesInScopeResponse.newBuilder()
                .setStatus(KVTablesInScopeResponse.Status.valueOf(page.status().name()))
                .setContinuationToken(ToProto.token(page.token()));
        page.names()
                .forEach(name -> response.addKvtablesBuilder()
                        .setScope(request.getScope().getScope())
                        .setKvtName(name));
        return response.build();
    }
}
