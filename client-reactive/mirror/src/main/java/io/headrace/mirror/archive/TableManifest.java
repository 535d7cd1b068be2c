/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.ByteString;
import io.headrace.client.TableConfiguration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The metadata of an archived table.
 *
 * @param segments the pages of each segment, in key order
 */
record TableManifest(TableConfiguration settings, Map<Long, List<Page>> segments) {

    /** A page of entries stored as one file. */
    record Page(String file, long length, ByteString lastKey) {}

    TableManifest(TableConfiguration settings) {
        this(settings, new TreeMap<>());
        for (long id = 0; id < settings.partitions(); id++) {
            segments.put(id, List.of());
        }
    }
}
