/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32C;

/**
 * Defines the storage format of a frame, which is one log entry containing complete records.
 *
 * <pre>
 * header   i32 magic "HRFR" | u8 version | u8 flags (0) | u16 reserved (0)
 *          i64 epoch | i64 frame number | i32 record count | i32 body length | i32 CRC32C of the above and the body
 * record   u8 type | u8 flags (bit 0: last of its batch) | i32 length | body
 * </pre>
 *
 * All numbers are big-endian. A batch consists of the records logged by one command. Recovery applies it atomically,
 * and discards it if the log ends or a new epoch begins before its last record.
 */
public final class Frame {
    /** Maximum size of an encoded frame, in bytes. */
    public static final int MAX_BYTES = 1 << 20;

    /**
     * Maximum size of a record body, in bytes. State machines split larger changes across several records in one batch.
     */
    public static final int MAX_RECORD_BYTES = MAX_BYTES - Frame.HEADER_BYTES - Frame.RECORD_HEADER_BYTES;

    static final int HEADER_BYTES = 36;
    static final int RECORD_HEADER_BYTES = 6;
    static final int END_OF_BATCH = 0b1;

    private static final int MAGIC = 0x48524652;

    /** Version 2 is taken: it marks a compressed frame in a BookKeeper ledger. */
    private static final int VERSION = 1;

    private static final int CRC_OFFSET = 32;

    private Frame() {}

    /** Fills in the header of the frame that starts at the reader index of {@code frame} and ends at its writer index. */
    static void seal(ByteBuf frame, long epoch, long number, int records) {
        int start = frame.readerIndex();
        frame.setInt(start, MAGIC);
        frame.setByte(start + 4, VERSION);
        frame.setByte(start + 5, 0);
        frame.setShort(start + 6, 0);
        frame.setLong(start + 8, epoch);
        frame.setLong(start + 16, number);
        frame.setInt(start + 24, records);
        frame.setInt(start + 28, frame.readableBytes() - HEADER_BYTES);
        frame.setInt(start + CRC_OFFSET, checksum(frame));
    }

    /** Verifies that {@code frame} is intact and has the expected {@code number}. */
    static void verify(ByteBuf frame, long number) {
        verifyHeader(frame, number);
        if (frame.getInt(frame.readerIndex() + CRC_OFFSET) != checksum(frame)) {
            throw corrupt(number, "checksum mismatch");
        }
    }

    /** Verifies the format, number and length of {@code frame}, but not its checksum. */
    static void verifyHeader(ByteBuf frame, long number) {
        int start = frame.readerIndex();
        if (frame.readableBytes() < HEADER_BYTES || frame.getInt(start) != MAGIC) {
            throw corrupt(number, "missing frame header");
        }
        int version = frame.getUnsignedByte(start + 4);
        if (version != VERSION) {
            String problem = "unsupported format version " + version + ", expected " + VERSION;
            throw frame.getInt(start + CRC_OFFSET) == checksum(frame)
                    ? LogException.newerFormat("frame " + number + " has " + problem)
                    : corrupt(number, problem);
        }
        if (frame.getLong(start + 16) != number) {
            throw corrupt(number, "unexpected frame number " + frame.getLong(start + 16));
        }
        if (frame.getInt(start + 28) != frame.readableBytes() - HEADER_BYTES) {
            throw corrupt(number, "length mismatch");
        }
    }

    /** Returns whether {@code frame} is intact and has the expected {@code number}. */
    static boolean isValid(ByteBuf frame, long number) {
        try {
            verify(frame, number);
            return true;
        } catch (LogException e) {
            return false;
        }
    }

    static long epoch(ByteBuf frame) {
        return frame.getLong(frame.readerIndex() + 8);
    }

    static int recordCount(ByteBuf frame) {
        return frame.getInt(frame.readerIndex() + 24);
    }

    static LogException corrupt(long number, String reason) {
        return new LogException(LogException.Kind.CORRUPT, "frame " + number + " is corrupt: " + reason);
    }

    private static int checksum(ByteBuf frame) {
        CRC32C crc = new CRC32C();
        int start = frame.readerIndex();
        crc.update(frame.nioBuffer(start, CRC_OFFSET));
        crc.update(frame.nioBuffer(start + HEADER_BYTES, frame.readableBytes() - HEADER_BYTES));
        return (int) crc.getValue();
    }
}
