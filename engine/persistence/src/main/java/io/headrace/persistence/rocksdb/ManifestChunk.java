/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * A manifest with the content of its embedded files, which are those without a chunk name. The format is big-endian, and
 * has version 2 if any file is embedded, otherwise 1:
 *
 * <pre>
 * i32 magic "HRCP" | u8 version | i64 frame
 * file: the snapshot
 * i32 count | files: the table files, which are immutable and may be shared with other checkpoints
 * i32 count | the remaining database files, each: string name | i32 length | bytes
 * the bytes of each embedded file, in the above order
 * i32 CRC32C of all preceding bytes
 *
 * file     string name | string chunk | i64 length | i32 CRC32C
 * string   u16 length | UTF-8
 * </pre>
 *
 * @param embedded unpooled heap buffers, by {@link StoredFile#name}
 */
record ManifestChunk(Manifest manifest, Map<String, ByteBuf> embedded) {
    private static final int MAGIC = 0x48524350;
    private static final int PLAIN_VERSION = 1;
    private static final int VERSION = 2;
    private static final int TYPICAL_MANIFEST_BYTES = 8 << 10;
    private static final int CRC_BYTES = 4;
    private static final int MIN_FILE_BYTES = 2 + 2 + 8 + 4;

    /** Returns the snapshot, which the caller must release. Blocks unless it is embedded. */
    ByteBuf loadSnapshot(CheckpointChunkStore chunks) {
        StoredFile snapshot = manifest.snapshot();
        return snapshot.isEmbedded() ? contentOf(snapshot).retain() : chunks.load(snapshot);
    }

    /** Writes a table file to {@code target}. Blocks. */
    void loadTable(StoredFile table, Path target, CheckpointChunkStore chunks) {
        if (table.isEmbedded()) {
            DatabaseDirectoryManager.write(target, contentOf(table));
        } else {
            chunks.load(table, target);
        }
    }

    private ByteBuf contentOf(StoredFile file) {
        return Objects.requireNonNull(embedded.get(file.name())).slice();
    }

    ByteBuf encode() {
        ByteBuf out = Unpooled.buffer(
                embedded.values().stream().mapToInt(ByteBuf::readableBytes).sum() + TYPICAL_MANIFEST_BYTES);
        out.writeInt(MAGIC)
                .writeByte(embedded.isEmpty() ? PLAIN_VERSION : VERSION)
                .writeLong(manifest.frame());
        write(manifest.snapshot(), out);
        out.writeInt(manifest.tables().size());
        manifest.tables().forEach(file -> write(file, out));
        out.writeInt(manifest.inlineFiles().size());
        manifest.inlineFiles().forEach((name, bytes) -> {
            write(name, out);
            out.writeInt(bytes.readableBytes()).writeBytes(bytes, bytes.readerIndex(), bytes.readableBytes());
        });
        manifest.embeddedFiles().forEach(file -> out.writeBytes(contentOf(file)));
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
    static ManifestChunk decode(ByteBuf in) {
        try {
            if (in.readInt() != MAGIC) {
                throw new IllegalArgumentException("invalid magic number");
            }
            int version = in.readUnsignedByte();
            int end = in.writerIndex() - CRC_BYTES;
            if (in.getInt(end) != checksum(in.slice(0, end))) {
                throw new IllegalArgumentException("checksum mismatch");
            }
            if (version != PLAIN_VERSION && version != VERSION) {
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
            Manifest manifest = new Manifest(frame, snapshot, tables, inlineFiles);
            Map<String, ByteBuf> embedded = new TreeMap<>();
            for (StoredFile file : manifest.embeddedFiles()) {
                embedded.put(file.name(), Unpooled.wrappedBuffer(readBytes((int) file.length(), in)));
            }
            return new ManifestChunk(manifest, embedded);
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
        crc.update(bytes.nioBuffer());
        return (int) crc.getValue();
    }
}
