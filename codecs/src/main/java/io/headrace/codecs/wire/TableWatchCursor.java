/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watcher's progress in one table segment. This Headrace extension travels as the continuation token of
 * {@link TableRequest.ReadTableEntries} and of its reply. Tables with fixed-length keys have no other use for the token,
 * so a server without watches rejects the request and keeps the connection open.
 *
 * <p>The request's entry count is a limit in bytes instead: keys and values, plus 24 per entry. It also applies to the
 * first entry, so only the phase shows whether more entries follow.
 *
 * <p>Layout: {@code u8 'W' | u8 phase | i64 position | i64 length | i64 modifiedMillis}, big-endian.
 *
 * @param phase what the next request returns
 * @param position the table position of the first unread change, or {@link #NO_POSITION}
 * @param length the segment's length at the last reply
 * @param modifiedMillis the time at which the segment reached that length, in milliseconds since the Unix epoch; it
 *     distinguishes histories that have reached the same length
 */
public record TableWatchCursor(Phase phase, long position, long length, long modifiedMillis) {
    /** The position of a watcher that needs another snapshot before it can read changes. */
    public static final long NO_POSITION = -1;

    /** The approximate limit on the time for which a request waits for a change. */
    public static final long MAX_WAIT_MILLIS = 5_000;

    /** The highest size limit of a request in bytes, which any entry fits. */
    public static final int MAX_PAGE_BYTES = (1 << 20) + 24;

    /** Requests a snapshot. In a reply, it means that the requested changes are not available. */
    public static final TableWatchCursor START = new TableWatchCursor(Phase.START, NO_POSITION, 0, 0);

    /** Requests the position of the segment's end. */
    public static final TableWatchCursor LATEST = new TableWatchCursor(Phase.LATEST, NO_POSITION, 0, 0);

    private static final byte MARKER = 'W';
    private static final int BYTES = 2 + 3 * Long.BYTES;
    private static final List<Phase> PHASES_BY_CODE =
            List.of(Phase.START, Phase.SNAPSHOT, Phase.CHANGES, Phase.TAIL, Phase.LATEST);

    /** The steps of a watch. */
    public enum Phase {
        /** The first page of a snapshot. */
        START,
        /** A further page of a snapshot. The watcher moves the lower bound past the last key that it received. */
        SNAPSHOT,
        /** The current entries of changed keys. A removed key has {@link TableRequest.TableKey#NOT_EXISTS}. */
        CHANGES,
        /** Like {@link #CHANGES} for a watcher that has reached the end. The request waits for a change. */
        TAIL,
        /** No entries, only the position of the end. */
        LATEST
    }

    /** Returns whether the next request lists entries instead of changes. */
    public boolean isInSnapshot() {
        return phase == Phase.START || phase == Phase.SNAPSHOT;
    }

    /** Encodes the cursor in a heap buffer that needs no release. */
    public ByteBuf toToken() {
        return Unpooled.wrappedBuffer(new byte[BYTES])
                .clear()
                .writeByte(MARKER)
                .writeByte(PHASES_BY_CODE.indexOf(phase))
                .writeLong(position)
                .writeLong(length)
                .writeLong(modifiedMillis);
    }

    /** Decodes a continuation token without consuming it. Returns null if it is not a watch cursor. */
    public static @Nullable TableWatchCursor fromToken(ByteBuf token) {
        ByteBuf in = token.duplicate();
        if (in.readableBytes() != BYTES || in.readByte() != MARKER) {
            return null;
        }
        int code = in.readUnsignedByte();
        return code < PHASES_BY_CODE.size()
                ? new TableWatchCursor(PHASES_BY_CODE.get(code), in.readLong(), in.readLong(), in.readLong())
                : null;
    }
}
