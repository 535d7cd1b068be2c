/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Lists the files that make up a checkpoint. The storage format is version 1, big-endian:
 *
 * <pre>
 * i32 magic "HRCP" | u8 version | i64 frame
 * file: the snapshot
 * i32 count | files: the table files, which are immutable and may be shared with other checkpoints
 * i32 count | the remaining database files, each: string name | i32 length | bytes
 * i32 CRC32C of all preceding bytes
 *
 * file     string name | string chunk | i64 length | i32 CRC32C
 * string   u16 length | UTF-8
 * </pre>
 *
 * @param frame the last frame included in the checkpoint
 * @param tables the table files; both this and {@code inlineFiles} are empty if the state has no rows
 */
record Manifest(long frame, StoredFile snapshot, List<StoredFile> tables, Map<String, ByteBuf> inlineFiles) {
    private static final int MAGIC = 0x48524350;
    private static final int VERSION = 1;
    private static final int CRC_BYTES = 4;
    private static final int MIN_FILE_BYTES = 2 + 2 + 8 + 4;

    Manifest {
        tables = List.copyOf(tables);
        inlineFiles = new TreeMap<>(inlineFiles);
    }

    ByteBuf encode() {
        ByteBuf out = Unpooled.buffer();
        out.writeInt(MAGIC).writeByte(VERSION).writeLong(frame);
        write(snapshot, out);
        out.writeInt(tables.size());
        tables.forEach(file -> write(file, out));
        out.writeInt(inlineFiles.size());
        inlineFiles.forEach((name, bytes) -> {
            write(name, out);
            out.writeInt(bytes.readableBytes()).writeBytes(bytes, bytes.readerIndex(), bytes.readableBytes());
        });
        return out.writeInt(checksum(out));
    }

    private static void write(StoredFile file, ByteBuf out) {
        write(file.name(), out);
        write(file.chunk(), out);
        out.writeLong(file.length()).writeInt(file.crc());
    }

    private static void write(String text, ByteBuf out) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.writeShort(bytes.length).writeBytes(bytes);
    }

    /**
     * Deserializes a manifest.
     *
     * @throws IllegalArgumentException if the data is corrupt
     * @throws LogException if the data is intact but has a newer version
     */
    static Manifest decode(ByteBuf in) {
        try {
            if (in.readInt() != MAGIC) {
                throw new IllegalArgumentException("invalid magic number");
            }
            int version = in.readUnsignedByte();
            int end = in.writerIndex() - CRC_BYTES;
            if (in.getInt(end) != checksum(in.slice(0, end))) {
                throw new IllegalArgumentException("checksum mismatch");
            }
            if (version != VERSION) {
                throw LogException.newerFormat(
                        "checkpoint manifest has unsupported format version " + version + ", expected " + VERSION);
            }
            long frame = in.readLong();
            StoredFile snapshot = readFile(in);
            int tableCount = checkCount(in.readInt(), MIN_FILE_BYTES, in);
            List<StoredFile> tables = new ArrayList<>(tableCount);
            for (int i = 0; i < tableCount; i++) {
                tables.add(readFile(in));
            }
            Map<String, ByteBuf> inlineFiles = new TreeMap<>();
            for (int left = checkCount(in.readInt(), 2 + 4, in); left > 0; left--) {
                String name = readString(in);
                inlineFiles.put(name, Unpooled.wrappedBuffer(readBytes(in.readInt(), in)));
            }
            return new Manifest(frame, snapshot, tables, inlineFiles);
        } catch (IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("unexpected end of data", e);
        }
    }

    private static StoredFile readFile(ByteBuf in) {
        return new StoredFile(readString(in), readString(in), in.readLong(), in.readInt());
    }

    private static String readString(ByteBuf in) {
        return new String(readBytes(in.readUnsignedShort(), in), StandardCharsets.UTF_8);
    }

    private static byte[] readBytes(int length, ByteBuf in) {
        byte[] bytes = new byte[checkCount(length, 1, in)];
        in.readBytes(bytes);
        return bytes;
    }

    private static int checkCount(int claimed, int bytesEach, ByteBuf in) {
        if (claimed < 0 || claimed > in.readableBytes() / bytesEach) {
            throw new IndexOutOfBoundsException(
                    "invalid element count " + claimed + " with " + in.readableBytes() + " bytes remaining");
        }
        return claimed;
    }

    private static int checksum(ByteBuf bytes) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBufUtil.getBytes(bytes));
        return (int) crc.getValue();
    }
}
