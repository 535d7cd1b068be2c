/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableChange;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKey;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import io.headrace.codecs.flow.LruMap;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The tables of a {@link WatchHub}. */
public interface WatchSource {
    /** Looks up a table. The future completes on the event loop, after this call has returned. */
    Future<TableConfiguration> configuration(TableName table);

    /** See {@link KeyValueTable#watch}. Changes may be emitted on any thread. A null position requests a snapshot. */
    Flowable<TableChange<TableKey, byte[]>> watch(TableName table, TableRange range, @Nullable TablePosition from);

    /** Returns the tables of a client, for a hub on the given context. */
    static WatchSource of(HeadraceClient client, Context context) {
        return new WatchSource() {
            private static final int MAX_OPEN_TABLES = 256;

            // The watches that follow a lookup share the table's layout.
            private final Map<TableName, KeyValueTable<TableKey, byte[]>> tables = new LruMap<>(MAX_OPEN_TABLES);

            @Override
            public Future<TableConfiguration> configuration(TableName table) {
                return RxFutureAdapter.toFuture(context, client.administration().configuration(table))
                        .andThen(found -> tables.remove(table));
            }

            @Override
            public Flowable<TableChange<TableKey, byte[]>> watch(
                    TableName table, TableRange range, @Nullable TablePosition from) {
                KeyValueTable<TableKey, byte[]> opened = tables.computeIfAbsent(
                        table, name -> client.table(name, TableKeySerializer.bytes(), Serializers.bytes()));
                return from == null ? opened.watch(range) : opened.watch(range, from);
            }
        };
    }
}
