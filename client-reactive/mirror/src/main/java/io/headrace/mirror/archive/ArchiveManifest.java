/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.GroupDefinition;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/** The metadata of an archive at one restore point. */
final class ArchiveManifest {
    final UUID mirror;
    final Set<String> scopes = new TreeSet<>();
    final Map<StreamName, StreamManifest> streams = new TreeMap<>(Comparator.comparing(StreamName::toString));

    /** Reader group configurations, keyed by the group's state stream. */
    final Map<StreamName, GroupDefinition> groups = new TreeMap<>(Comparator.comparing(StreamName::toString));

    final Map<TableName, TableConfiguration> tables = new TreeMap<>(Comparator.comparing(TableName::toString));

    /** All table segments by qualified name, including those of {@link #tables}. */
    final Map<String, TableSegmentManifest> tableSegments = new TreeMap<>();

    /** The names of the resources that the latest backup of their scope failed to copy. */
    final Set<String> incomplete = new TreeSet<>();

    /** The IDs that the scopes have on the source, where known. */
    final Map<String, UUID> scopeIds = new TreeMap<>();

    /** The settings of the scopes, unless they are the defaults. */
    final Map<String, ScopeConfiguration> scopeSettings = new TreeMap<>();

    ArchiveManifest(UUID mirror) {
        this.mirror = mirror;
    }

    /** Returns the names of a table's segments, which an archive numbers from 0. */
    static List<String> segmentsOf(TableName table, TableConfiguration settings) {
        return IntStream.range(0, settings.partitions())
                .mapToObj(id -> SegmentName.of(table.scope(), Names.tableStream(table.name()), id)
                        .qualified())
                .toList();
    }

    /** Adds an empty table, replacing any table of the same name. */
    void putTable(TableName table, TableConfiguration settings) {
        removeTable(table);
        tables.put(table, settings);
        int keyLength = settings.primaryKeyBytes() + settings.secondaryKeyBytes();
        segmentsOf(table, settings)
                .forEach(name -> tableSegments.put(name, new TableSegmentManifest(keyLength, List.of())));
    }

    void removeTable(TableName table) {
        TableConfiguration settings = tables.remove(table);
        if (settings != null) {
            segmentsOf(table, settings).forEach(tableSegments::remove);
        }
    }

    /** Replaces the entries of a table segment, if it exists. */
    void setPages(String segment, List<ArchiveDataFile> pages) {
        tableSegments.computeIfPresent(segment, (name, old) -> new TableSegmentManifest(old.keyLength(), pages));
    }

    /** Returns the names of the table segments that belong to no key-value table. */
    Set<String> standaloneTableSegments() {
        Set<String> names = new TreeSet<>(tableSegments.keySet());
        tables.forEach((table, settings) -> segmentsOf(table, settings).forEach(names::remove));
        return names;
    }

    /** Returns the names of all referenced data files. */
    Set<String> files() {
        Set<String> files = new HashSet<>();
        streams.values().forEach(stream -> files.addAll(stream.files()));
        tableSegments.values().forEach(segment -> segment.pages().forEach(page -> files.add(page.name())));
        return files;
    }
}
