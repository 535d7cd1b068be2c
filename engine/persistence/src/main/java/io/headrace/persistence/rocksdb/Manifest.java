/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Lists the files that make up a checkpoint. {@link ManifestChunk} defines the stored format.
 *
 * @param frame the last frame included in the checkpoint
 * @param tables the table files
 * @param inlineFiles the content of the remaining database files
 */
record Manifest(long frame, StoredFile snapshot, List<StoredFile> tables, Map<String, ByteBuf> inlineFiles) {
    Manifest {
        tables = List.copyOf(tables);
        inlineFiles = new TreeMap<>(inlineFiles);
    }

    /** Returns the snapshot followed by the table files. */
    List<StoredFile> files() {
        return Stream.concat(Stream.of(snapshot), tables.stream()).toList();
    }

    List<StoredFile> embeddedFiles() {
        return files().stream().filter(StoredFile::isEmbedded).toList();
    }
}
