/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkDamage;
import io.headrace.tiering.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * The chunk range that is read to obtain a target byte. If the read hits a damaged range, the window shrinks until it
 * either excludes that range or shows that the target byte is inside it.
 */
final class ReadWindow {
    private final Chunk chunk;
    private final int targetOffset;
    private int from;
    private int to;

    /** Logged chunk length when the read started. A failure does not apply to data appended later. */
    private final int length;

    private boolean failedBefore;

    ReadWindow(Chunk chunk, int targetOffset, int from, long to) {
        this.chunk = chunk;
        this.targetOffset = targetOffset;
        this.from = from;
        this.length = chunk.length();
        this.to = (int) Math.min(to, length);
    }

    int from() {
        return from;
    }

    int to() {
        return to;
    }

    /** Caps the end of the window at the given offset. */
    void limit(int end) {
        to = Math.min(to, end);
    }

    /** Shrinks the window to exclude a reported damaged range. Returns false if that range includes the target byte. */
    boolean shrink(StorageException failure) {
        int size = to - from;
        if (failure.corruptRangeStart() > targetOffset) {
            to = (int) Math.min(to, failure.corruptRangeStart());
        } else if (failure.corruptRangeStart() >= 0 && failure.corruptRangeEnd() <= targetOffset) {
            from = (int) Math.max(from, failure.corruptRangeEnd());
        } else if (failure.corruptRangeStart() < 0 && failure.kind() != StorageException.Kind.NOT_FOUND) {
            limit((targetOffset / BlockCache.BLOCK_BYTES + 1) * BlockCache.BLOCK_BYTES);
        }
        return to - from < size;
    }

    /**
     * Returns the damaged range on a repeated failure. Returns null on the first, since data can also be corrupted in
     * transit.
     */
    @Nullable
    ChunkDamage confirm(StorageException failure, String name) {
        if (!failedBefore) {
            failedBefore = true;
            return null;
        }
        if (failure.corruptRangeStart() >= 0) {
            return new ChunkDamage(
                    chunk.number(),
                    (int) failure.corruptRangeStart(),
                    (int) Math.min(length, failure.corruptRangeEnd()),
                    String.valueOf(failure.getMessage()));
        }
        return switch (failure.kind()) {
            case NOT_FOUND -> new ChunkDamage(chunk.number(), 0, length, "chunk " + name + " is missing");
            case INVALID_OFFSET -> new ChunkDamage(chunk.number(), from, length, "chunk " + name + " is truncated");
            default -> new ChunkDamage(chunk.number(), from, to, "chunk " + name + " is corrupt");
        };
    }
}
