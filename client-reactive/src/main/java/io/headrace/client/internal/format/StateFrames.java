/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Serializes shared state entries. An entry is either i32 1 followed by a snapshot that fills the rest of the entry, or
 * i32 2 followed by changes, each prefixed with an i32 length. The Pravega client leaves trailing garbage after a
 * snapshot.
 */
public final class StateFrames {
    private static final int STATE = 1;
    private static final int CHANGES = 2;

    /** The contents of an entry. */
    public sealed interface Frame {}

    /** A state snapshot. */
    public record State(ByteBuf bytes) implements Frame {}

    /** An ordered list of changes. */
    public record Changes(List<ByteBuf> all) implements Frame {
        public Changes {
            all = List.copyOf(all);
        }
    }

    private StateFrames() {}

    public static byte[] state(byte[] state) {
        return ByteBuffer.allocate(Integer.BYTES + state.length)
                .putInt(STATE)
                .put(state)
                .array();
    }

    public static byte[] changes(List<byte[]> all) {
        return ByteArrayCodec.write(out -> {
            out.writeInt(CHANGES);
            all.forEach(change -> out.writeInt(change.length).writeBytes(change));
        });
    }

    /**
     * Parses an entry.
     *
     * @throws WireFormatException if the entry is malformed
     */
    public static Frame read(ByteBuf in) {
        int kind = in.readableBytes() < Integer.BYTES ? 0 : in.readInt();
        if (kind == STATE) {
            return new State(in.readSlice(in.readableBytes()));
        }
        if (kind != CHANGES) {
            throw new WireFormatException("unknown shared state entry type " + kind);
        }
        List<ByteBuf> all = new ArrayList<>();
        while (in.isReadable()) {
            int length = in.readableBytes() < Integer.BYTES ? -1 : in.readInt();
            if (length < 0 || length > in.readableBytes()) {
                throw new WireFormatException("invalid change length " + length + " in an entry with "
                        + in.readableBytes() + " bytes remaining");
            }
            all.add(in.readSlice(length));
        }
        return new Changes(all);
    }
}
