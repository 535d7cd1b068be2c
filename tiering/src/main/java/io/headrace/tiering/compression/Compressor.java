/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.compression;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the data of one writer where that is worthwhile. Not thread-safe.
 *
 * <p>An attempt on incompressible data costs almost as much as a successful one. After a failed attempt, the compressor
 * therefore skips {@value #BACKOFF_FACTOR} times as many bytes.
 */
public final class Compressor {
    /** Smaller inputs shrink little and cost several times as much CPU time per byte. */
    static final int MIN_BYTES = 1 << 10;

    static final int BACKOFF_FACTOR = 32;

    private final CompressionPolicy policy;
    private long bytesToSkip;

    public Compressor(CompressionPolicy policy) {
        this.policy = policy;
    }

    /**
     * Compresses the readable bytes if that saves at least an eighth. The caller keeps ownership of the data.
     *
     * @return a new {@link CompressedBody}, or null if the data should be stored as it is
     */
    public @Nullable ByteBuf compress(ByteBuf data) {
        int length = data.readableBytes();
        ByteBuf body = null;
        if (bytesToSkip > 0) {
            bytesToSkip -= length;
        } else if (length >= MIN_BYTES && policy.permits(length)) {
            body = CompressedBody.encode(data, length - length / 8);
            bytesToSkip = body == null ? (long) BACKOFF_FACTOR * length : 0;
        }
        policy.record(length, body == null ? length : body.readableBytes());
        return body;
    }
}
