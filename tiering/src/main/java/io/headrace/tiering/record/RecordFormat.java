/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.compression.CompressedBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import org.jspecify.annotations.Nullable;

/** Encodes and validates the records of one chunk. The package documentation specifies the format. */
final class RecordFormat {
    static final int BLOCK_BYTES = 256 << 10;
    static final int HEADER_BYTES = 22;
    static final int BYTES = 1;
    static final int CONTENTS = 2;
    static final int REFERENCES = 3;
    static final int CONTENTS_WITH_USAGE = 4;
    static final int COMPRESSED = 5;
    static final int LABEL = 6;

    /** References are used only below this chunk offset and file position, so that {@link FileUsage} fits 32 bits. */
    static final int MAX_REFERENCED_BYTES = 1 << 30;

    private static final int RANGE_BYTES = 20;

    private static final int VERSION = 1;
    private static final int CHECKED_BYTES = HEADER_BYTES - Integer.BYTES;

    /** A header whose own checksum is valid. */
    record Header(int type, long offset, int length, int checksum) {
        /** Returns the chunk offset after the data of a bytes record. */
        long end() {
            return offset + length;
        }

        boolean isContents() {
            return type == CONTENTS || type == CONTENTS_WITH_USAGE;
        }

        /** Returns whether the buffer contains this record's intact body at the given index. */
        boolean matches(ByteBuf buffer, int index) {
            return length <= buffer.capacity() - index && checksum == crc(buffer, index, length);
        }
    }

    private final byte[] name;

    RecordFormat(ChunkName chunk) {
        this.name = chunk.name().getBytes(StandardCharsets.UTF_8);
    }

    /** Encodes the header for the readable bytes of a body. */
    ByteBuf header(int type, long offset, ByteBuf body) {
        ByteBuf header = Unpooled.wrappedBuffer(new byte[HEADER_BYTES]).clear();
        header.writeByte(VERSION).writeByte(type).writeLong(offset).writeInt(body.readableBytes());
        header.writeInt(crc(body, body.readerIndex(), body.readableBytes()));
        return header.writeInt(headerChecksum(header, 0));
    }

    /**
     * Decodes the header at the given index. Returns null if it is corrupt or belongs to another chunk.
     *
     * @throws StorageException BAD_REQUEST if the header is intact but has an unknown type
     */
    @Nullable
    Header parse(ByteBuf buffer, int index) {
        if (buffer.getByte(index) != VERSION || buffer.getInt(index + CHECKED_BYTES) != headerChecksum(buffer, index)) {
            return null;
        }
        int type = buffer.getUnsignedByte(index + 1);
        long offset = buffer.getLong(index + 2);
        int length = buffer.getInt(index + 10);
        boolean fits = switch (type) {
            case BYTES, COMPRESSED -> length <= remainingInBlock(offset);
            case REFERENCES -> length % RANGE_BYTES == 0 && length / RANGE_BYTES <= BLOCK_BYTES;
            case LABEL -> length >= Integer.BYTES && length <= ChunkLabel.MAX_BYTES_PER_CHUNK;
            case CONTENTS, CONTENTS_WITH_USAGE -> true;
            default ->
                throw new StorageException(
                        StorageException.Kind.BAD_REQUEST,
                        "chunk " + new String(name, StandardCharsets.UTF_8) + " has a record of unknown type "
                                + type
                                + ", which a newer version of Headrace has written: upgrade this server");
        };
        return fits && offset >= 0 && length > 0 ? new Header(type, offset, length, buffer.getInt(index + 14)) : null;
    }

    /** Returns the number of bytes from a chunk offset to the end of its block. */
    static int remainingInBlock(long offset) {
        return (int) (BLOCK_BYTES - offset % BLOCK_BYTES);
    }

    /** Returns the data length of the compressed record whose body is at the given index, or 0 if it is corrupt. */
    static int uncompressedLength(Header header, ByteBuf buffer, int index) {
        try {
            return header.matches(buffer, index)
                    ? CompressedBody.dataLength(buffer.slice(index, header.length()), remainingInBlock(header.offset()))
                    : 0;
        } catch (DataFormatException e) {
            return 0;
        }
    }

    static ByteBuf encodeLabel(ChunkLabel label) {
        return Unpooled.wrappedBuffer(new byte[Integer.BYTES + label.content().readableBytes()])
                .clear()
                .writeInt(label.length())
                .writeBytes(label.content().slice());
    }

    /** Decodes the body of a label record. Returns empty if it is corrupt. */
    static Optional<ChunkLabel> decodeLabel(Header header, ByteBuf body) {
        if (!header.matches(body, 0) || body.getInt(0) < 1) {
            return Optional.empty();
        }
        byte[] content = ByteBufUtil.getBytes(body, Integer.BYTES, header.length() - Integer.BYTES);
        return Optional.of(new ChunkLabel(header.offset(), body.getInt(0), Unpooled.wrappedBuffer(content)));
    }

    /** Encodes the body of a references record for consecutive ranges within one block. */
    static ByteBuf encodeReferences(List<RangeReference> ranges) {
        ByteBuf body =
                Unpooled.wrappedBuffer(new byte[ranges.size() * RANGE_BYTES]).clear();
        for (RangeReference range : ranges) {
            body.writeLong(range.file())
                    .writeInt(range.position())
                    .writeInt(range.length())
                    .writeInt(range.checksum());
        }
        return body;
    }

    /** Decodes the body of a references record at the given index. Returns an empty list if it is corrupt. */
    static List<RangeReference> decodeReferences(Header header, ByteBuf buffer, int index) {
        if (!header.matches(buffer, index)) {
            return List.of();
        }
        List<RangeReference> ranges = new ArrayList<>(header.length() / RANGE_BYTES);
        long offset = header.offset();
        long blockEnd = offset - offset % BLOCK_BYTES + BLOCK_BYTES;
        for (ByteBuf body = buffer.slice(index, header.length()); body.isReadable(); ) {
            RangeReference range =
                    new RangeReference(offset, body.readLong(), body.readInt(), body.readInt(), body.readInt());
            if (range.position() < 0 || range.length() < 1 || range.end() > blockEnd) {
                return List.of();
            }
            ranges.add(range);
            offset = range.end();
        }
        return Collections.unmodifiableList(ranges);
    }

    private int headerChecksum(ByteBuf buffer, int index) {
        CRC32C crc = new CRC32C();
        crc.update(name);
        return crc(crc, buffer, index, CHECKED_BYTES);
    }

    static int crc(ByteBuf buffer, int index, int length) {
        return crc(new CRC32C(), buffer, index, length);
    }

    private static int crc(CRC32C crc, ByteBuf buffer, int index, int length) {
        for (ByteBuffer part : buffer.nioBuffers(index, length)) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }
}
