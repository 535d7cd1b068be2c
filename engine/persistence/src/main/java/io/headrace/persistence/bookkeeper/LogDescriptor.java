/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.LogException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The persistent metadata of a log, stored in its znode.
 *
 * <p>The storage format is big-endian. Version 3, which is only read, has the same fields, but its log has no compressed entries.
 *
 * <pre>
 * i32 magic "HRLD" | u8 version
 * i64 epoch | 16 bytes attempt ID | i64 truncation
 * u8 checkpoint count; per checkpoint, newest first: i64 frame | u16 length | location in UTF-8
 * i32 ledger count; per ledger: i64 ledger ID | i64 first frame
 * i32 CRC32C of all preceding bytes
 * </pre>
 *
 * @param epoch the current owner's epoch
 * @param attempt a random ID generated for each write, used to determine after a lost response whether the write was
 *     applied
 * @param truncation the frame number below which frames may have been deleted; at least 1
 * @param checkpoints the checkpoints available for recovery, newest first; if empty, recovery starts at the beginning
 *     of the log
 * @param ledgers the ledger chain, oldest first
 */
record LogDescriptor(long epoch, UUID attempt, long truncation, List<Checkpoint> checkpoints, List<LedgerRef> ledgers) {
    private static final int MAGIC = 0x48524C44;
    private static final int BASELINE_VERSION = 3;
    private static final int VERSION = 4;
    private static final int FIXED_BYTES = 4 + 1 + 8 + 16 + 8 + 1 + 4 + 4;
    private static final int CHECKPOINT_BYTES = 8 + 2;
    private static final int LEDGER_BYTES = 16;

    /** The rollover size increases each time the chain grows by this many ledgers. */
    private static final int LEDGERS_PER_SIZE_STEP = 1_000;

    /** A ledger in the chain. Entry {@code n} holds frame {@code firstFrame + n}. */
    record LedgerRef(long id, long firstFrame) {}

    LogDescriptor {
        checkpoints = List.copyOf(checkpoints);
        ledgers = List.copyOf(ledgers);
    }

    /** Returns the descriptor of a log that has never been opened. */
    static LogDescriptor empty() {
        return new LogDescriptor(0, new UUID(0, 0), 1, List.of(), List.of());
    }

    LogDescriptor withEpoch(long newEpoch) {
        return new LogDescriptor(newEpoch, attempt, truncation, checkpoints, ledgers);
    }

    LogDescriptor withAttempt(UUID newAttempt) {
        return new LogDescriptor(epoch, newAttempt, truncation, checkpoints, ledgers);
    }

    LogDescriptor withTruncation(long newTruncation) {
        return new LogDescriptor(epoch, attempt, newTruncation, checkpoints, ledgers);
    }

    LogDescriptor withCheckpoints(List<Checkpoint> newCheckpoints) {
        return new LogDescriptor(epoch, attempt, truncation, newCheckpoints, ledgers);
    }

    LogDescriptor withLedgers(List<LedgerRef> newLedgers) {
        return new LogDescriptor(epoch, attempt, truncation, checkpoints, newLedgers);
    }

    /**
     * Returns whether all frames in the ledger at {@code index} are below the truncation point. Always false for the
     * newest ledger.
     */
    boolean isTruncated(int index) {
        return index + 1 < ledgers.size() && ledgers.get(index + 1).firstFrame() <= truncation;
    }

    /**
     * Returns the ledger rollover size in bytes. The size grows with the chain length because a znode is limited to 1
     * MiB. With an initial size of 256 MiB, a log can hold 520 TiB.
     *
     * @param ledgers the chain length
     * @param initialBytes the initial rollover size
     */
    static long rollBytes(int ledgers, long initialBytes) {
        return initialBytes * (1 + ledgers / LEDGERS_PER_SIZE_STEP);
    }

    byte[] encode() {
        int checkpointBytes = 0;
        for (Checkpoint checkpoint : checkpoints) {
            checkpointBytes += CHECKPOINT_BYTES + location(checkpoint).length;
        }
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + checkpointBytes + LEDGER_BYTES * ledgers.size());
        out.putInt(MAGIC).put((byte) VERSION).putLong(epoch);
        out.putLong(attempt.getMostSignificantBits()).putLong(attempt.getLeastSignificantBits());
        out.putLong(truncation).put((byte) checkpoints.size());
        for (Checkpoint checkpoint : checkpoints) {
            byte[] location = location(checkpoint);
            out.putLong(checkpoint.frame()).putShort((short) location.length).put(location);
        }
        out.putInt(ledgers.size());
        for (LedgerRef ledger : ledgers) {
            out.putLong(ledger.id()).putLong(ledger.firstFrame());
        }
        return out.putInt(checksum(out.array(), out.position())).array();
    }

    private static byte[] location(Checkpoint checkpoint) {
        return checkpoint.location().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Deserializes a descriptor.
     *
     * @throws IllegalArgumentException if the data is corrupt
     * @throws LogException if the data is intact but has another version
     */
    static LogDescriptor decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            if (in.getInt() != MAGIC) {
                throw new IllegalArgumentException("invalid magic number");
            }
            int version = Byte.toUnsignedInt(in.get());
            if (in.getInt(bytes.length - 4) != checksum(bytes, bytes.length - 4)) {
                throw new IllegalArgumentException("checksum mismatch");
            }
            if (version != BASELINE_VERSION && version != VERSION) {
                throw version < BASELINE_VERSION
                        ? LogException.olderFormat("the log")
                        : LogException.newerFormat("log descriptor has unsupported format version " + version
                                + ", expected at most " + VERSION);
            }
            long epoch = in.getLong();
            UUID attempt = new UUID(in.getLong(), in.getLong());
            long truncation = in.getLong();
            List<Checkpoint> checkpoints = new ArrayList<>();
            for (int left = in.get(); left > 0; left--) {
                checkpoints.add(decodeCheckpoint(in));
            }
            int count = in.getInt();
            if (count < 0 || count > in.remaining() / LEDGER_BYTES) {
                throw new IllegalArgumentException("invalid ledger count " + count);
            }
            List<LedgerRef> ledgers = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                ledgers.add(new LedgerRef(in.getLong(), in.getLong()));
            }
            return new LogDescriptor(epoch, attempt, truncation, checkpoints, ledgers);
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("unexpected end of data", e);
        }
    }

    private static Checkpoint decodeCheckpoint(ByteBuffer in) {
        long frame = in.getLong();
        byte[] location = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(location);
        return new Checkpoint(new String(location, StandardCharsets.UTF_8), frame);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
