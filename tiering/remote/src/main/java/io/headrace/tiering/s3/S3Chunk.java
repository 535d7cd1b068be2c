/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A chunk written as a multipart upload, in which each write adds parts. The object is not visible until it is sealed.
 */
final class S3Chunk implements OpenChunk {
    private final S3BucketClient requests;
    private final String key;
    private @Nullable S3MultipartUpload upload;

    /** Whether the previous write was below the minimum part size, which S3 allows only for the final part. */
    private boolean finalPartWritten;

    S3Chunk(S3BucketClient requests, String key) {
        this.requests = requests;
        this.key = key;
    }

    @Override
    public void append(long offset, ByteBuf bytes) throws IOException {
        if (finalPartWritten) {
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    "cannot append to " + key + " after a write of less than " + S3MultipartUpload.MIN_PART_BYTES
                            + " bytes; seal the chunk and use larger writes for the next one");
        }
        S3MultipartUpload current = upload == null ? new S3MultipartUpload(requests, key) : upload;
        upload = current;
        if (current.partCount() + S3MultipartUpload.partCountFor(bytes.readableBytes()) > S3MultipartUpload.MAX_PARTS) {
            throw new StorageException(
                    Kind.BAD_REQUEST, key + " has reached the S3 part limit; seal the chunk and write to another one");
        }
        current.add(bytes);
        finalPartWritten = bytes.readableBytes() < S3MultipartUpload.MIN_PART_BYTES;
    }

    @Override
    public void seal(long length) throws IOException {
        if (upload == null) {
            requests.put(key, Unpooled.EMPTY_BUFFER);
        } else {
            upload.complete();
        }
    }

    @Override
    public void close() {
        if (upload != null) {
            upload.close();
        }
    }
}
