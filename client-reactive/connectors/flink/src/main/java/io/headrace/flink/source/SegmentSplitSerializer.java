/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.OptionalLong;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** Serializes splits for savepoints. Reads all previous format versions. */
public final class SegmentSplitSerializer implements SimpleVersionedSerializer<SegmentSplit> {
    /** Version 2 added the history. */
    private static final int VERSION = 2;

    @Override
    public int getVersion() {
        return VERSION;
    }

    @Override
    public byte[] serialize(SegmentSplit split) throws IOException {
        return SavepointSerialization.write(out -> write(split, out));
    }

    @Override
    public SegmentSplit deserialize(int version, byte[] bytes) throws IOException {
        SavepointSerialization.checkVersion(version, VERSION);
        return SavepointSerialization.read(bytes, in -> read(in, version > 1));
    }

    static void write(SegmentSplit split, DataOutputStream out) throws IOException {
        out.writeUTF(split.splitId());
        out.writeDouble(split.low());
        out.writeLong(split.offset());
        out.writeLong(split.end());
        out.writeBoolean(split.isFinished());
        out.writeBoolean(split.history().isPresent());
        out.writeLong(split.history().orElse(0));
    }

    static SegmentSplit read(DataInputStream in, boolean hasHistoryFields) throws IOException {
        SegmentSplit split =
                new SegmentSplit(in.readUTF(), in.readDouble(), in.readLong(), in.readLong(), in.readBoolean());
        if (!hasHistoryFields) {
            return split;
        }
        boolean isKnown = in.readBoolean();
        long history = in.readLong();
        return isKnown ? split.withHistory(OptionalLong.of(history)) : split;
    }
}
