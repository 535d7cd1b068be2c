/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.paginators.ListMultipartUploadsPublisher;

/** A blocking client for one bucket, used by worker threads. Thread-safe. */
final class S3BucketClient {
    /**
     * Object metadata key for the ID of the creation attempt. The SDK retries a request whose response was lost, and
     * this ID lets the attempt recognize its own object.
     */
    static final String ATTEMPT = "attempt";

    /** Cannot collide with a chunk, because escaped chunk names never start with a dot. */
    private static final String PROBE = ".create-once";

    private final S3AsyncClient client;
    private final S3Location location;

    /** Whether support for conditional writes has been verified. */
    private volatile boolean probed;

    S3BucketClient(S3AsyncClient client, S3Location location) {
        this.client = client;
        this.location = location;
    }

    S3AsyncClient client() {
        return client;
    }

    S3Location location() {
        return location;
    }

    /**
     * Waits for a response. An interrupt cancels the request and is not restored, so that the worker can still wait for
     * cleanup requests.
     */
    <T> T await(CompletableFuture<T> response) throws IOException {
        try {
            return response.get();
        } catch (InterruptedException e) {
            response.cancel(true);
            throw new InterruptedIOException("interrupted while waiting for an S3 response");
        } catch (ExecutionException e) {
            throw new S3RequestException(e.getCause() == null ? e : e.getCause());
        }
    }

    /** Returns the object's metadata, or null if the server reports that the object does not exist. */
    @Nullable
    HeadObjectResponse head(String key) throws IOException {
        try {
            return await(client.headObject(
                    request -> request.bucket(location.bucket()).key(key)));
        } catch (S3RequestException e) {
            if (e.status() != S3RequestException.NOT_FOUND) {
                throw e;
            }
            verifyBucket();
            return null;
        }
    }

    /**
     * Fails if the bucket does not exist. HEAD returns the same status for a missing bucket as for a missing object,
     * but only the latter is NOT_FOUND.
     */
    void verifyBucket() throws IOException {
        try {
            await(client.headBucket(request -> request.bucket(location.bucket())));
        } catch (S3RequestException e) {
            if (e.status() == S3RequestException.NOT_FOUND) {
                throw S3Errors.bucketNotFound("looking up a chunk", location, e);
            }
            throw e;
        }
    }

    /** Creates an object with a single request. */
    void put(String key, ByteBuf bytes) throws IOException {
        String attempt = UUID.randomUUID().toString();
        try (ByteBufBody body = new ByteBufBody(bytes, bytes.readerIndex(), bytes.readableBytes())) {
            createIfAbsent(
                    key,
                    attempt,
                    () -> client.putObject(
                            request -> request.bucket(location.bucket())
                                    .key(key)
                                    .contentLength((long) bytes.readableBytes())
                                    .metadata(Map.of(ATTEMPT, attempt))
                                    .ifNoneMatch("*"),
                            body));
        }
    }

    /**
     * Sends a request that creates an object only if it does not exist.
     *
     * @throws StorageException ALREADY_EXISTS if the object exists and was not created by this attempt
     */
    void createIfAbsent(String key, String attempt, Supplier<CompletableFuture<?>> request) throws IOException {
        try {
            await(request.get());
        } catch (S3RequestException e) {
            if (!e.isConditionFailed() && e.status() != S3RequestException.NOT_FOUND) {
                throw e;
            }
            HeadObjectResponse existing = head(key);
            if (existing == null) {
                throw e;
            }
            if (!attempt.equals(existing.metadata().get(ATTEMPT))) {
                throw new StorageException(
                        Kind.ALREADY_EXISTS, "object " + key + " already exists; use a different name", e);
            }
        }
    }

    /**
     * Verifies that the server supports conditional writes. Must be called before creating an object, because a server
     * without support silently ignores the condition.
     */
    void verifyConditionalWrites() throws IOException {
        String key = location.key(PROBE);
        for (int attempt = 1; attempt <= 2 && !probed; attempt++) {
            try {
                put(key, Unpooled.EMPTY_BUFFER);
            } catch (StorageException e) {
                if (e.kind() != Kind.ALREADY_EXISTS) {
                    throw e;
                }
                probed = true;
            }
        }
        if (!probed) {
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    location + " ignores If-None-Match and overwrites existing objects; use a server that supports"
                            + " conditional writes");
        }
    }

    void abort(String key, String uploadId) throws IOException {
        try {
            await(client.abortMultipartUpload(
                    request -> request.bucket(location.bucket()).key(key).uploadId(uploadId)));
        } catch (S3RequestException e) {
            if (e.status() != S3RequestException.NOT_FOUND) {
                throw e;
            }
        }
    }

    /** Aborts all incomplete multipart uploads for a key. */
    void abortAll(String key) throws IOException {
        ListMultipartUploadsPublisher pages = client.listMultipartUploadsPaginator(
                request -> request.bucket(location.bucket()).prefix(key));
        Set<String> uploads = ConcurrentHashMap.newKeySet();
        await(pages.uploads().subscribe((MultipartUpload upload) -> {
            if (upload.key().equals(key)) {
                uploads.add(upload.uploadId());
            }
        }));
        for (String upload : uploads) {
            abort(key, upload);
        }
    }
}
