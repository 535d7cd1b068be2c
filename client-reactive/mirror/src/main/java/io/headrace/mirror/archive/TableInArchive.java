/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.ByteString;
import io.headrace.client.TableConfiguration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A table in an archive.
 *
 * @param segments the files of each segment, in the order of their keys
 */
record TableInArchive(TableConfiguration settings, Map<Long, List<Page>> segments) {

    /** Entries that are a file. */
    record Page(String file, long length, ByteString lastKey) {}

    TableInArchive(TableConfiguration settings) {
        this(settings, new TreeMap<>());
        for (long id = 0; id < settings.partitions(); id++) {
            segments.put(id, List.of());
        }
    }
}
