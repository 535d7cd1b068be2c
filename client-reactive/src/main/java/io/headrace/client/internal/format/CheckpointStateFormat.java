/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.internal.group.CheckpointState;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Serializes a reader group's checkpoint state.
 *
 * <p>Revision 0: checkpoint names; pending readers by name; segment offsets by name; the last checkpoint's offsets.
 * Revision 1: whether the last checkpoint was published (true if absent).
 */
final class CheckpointStateFormat {
    private static final int VERSION = 0;

    private CheckpointStateFormat() {}

    static void write(ByteBuf out, CheckpointState checkpoints) {
        VersionedWriter.write(
                out,
                VERSION,
                fields -> {
                    fields.compactInt(checkpoints.names().size());
                    checkpoints.names().forEach(fields::utf);
                    fields.map(checkpoints.waiting(), (name, readers) -> {
                        fields.utf(name).compactInt(readers.size());
                        readers.forEach(fields::utf);
                    });
                    fields.map(checkpoints.offsets(), (name, offsets) -> {
                        fields.utf(name);
                        GroupFieldCodec.writeOffsets(fields, offsets);
                    });
                    GroupFieldCodec.writeOffsets(fields, checkpoints.last());
                },
                fields -> fields.bool(checkpoints.lastPublished()));
    }

    static CheckpointState read(ByteBuf in) {
        VersionedReader.VersionedObject revisions = VersionedReader.read(in, VERSION);
        VersionedReader fields = revisions.required(0);
        List<String> names = readNames(fields);
        SortedMap<String, SortedSet<String>> waiting = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            waiting.put(fields.utf(), new TreeSet<>(readNames(fields)));
        }
        SortedMap<String, SortedMap<String, Long>> offsets = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            offsets.put(fields.utf(), GroupFieldCodec.readOffsets(fields));
        }
        SortedMap<String, Long> last = GroupFieldCodec.readOffsets(fields);
        waiting.values().removeIf(readers -> readers.isEmpty());
        return new CheckpointState(
                names,
                waiting,
                offsets,
                last,
                revisions.revision(1).map(VersionedReader::bool).orElse(true));
    }

    private static List<String> readNames(VersionedReader fields) {
        List<String> names = new ArrayList<>();
        for (int remaining = fields.count(2); remaining > 0; remaining--) {
            names.add(fields.utf());
        }
        return names;
    }
}
