/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.compression;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes compressed data. Thread-safe. The caller keeps ownership of its buffers. Numbers are big-endian:
 *
 * <pre>
 * i32 data length | i32 CRC32C of the data | Zstandard frame (RFC 8878)
 * </pre>
 */
public final class CompressedBody {
    /** The size of the fields before the Zstandard frame. */
    public static final int HEADER_BYTES = 8;

    /** Level 6 saves at most 13% more for seven times the CPU time. */
    private static final int LEVEL = 1;

    // Contexts hold native memory. Pools bound their number by the concurrent calls, whereas thread-local contexts
    // would leak whenever an idle worker thread ends.
    private static final Deque<ZstdCompressCtx> COMPRESSORS = new ConcurrentLinkedDeque<>();
    private static final Deque<ZstdDecompressCtx> DECOMPRESSORS = new ConcurrentLinkedDeque<>();

    private CompressedBody() {}

    /** Compresses the readable bytes into a new direct buffer, or returns null if the body would exceed {@code maxBytes}. */
    public static @Nullable ByteBuf encode(ByteBuf data, int maxBytes) {
        int length = data.readableBytes();
        int bound = (int) Zstd.compressBound(length);
        ByteBuf input = contiguous(data);
        ByteBuf frame = null;
        try {
            frame = allocate(bound);
            int size = compress(input.nioBuffer(), frame.nioBuffer(0, bound));
            // The copy keeps a small body from pinning a buffer of the data's size.
            return HEADER_BYTES + size > maxBytes
                    ? null
                    : allocate(HEADER_BYTES + size)
                            .writeInt(length)
                            .writeInt(checksum(input.nioBuffer()))
                            .writeBytes(frame, 0, size);
        } finally {
            input.release();
            ReferenceCountUtil.release(frame);
        }
    }

    /**
     * Returns the data length that a body states.
     *
     * @throws DataFormatException unless the length is from 1 to {@code maxBytes}
     */
    public static int dataLength(ByteBuf body, int maxBytes) throws DataFormatException {
        if (body.readableBytes() < HEADER_BYTES) {
            throw new DataFormatException("the compressed body has only " + body.readableBytes() + " bytes");
        }
        int length = body.getInt(body.readerIndex());
        if (length < 1 || length > maxBytes) {
            throw new DataFormatException("the uncompressed length " + length + " is not between 1 and " + maxBytes);
        }
        return length;
    }

    /**
     * Appends the data of a body to a buffer. Native code parses the body, so the caller must first verify the checksum
     * of the stored bytes.
     *
     * @param into its writable bytes limit the data length, and are undefined after a failure
     * @throws DataFormatException if the body is corrupt or its data does not fit
     */
    public static void decode(ByteBuf body, ByteBuf into) throws DataFormatException {
        int length = dataLength(body, into.writableBytes());
        ByteBuf frame = contiguous(body.slice().skipBytes(HEADER_BYTES));
        ByteBuf copy = null;
        try {
            copy = isContiguous(into) ? null : allocate(length);
            ByteBuffer output = copy == null ? into.nioBuffer(into.writerIndex(), length) : copy.nioBuffer(0, length);
            if (decompress(frame.nioBuffer(), output.duplicate()) != length
                    || checksum(output) != body.getInt(body.readerIndex() + Integer.BYTES)) {
                throw new DataFormatException("the uncompressed data does not match its length and checksum");
            }
            if (copy != null) {
                into.setBytes(into.writerIndex(), copy, 0, length);
            }
            into.writerIndex(into.writerIndex() + length);
        } finally {
            frame.release();
            ReferenceCountUtil.release(copy);
        }
    }

    private static int compress(ByteBuffer data, ByteBuffer frame) {
        ZstdCompressCtx context =
                Objects.requireNonNullElseGet(COMPRESSORS.poll(), () -> new ZstdCompressCtx().setLevel(LEVEL));
        try {
            return context.compress(frame, data);
        } finally {
            COMPRESSORS.push(context);
        }
    }

    private static int decompress(ByteBuffer frame, ByteBuffer data) throws DataFormatException {
        ZstdDecompressCtx context = Objects.requireNonNullElseGet(DECOMPRESSORS.poll(), ZstdDecompressCtx::new);
        try {
            return frame.hasRemaining() ? context.decompress(data, frame) : 0;
        } catch (ZstdException e) {
            if (e.getErrorCode() == Zstd.errMemoryAllocation()) {
                // A lack of memory must never be recorded as damage.
                throw e;
            }
            throw new DataFormatException("the Zstandard frame is invalid: " + e.getMessage());
        } finally {
            DECOMPRESSORS.push(context);
        }
    }

    /** Returns the readable bytes in one region of direct memory. The caller releases the result. */
    private static ByteBuf contiguous(ByteBuf bytes) {
        return isContiguous(bytes)
                ? bytes.retain()
                : allocate(bytes.readableBytes()).writeBytes(bytes.slice());
    }

    private static boolean isContiguous(ByteBuf bytes) {
        return bytes.isDirect() && bytes.nioBufferCount() == 1;
    }

    private static ByteBuf allocate(int bytes) {
        return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes);
    }

    private static int checksum(ByteBuffer data) {
        CRC32C crc = new CRC32C();
        crc.update(data);
        return (int) crc.getValue();
    }
}
