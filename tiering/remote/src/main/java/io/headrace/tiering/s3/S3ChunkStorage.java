/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.worker.BlockingChunkStorage;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Stores chunks as objects in a bucket. An object is created by a single conditional request and is never overwritten.
 * Parts uploaded by a crashed writer are invisible, but use space until the chunk is deleted or the bucket's lifecycle
 * rule aborts the upload.
 */
final class S3ChunkStorage extends BlockingChunkStorage {
    private static final Logger LOG = LoggerFactory.getLogger(S3ChunkStorage.class);
    private static final StorageTraits TRAITS =
            new StorageTraits(false, 256, S3MultipartUpload.MIN_PART_BYTES, true, false, true);

    /** Objects up to this size are uploaded with a single request. */
    private static final int MAX_SINGLE_PUT_BYTES = 32 << 20;

    private static final int MAX_KEYS = 1_000;
    private static final int MAX_RECENT_KEYS = 4_096;

    private final S3Connection connection;
    private final S3AsyncClient client;
    private final S3Location location;
    private final S3BucketClient requests;

    /** The latest objects that were put, oldest first. Deleting these needs no lookup. Guarded by itself. */
    private final Set<String> recentKeys = new LinkedHashSet<>();

    private S3ChunkStorage(S3Connection connection, S3Location location, StorageOptions options) {
        super(location.toString(), options);
        this.connection = connection;
        this.client = connection.client();
        this.location = location;
        this.requests = new S3BucketClient(client, location);
    }

    /**
     * Opens a bucket without sending a request. Credentials come from the AWS SDK's default provider chain: system
     * properties, environment variables, profile files or the instance role.
     *
     * @throws StorageException BAD_REQUEST if a client cannot be created for the location
     */
    public static S3ChunkStorage open(S3Location location, StorageOptions options) {
        return new S3ChunkStorage(S3Connection.open(location, options), location, options);
    }

    @Override
    public StorageTraits traits() {
        return TRAITS;
    }

    @Override
    protected void put(ChunkName chunk, ByteBuf bytes) throws IOException {
        requests.verifyConditionalWrites();
        if (bytes.readableBytes() <= MAX_SINGLE_PUT_BYTES) {
            requests.put(key(chunk), bytes);
            addRecent(key(chunk));
            return;
        }
        S3MultipartUpload upload = new S3MultipartUpload(requests, key(chunk));
        try {
            upload.add(bytes);
            upload.complete();
        } finally {
            upload.close();
        }
    }

    @Override
    protected OpenChunk create(ChunkName chunk) throws IOException {
        requests.verifyConditionalWrites();
        if (requests.head(key(chunk)) != null) {
            throw alreadyExists(chunk);
        }
        return new S3Chunk(requests, key(chunk));
    }

    @Override
    protected void read(ChunkName chunk, long offset, ByteBuf into) throws IOException {
        long end = offset + into.writableBytes();
        long size = get(chunk, offset + "-" + (end - 1), into);
        if (into.isWritable()) {
            throw invalidOffset(chunk, "ends before offset " + (size == 0 ? offset : end));
        }
    }

    @Override
    protected long readTail(ChunkName chunk, ByteBuf into) throws IOException {
        return get(chunk, "-" + into.writableBytes(), into);
    }

    /**
     * Reads the existing part of a byte range (RFC 9110, section 14.1.2).
     *
     * @return the size of the object, or 0 if it has no byte in the range
     */
    private long get(ChunkName chunk, String range, ByteBuf into) throws IOException {
        try (ByteBufSink sink = new ByteBufSink(into)) {
            GetObjectResponse response = requests.await(client.getObject(
                    request -> request.bucket(location.bucket()).key(key(chunk)).range("bytes=" + range), sink));
            String returned = response.contentRange();
            return returned == null
                    ? response.contentLength()
                    : Long.parseLong(returned.substring(returned.indexOf('/') + 1));
        } catch (S3RequestException e) {
            if (e.status() == S3RequestException.RANGE_NOT_SATISFIABLE) {
                return 0;
            }
            if (e.status() == S3RequestException.NOT_FOUND && !e.code().equals("NoSuchBucket")) {
                requests.verifyBucket();
                throw notFound(chunk);
            }
            throw e;
        }
    }

    @Override
    protected long length(ChunkName chunk) throws IOException {
        HeadObjectResponse object = requests.head(key(chunk));
        if (object == null) {
            throw notFound(chunk);
        }
        return object.contentLength();
    }

    /** Only returns the length, because an existing object is always sealed. */
    @Override
    protected long seal(ChunkName chunk) throws IOException {
        return length(chunk);
    }

    @Override
    protected void delete(ChunkName chunk) throws IOException {
        String key = key(chunk);
        if (removeRecent(key) || requests.head(key) != null) {
            requests.await(client.deleteObject(
                    request -> request.bucket(location.bucket()).key(key)));
            return;
        }
        try {
            requests.abortAll(key);
        } catch (S3RequestException e) {
            // The object does not exist and incomplete uploads are invisible, so aborting them is optional.
            if (e.status() != S3RequestException.NOT_IMPLEMENTED && e.status() != S3RequestException.FORBIDDEN) {
                throw e;
            }
            LOG.debug("Aborting incomplete uploads is not permitted or not supported by {}", location, e);
        }
    }

    @Override
    protected ChunkPage list(List<String> prefix, @Nullable String from, int limit) throws IOException {
        String keyPrefix = location.key(prefix.isEmpty() ? "" : String.join("/", prefix) + "/");
        String after = from == null ? null : key(ChunkName.of(from));
        List<ChunkInfo> found = new ArrayList<>();
        boolean more = true;
        while (more && found.size() <= limit) {
            ListObjectsV2Response page = listObjects(keyPrefix, after, Math.min(limit + 1, MAX_KEYS));
            for (S3Object object : page.contents()) {
                addIfChunk(found, object);
                after = object.key();
            }
            more = Boolean.TRUE.equals(page.isTruncated());
        }
        if (found.size() <= limit) {
            return new ChunkPage(found, null);
        }
        return new ChunkPage(found.subList(0, limit), found.get(limit - 1).chunk());
    }

    private ListObjectsV2Response listObjects(String prefix, @Nullable String after, int limit) throws IOException {
        return requests.await(client.listObjectsV2(request -> request.bucket(location.bucket())
                .prefix(prefix)
                .startAfter(after)
                .maxKeys(limit)));
    }

    /** Adds an object if it is a chunk. */
    private void addIfChunk(List<ChunkInfo> found, S3Object object) {
        String path = location.path(object.key());
        if (path == null) {
            return;
        }
        List<String> segments = new ArrayList<>();
        for (String escaped : path.split("/", -1)) {
            String segment = ChunkName.unescape(escaped);
            if (segment.isEmpty()) {
                return;
            }
            segments.add(segment);
        }
        found.add(new ChunkInfo(String.join("/", segments), object.size()));
    }

    @Override
    protected void closeBackend() {
        connection.close();
    }

    @Override
    protected StorageException translateException(String operation, IOException cause) {
        return S3Errors.translate(operation, cause, location);
    }

    private void addRecent(String key) {
        synchronized (recentKeys) {
            recentKeys.add(key);
            if (recentKeys.size() > MAX_RECENT_KEYS) {
                recentKeys.remove(recentKeys.iterator().next());
            }
        }
    }

    private boolean removeRecent(String key) {
        synchronized (recentKeys) {
            return recentKeys.remove(key);
        }
    }

    private String key(ChunkName chunk) {
        return location.key(chunk.path());
    }

    private StorageException alreadyExists(ChunkName chunk) {
        return new StorageException(
                Kind.ALREADY_EXISTS, "chunk " + chunk.name() + " already exists; use a different name");
    }

    private StorageException notFound(ChunkName chunk) {
        return new StorageException(
                Kind.NOT_FOUND,
                "chunk " + chunk.name() + " does not exist in " + location
                        + "; check whether it was deleted externally");
    }

    private static StorageException invalidOffset(ChunkName chunk, String detail) {
        return new StorageException(Kind.INVALID_OFFSET, "chunk " + chunk.name() + " " + detail);
    }
}
