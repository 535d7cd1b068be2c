/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** Serializes enumerator state for savepoints. Reads all previous format versions. */
public final class SourceStateSerializer implements SimpleVersionedSerializer<SourceState> {
    /** Version 2 added the sealed streams, and version 3 the history of each split. */
    private static final int VERSION = 3;

    @Override
    public int getVersion() {
        return VERSION;
    }

    @Override
    public byte[] serialize(SourceState state) throws IOException {
        return SavepointSerialization.write(out -> {
            out.writeBoolean(state.isInitialized());
            out.writeInt(state.ends().size());
            for (Map.Entry<String, Map<Long, Long>> stream : state.ends().entrySet()) {
                out.writeUTF(stream.getKey());
                out.writeInt(stream.getValue().size());
                for (Map.Entry<Long, Long> end : stream.getValue().entrySet()) {
                    out.writeLong(end.getKey());
                    out.writeLong(end.getValue());
                }
            }
            out.writeInt(state.segments().size());
            for (KnownSegment segment : state.segments()) {
                SegmentSplitSerializer.write(segment.split(), out);
                write(segment.predecessors(), out);
                out.writeBoolean(segment.successors().isPresent());
                write(segment.successors().orElse(List.of()), out);
            }
            out.writeInt(state.sealed().size());
            for (Map.Entry<String, Long> stream : state.sealed().entrySet()) {
                out.writeUTF(stream.getKey());
                out.writeLong(stream.getValue());
            }
        });
    }

    @Override
    public SourceState deserialize(int version, byte[] bytes) throws IOException {
        SavepointSerialization.checkVersion(version, VERSION);
        return SavepointSerialization.read(bytes, in -> {
            boolean isInitialized = in.readBoolean();
            SortedMap<String, Map<Long, Long>> ends = new TreeMap<>();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                String stream = in.readUTF();
                Map<Long, Long> offsets = new TreeMap<>();
                for (int remainingOffsets = in.readInt(); remainingOffsets > 0; remainingOffsets--) {
                    offsets.put(in.readLong(), in.readLong());
                }
                ends.put(stream, offsets);
            }
            List<KnownSegment> segments = new ArrayList<>();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                SegmentSplit split = SegmentSplitSerializer.read(in, version > 2);
                List<String> predecessors = readNames(in);
                boolean hasSuccessors = in.readBoolean();
                List<String> successors = readNames(in);
                segments.add(new KnownSegment(
                        split, predecessors, hasSuccessors ? Optional.of(successors) : Optional.empty()));
            }
            SortedMap<String, Long> sealed = new TreeMap<>();
            for (int remaining = version == 1 ? 0 : in.readInt(); remaining > 0; remaining--) {
                sealed.put(in.readUTF(), in.readLong());
            }
            return new SourceState(isInitialized, ends, sealed, segments);
        });
    }

    private static void write(List<String> names, DataOutputStream out) throws IOException {
        out.writeInt(names.size());
        for (String name : names) {
            out.writeUTF(name);
        }
    }

    private static List<String> readNames(DataInputStream in) throws IOException {
        List<String> names = new ArrayList<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            names.add(in.readUTF());
        }
        return names;
    }
}
