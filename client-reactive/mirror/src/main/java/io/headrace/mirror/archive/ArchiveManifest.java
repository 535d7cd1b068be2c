/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.spi.mirror.GroupDefinition;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** The metadata of an archive at one restore point. */
final class ArchiveManifest {
    final UUID mirror;
    final Set<String> scopes = new TreeSet<>();
    final Map<StreamName, StreamManifest> streams = new TreeMap<>(Comparator.comparing(StreamName::toString));

    /** Reader group configurations, keyed by the group's state stream. */
    final Map<StreamName, GroupDefinition> groups = new TreeMap<>(Comparator.comparing(StreamName::toString));

    final Map<TableName, TableManifest> tables = new TreeMap<>(Comparator.comparing(TableName::toString));

    ArchiveManifest(UUID mirror) {
        this.mirror = mirror;
    }

    /** Returns the names of all referenced data files. */
    Set<String> files() {
        Set<String> files = new HashSet<>();
        for (StreamManifest stream : streams.values()) {
            for (SegmentManifest segment : stream.segments()) {
                segment.pieces().forEach(piece -> files.add(piece.file()));
            }
        }
        tables.values()
                .forEach(table ->
                        table.segments().values().forEach(pages -> pages.forEach(page -> files.add(page.file()))));
        return files;
    }
}
