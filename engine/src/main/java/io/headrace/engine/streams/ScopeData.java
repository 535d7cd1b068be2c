/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.GroupRow;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.Row.TableRow;
import io.headrace.engine.streams.api.ScopeConfiguration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A scope with its reader groups and tables. Modified only by {@link StreamsState}. */
final class ScopeData {
    ScopeRow row;
    Row.@Nullable ScopeConfigurationRow configurationRow;
    Row.@Nullable CombinedStreamRow combined;
    Row.@Nullable MirroredScopeRow mirrored;

    /** See {@link Row.RestoredScopeRow}. */
    boolean isRestored;

    /** The number of streams, including internal ones. */
    long allStreams;

    long userStreams;
    final NavigableMap<String, GroupRow> groups = new TreeMap<>();
    final NavigableMap<String, TableRow> tables = new TreeMap<>();

    final Map<String, Work> groupWork = new TreeMap<>();
    final Map<String, Work> tableWork = new TreeMap<>();

    @Nullable
    Work work;

    ScopeData(ScopeRow row) {
        this.row = row;
    }

    boolean isEmpty() {
        return allStreams == 0 && groups.isEmpty() && tables.isEmpty();
    }

    ScopeConfiguration configuration() {
        return configurationRow == null ? ScopeConfiguration.DEFAULT : configurationRow.configuration();
    }
}
