/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;

/** A multipart upload. The object becomes visible on completion. Used by one worker at a time. */
final class S3MultipartUpload {
    static final int MAX_PARTS = 10_000;
    static final int MIN_PART_BYTES = 5 << 20;
    private static final int PART_BYTES = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(S3MultipartUpload.class);

    private final S3BucketClient requests;
    private final S3AsyncClient client;
    private final String bucket;
    private final String key;
    private final String attempt = UUID.randomUUID().toString();
    private final String id;
    private final List<CompletedPart> parts = new ArrayList<>();
    private boolean completed;

    /** Starts an upload. */
    S3MultipartUpload(S3BucketClient requests, String key) throws IOException {
        this.requests = requests;
        this.client = requests.client();
        this.bucket = requests.location().bucket();
        this.key = key;
        this.id = requests.await(client.createMultipartUpload(
                        request -> request.bucket(bucket).key(key).metadata(Map.of(S3BucketClient.ATTEMPT, attempt))))
                .uploadId();
    }

    int partCount() {
        return parts.size();
    }

    /** Returns the number of parts used to upload the given number of bytes. */
    static int partCountFor(int bytes) {
        return Math.max(1, bytes / PART_BYTES);
    }

    /** Uploads bytes as one or more concurrent parts. The parts are durable when this method returns. */
    void add(ByteBuf bytes) throws IOException {
        int count = partCountFor(bytes.readableBytes());
        int remaining = bytes.readableBytes();
        int index = bytes.readerIndex();
        List<ByteBufBody> bodies = new ArrayList<>();
        List<CompletableFuture<UploadPartResponse>> responses = new ArrayList<>();
        try {
            for (int part = 0; part < count; part++) {
                int length = remaining / (count - part);
                ByteBufBody body = new ByteBufBody(bytes, index, length);
                bodies.add(body);
                responses.add(upload(parts.size() + 1 + part, body));
                index += length;
                remaining -= length;
            }
            List<CompletedPart> done = new ArrayList<>();
            for (CompletableFuture<UploadPartResponse> response : responses) {
                done.add(completedPart(
                        parts.size() + 1 + done.size(), requests.await(response).eTag()));
            }
            parts.addAll(done);
        } finally {
            responses.forEach(response -> response.cancel(true));
            bodies.forEach(ByteBufBody::close);
        }
    }

    private CompletableFuture<UploadPartResponse> upload(int number, ByteBufBody body) {
        return client.uploadPart(
                request -> request.bucket(bucket)
                        .key(key)
                        .uploadId(id)
                        .partNumber(number)
                        .contentLength(body.contentLength().orElseThrow()),
                body);
    }

    /**
     * Describes an uploaded part, omitting the checksum that the SDK sent and S3 already verified. With a checksum, AWS
     * reports the part as missing unless the upload was created with a checksum algorithm (aws/aws-sdk-java-v2#6518).
     */
    private static CompletedPart completedPart(int number, String eTag) {
        return CompletedPart.builder().partNumber(number).eTag(eTag).build();
    }

    /** Completes the upload and creates the object. Fails if the object already exists. */
    void complete() throws IOException {
        requests.createIfAbsent(
                key,
                attempt,
                () -> client.completeMultipartUpload(request -> request.bucket(bucket)
                        .key(key)
                        .uploadId(id)
                        .ifNoneMatch("*")
                        .multipartUpload(upload -> upload.parts(parts))));
        completed = true;
    }

    /** Aborts the upload unless it was completed, to free the space used by its parts. */
    void close() {
        if (completed) {
            return;
        }
        try {
            requests.abort(key, id);
        } catch (IOException e) {
            LOG.info(
                    "Failed to abort the incomplete upload of {}; its parts use space until they are" + " deleted",
                    key,
                    e);
        }
    }
}
