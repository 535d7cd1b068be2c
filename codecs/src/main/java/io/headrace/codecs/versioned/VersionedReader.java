/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.versioned;

import io.headrace.codecs.wire.ModifiedUtf8;
import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Reads the fields of one revision. Throws {@link WireFormatException} on malformed input. */
public final class VersionedReader {

    /**
     * A versioned object, split into undecoded revisions.
     *
     * @param revisions the bytes of each revision, starting with revision 0
     */
    public record VersionedObject(int version, List<ByteBuf> revisions) {
        public VersionedObject {
            revisions = List.copyOf(revisions);
        }

        /** Returns a reader for a revision, or empty if the object does not contain it. */
        public Optional<VersionedReader> revision(int number) {
            return number < revisions.size()
                    ? Optional.of(new VersionedReader(revisions.get(number).duplicate()))
                    : Optional.empty();
        }

        /**
         * Returns a reader for a mandatory revision.
         *
         * @throws WireFormatException if the revision is missing
         */
        public VersionedReader required(int number) {
            return revision(number)
                    .orElseThrow(() -> new WireFormatException("versioned object is missing revision " + number));
        }
    }

    private final ByteBuf in;

    private VersionedReader(ByteBuf in) {
        this.in = in;
    }

    /**
     * Reads one object and leaves any following bytes in the buffer.
     *
     * @param maxVersion the highest version that the caller supports; the lowest is 0
     */
    public static VersionedObject read(ByteBuf in, int maxVersion) {
        VersionedReader header = new VersionedReader(in);
        int format = header.u8();
        int version = header.u8();
        if (format != VersionedWriter.FORMAT || version > maxVersion) {
            throw new WireFormatException("unsupported versioned object: format " + format + ", version " + version
                    + " (maximum version " + maxVersion + ")");
        }
        int count = header.u8();
        List<ByteBuf> revisions = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int id = header.u8();
            if (id != i) {
                throw new WireFormatException("expected revision " + i + ", got " + id);
            }
            revisions.add(header.bytes(header.i32()));
        }
        return new VersionedObject(version, revisions);
    }

    /** Returns the underlying buffer, for reading a nested object. */
    public ByteBuf buffer() {
        return in;
    }

    public int u8() {
        return checkReadable(1).readUnsignedByte();
    }

    public boolean bool() {
        return u8() != 0;
    }

    public int i32() {
        return checkReadable(Integer.BYTES).readInt();
    }

    public long i64() {
        return checkReadable(Long.BYTES).readLong();
    }

    public double f64() {
        return checkReadable(Double.BYTES).readDouble();
    }

    public UUID uuid() {
        return new UUID(i64(), i64());
    }

    public String utf() {
        int size = checkReadable(Short.BYTES).readUnsignedShort();
        return ModifiedUtf8.read(checkReadable(size), size);
    }

    public int compactInt() {
        int first = peek();
        return switch (first >> 6) {
            case 0, 1 -> u8();
            case 2 -> checkReadable(Short.BYTES).readUnsignedShort() & 0x3FFF;
            default -> i32() & 0x3FFF_FFFF;
        };
    }

    public long compactLong() {
        int first = peek();
        return switch (first >> 6) {
            case 0 -> u8();
            case 1 -> checkReadable(Short.BYTES).readUnsignedShort() & 0x3FFF;
            case 2 -> i32() & 0x3FFF_FFFF;
            default -> i64() & 0x3FFF_FFFF_FFFF_FFFFL;
        };
    }

    public long compactSignedLong() {
        int first = peek();
        long magnitude = switch ((first >> 5) & 3) {
            case 0 -> u8() & 0x1F;
            case 1 -> checkReadable(Short.BYTES).readUnsignedShort() & 0x1FFF;
            case 2 -> i32() & 0x1FFF_FFFF;
            default -> i64() & 0x1FFF_FFFF_FFFF_FFFFL;
        };
        return first >> 7 == 0 ? magnitude : -magnitude - 1;
    }

    /**
     * Reads the size of a map or collection.
     *
     * @param minBytes the minimum encoded size of an entry; must be positive
     */
    public int count(int minBytes) {
        int count = compactInt();
        if (count > in.readableBytes() / minBytes) {
            throw new WireFormatException(
                    "entry count " + count + " is too large for the remaining " + in.readableBytes() + " bytes");
        }
        return count;
    }

    /** Reads the next {@code length} bytes as a slice. */
    public ByteBuf bytes(int length) {
        return checkReadable(length).readSlice(length);
    }

    private int peek() {
        return checkReadable(1).getUnsignedByte(in.readerIndex());
    }

    private ByteBuf checkReadable(int bytes) {
        if (bytes < 0 || in.readableBytes() < bytes) {
            throw new WireFormatException("cannot read " + bytes + " bytes, " + in.readableBytes() + " remaining");
        }
        return in;
    }
}
