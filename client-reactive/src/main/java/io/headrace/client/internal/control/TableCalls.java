/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.Page;
import io.headrace.codecs.control.ContinuationToken;
import io.headrace.codecs.control.CreateKeyValueTableStatus;
import io.headrace.codecs.control.DeleteKVTableStatus;
import io.headrace.codecs.control.KVTablesInScopeRequest;
import io.headrace.codecs.control.KVTablesInScopeResponse;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.KeyValueTableConfigResponse;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.TableSegmentsRequest;
import io.headrace.codecs.control.TableSegmentsResponse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Controller calls for key-value tables. Confined to the event loop. */
public final class TableCalls {
    private final ControllerRpcClient controller;

    public TableCalls(ControllerRpcClient controller) {
        this.controller = controller;
    }

    /** Returns the message that describes a new table. */
    public static KeyValueTableConfig toProto(TableName table, TableConfiguration settings) {
        return KeyValueTableConfig.newBuilder()
                .setScope(table.scope())
                .setKvtName(table.name())
                .setPartitionCount(settings.partitions())
                .setPrimaryKeyLength(settings.primaryKeyBytes())
                .setSecondaryKeyLength(settings.secondaryKeyBytes())
                .setRolloverSizeBytes(settings.rolloverBytes())
                .build();
    }

    public Future<Boolean> create(TableName table, TableConfiguration settings) {
        return controller
                .call("createKeyValueTable", toProto(table, settings), CreateKeyValueTableStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case TABLE_EXISTS -> Future.succeededFuture(false);
                    case SCOPE_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("scope " + table.scope() + " does not exist"));
                    case INVALID_TABLE_NAME ->
                        Future.failedFuture(new RejectedException("invalid table name \"" + table.name() + "\""));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("create table " + table));
                });
    }

    public Future<Boolean> delete(TableName table) {
        return controller
                .call("deleteKeyValueTable", info(table), DeleteKVTableStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case TABLE_NOT_FOUND -> Future.succeededFuture(false);
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("delete table " + table));
                });
    }

    public Future<TableConfiguration> configuration(TableName table) {
        return describe(table).map(Description::settings);
    }

    /**
     * A table's settings, and what its server guarantees.
     *
     * @param deduplicatesUpdates false if a node may execute each attempt of an update, as Pravega and version 0.4.0 do
     */
    public record Description(TableConfiguration settings, boolean deduplicatesUpdates) {}

    public Future<Description> describe(TableName table) {
        return controller
                .call("getKeyValueTableConfiguration", info(table), KeyValueTableConfigResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS ->
                        Future.succeededFuture(
                                new Description(configuration(reply.getConfig()), reply.getDeduplicatesUpdates()));
                    case TABLE_NOT_FOUND -> Future.failedFuture(tableNotFound(table));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("describe table " + table));
                });
    }

    private static TableConfiguration configuration(KeyValueTableConfig config) {
        return TableConfiguration.of(
                        config.getPartitionCount(), config.getPrimaryKeyLength(), config.getSecondaryKeyLength())
                .withRolloverBytes(config.getRolloverSizeBytes());
    }

    public Future<Page<String, TableName>> list(String scope, String from) {
        KVTablesInScopeRequest request = KVTablesInScopeRequest.newBuilder()
                .setScope(ScopeInfo.newBuilder().setScope(scope))
                .setContinuationToken(ContinuationToken.newBuilder().setToken(from))
                .build();
        return controller
                .call("listKeyValueTablesInScope", request, KVTablesInScopeResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS ->
                        Future.succeededFuture(new Page<>(
                                reply.getKvtablesList().stream()
                                        .map(info -> new TableName(info.getScope(), info.getKvtName()))
                                        .toList(),
                                reply.getContinuationToken().getToken()));
                    case SCOPE_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("scope " + scope + " does not exist"));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("list tables in scope " + scope));
                });
    }

    /** Fetches a table's segments, which never change. */
    public Future<List<StreamSegment>> segments(TableName table) {
        return controller
                .call("getCurrentSegmentsKeyValueTable", info(table), SegmentRanges.getDefaultInstance())
                .map(ranges -> StreamMetadataCalls.segments(ranges.getSegmentRangesList()))
                .recover(cause ->
                        Future.failedFuture(cause instanceof NotFoundException ? tableNotFound(table) : cause));
    }

    private static NotFoundException tableNotFound(TableName table) {
        return new NotFoundException("table " + table + " does not exist");
    }

    static KeyValueTableInfo info(TableName table) {
        return KeyValueTableInfo.newBuilder()
                .setScope(table.scope())
                .setKvtName(table.name())
                .build();
    }

    /**
     * The table segments of a scope that belong to no key-value table.
     *
     * @param isUpgraded false if the server omits every name that a key-value table could have, as version 0.4.0 does
     */
    public record StandaloneSegments(List<String> names, boolean isUpgraded) {}

    /** Lists a scope's table segments that belong to no key-value table. Returns empty if the server cannot. */
    public Future<Optional<StandaloneSegments>> listStandaloneSegments(String scope) {
        return listStandaloneSegments(scope, new ArrayList<>())
                .map(Optional::of)
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause));
    }

    private Future<StandaloneSegments> listStandaloneSegments(String scope, List<String> found) {
        TableSegmentsRequest request = TableSegmentsRequest.newBuilder()
                .setScope(scope)
                .setAfter(found.isEmpty() ? "" : found.get(found.size() - 1))
                .build();
        return controller
                .call("listTableSegments", request, TableSegmentsResponse.getDefaultInstance())
                .compose(page -> {
                    found.addAll(page.getSegmentsList());
                    return page.getHasMore()
                            ? listStandaloneSegments(scope, found)
                            : Future.succeededFuture(new StandaloneSegments(found, page.getIsUpgraded()));
                });
    }
}
