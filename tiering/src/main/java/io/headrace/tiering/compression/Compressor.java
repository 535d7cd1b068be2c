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
    private static final int SAMPLE_BYTES = 32 << 10;

    private final CompressionPolicy policy;
    private long bytesToSkip;
    private long bytesToNextSample;

    /** The bytes that the policy has already permitted, so that it cannot revoke the choice made for a write. */
    private int permittedBytes;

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
        } else if (length >= MIN_BYTES && (length <= permittedBytes || policy.permits(length))) {
            body = CompressedBody.encode(data, length - length / 8);
            bytesToSkip = body == null ? (long) BACKOFF_FACTOR * length : 0;
        }
        permittedBytes = Math.max(0, permittedBytes - length);
        policy.record(length, body == null ? length : body.readableBytes());
        return body;
    }

    /**
     * Returns whether the start of the data shrinks by half and the policy permits compressing all of it. If so, the caller
     * passes the data to {@link #compress} next, in any number of parts.
     */
    public boolean expectsToHalve(ByteBuf data) {
        int length = data.readableBytes();
        if (bytesToNextSample > 0) {
            bytesToNextSample -= length;
            return false;
        }
        if (length < SAMPLE_BYTES || !policy.permits(SAMPLE_BYTES)) {
            return false;
        }
        ByteBuf sample = CompressedBody.encode(data.slice(data.readerIndex(), SAMPLE_BYTES), SAMPLE_BYTES / 2);
        if (sample == null) {
            bytesToNextSample = (long) BACKOFF_FACTOR * SAMPLE_BYTES - length;
            return false;
        }
        sample.release();
        bytesToSkip = 0;
        permittedBytes = policy.permits(length) ? length : 0;
        return permittedBytes > 0;
    }
}
