/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.record.ChecksummedChunkStore;
import io.headrace.tiering.record.RawChunkStore;
import io.headrace.tiering.record.ReferenceStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Base class for backends with blocking I/O. For each public operation, a subclass implements a blocking method of the
 * same name, which runs on a worker with validated arguments and returns the result or throws. {@link #translateException}
 * translates {@link IOException}s.
 *
 * <p>When an operation's deadline expires, its worker is interrupted. Implementations should then return as soon as
 * possible.
 */
public abstract class BlockingChunkStorage implements ChunkStorage {
    private static final Logger LOG = LoggerFactory.getLogger(BlockingChunkStorage.class);
    private static final int MAX_PAGE_SIZE = 1_000;
    /** Maximum memory that a merge may use. Larger merges must proceed incrementally. */
    private static final int MAX_MERGE_BYTES = 16 << 20;

    /** The deadline allows for a chunk of the default rollover size. */
    private static final OperationWeight LABEL_SCAN_WEIGHT =
            new OperationWeight(ChunkLabel.MAX_BYTES_PER_CHUNK, 128 << 20);

    private final String storage;
    private final StorageOperationScheduler operations;
    private final ChecksummedChunkStore records;
    private final Set<OpenChunkHandle> handles = ConcurrentHashMap.newKeySet();

    /**
     * Creates a storage. Worker threads are started on demand.
     *
     * @param storage the storage name used in messages
     */
    protected BlockingChunkStorage(String storage, StorageOptions options) {
        this(storage, options, DeadlineTimer.create());
    }

    BlockingChunkStorage(String storage, StorageOptions options, DeadlineTimer timer) {
        this.storage = storage;
        this.records = new ChecksummedChunkStore(new RawStoreAdapter(), options.compression());
        this.operations = new StorageOperationScheduler(storage, options, timer);
    }

    /** Atomically and durably creates a chunk with the given contents. */
    protected abstract void put(ChunkName chunk, ByteBuf bytes) throws IOException;

    /** Creates an empty chunk. Backends that allow reads before sealing must sync its directory entry. */
    protected abstract OpenChunk create(ChunkName chunk) throws IOException;

    /** Fills the writable bytes of a buffer. */
    protected abstract void read(ChunkName chunk, long offset, ByteBuf into) throws IOException;

    /** See {@link RawChunkStore#readTail}. A backend overrides this if it needs only one request. */
    protected long readTail(ChunkName chunk, ByteBuf into) throws IOException {
        long size = length(chunk);
        int count = (int) Math.min(size, into.writableBytes());
        if (count > 0) {
            read(chunk, size - count, into.slice(into.writerIndex(), count).clear());
            into.writerIndex(into.writerIndex() + count);
        }
        return size;
    }

    /** Returns the chunk length. Fails with NOT_FOUND only if the chunk definitely does not exist. */
    protected abstract long length(ChunkName chunk) throws IOException;

    protected abstract long seal(ChunkName chunk) throws IOException;

    protected abstract void delete(ChunkName chunk) throws IOException;

    /**
     * Lists a page of chunks.
     *
     * @param prefix the escaped path segments
     */
    protected abstract ChunkPage list(List<String> prefix, @Nullable String from, int limit) throws IOException;

    /** Returns whether a scattering read into many small buffers is about as fast as a read into one buffer. */
    protected boolean supportsScatteringReads() {
        return false;
    }

    /** Returns the store for data that chunks refer to. */
    protected ReferenceStore references() {
        return ReferenceStore.NONE;
    }

    /** Returns blocking access to the records of checksummed chunks. */
    protected final ChecksummedChunkStore records() {
        return records;
    }

    /** Releases backend resources after the workers have stopped. */
    protected abstract void closeBackend();

    /** Translates a backend exception into a {@link StorageException}. */
    protected abstract StorageException translateException(String operation, IOException cause);

    @Override
    public final void identity(CallbackExecutor executor, Callback<String> identity) {
        submit("reading the identity of " + storage, executor, identity, () -> {
            try {
                return readMarker();
            } catch (StorageException e) {
                if (e.kind() != Kind.NOT_FOUND) {
                    throw e;
                }
            }
            createMarker();
            return readMarker();
        });
    }

    private String readMarker() throws IOException {
        int length = (int) Math.min(StorageMarker.MAX_BYTES, length(StorageMarker.CHUNK));
        if (length == 0) {
            return StorageMarker.parseIdentity(new byte[0], storage);
        }
        ByteBuf text = Unpooled.buffer(length, length);
        try {
            read(StorageMarker.CHUNK, 0, text);
            return StorageMarker.parseIdentity(ByteBufUtil.getBytes(text), storage);
        } finally {
            text.release();
        }
    }

    private void createMarker() throws IOException {
        try {
            put(StorageMarker.CHUNK, Unpooled.wrappedBuffer(StorageMarker.generate()));
        } catch (StorageException e) {
            // Another client may have created the marker concurrently.
            if (e.kind() != Kind.ALREADY_EXISTS) {
                throw e;
            }
        }
    }

    @Override
    public final void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        submit(
                "writing chunk " + chunk,
                OperationWeight.of(bytes.readableBytes()),
                executor,
                put,
                () -> {
                    ChunkName name = ChunkName.of(chunk);
                    if (name.hasChecksums()) {
                        records.put(name, bytes, labels);
                    } else {
                        put(name, bytes);
                    }
                    return Done.DONE;
                },
                done -> {},
                bytes::release);
    }

    @Override
    public final void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        submit(
                "creating chunk " + chunk,
                OperationWeight.NONE,
                executor,
                created,
                () -> {
                    ChunkName name = ChunkName.of(chunk);
                    OpenChunk open = name.hasChecksums() ? records.create(name) : create(name);
                    return new BlockingWriter(
                            this, chunk, new OpenChunkHandle(open, operations::execute, handles), executor);
                },
                ChunkWriter::close,
                () -> {});
    }

    @Override
    public final void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        int length = into.writableBytes();
        String operation = "reading " + length + " bytes at offset " + offset + " of chunk " + chunk;
        submit(
                operation,
                OperationWeight.of(length),
                executor,
                read,
                () -> {
                    if (offset < 0 || length < 1 || offset > Long.MAX_VALUE - length) {
                        throw badRequest(
                                operation + " failed: length must be positive and offset must not be negative");
                    }
                    ChunkName name = ChunkName.of(chunk);
                    if (name.hasChecksums()) {
                        records.read(name, offset, into);
                    } else {
                        read(name, offset, into);
                    }
                    return into.retain();
                },
                ByteBuf::release,
                into::release);
    }

    @Override
    public final void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        submit(
                "reading the labels of chunk " + chunk,
                LABEL_SCAN_WEIGHT,
                executor,
                labels,
                () -> records.readLabels(ChunkName.of(chunk)),
                found -> {},
                () -> {});
    }

    @Override
    public final void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        submit("reading the length of chunk " + chunk, executor, length, () -> length(ChunkName.of(chunk)));
    }

    @Override
    public final void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        submit("sealing chunk " + chunk, executor, sealed, () -> seal(ChunkName.of(chunk)));
    }

    @Override
    public final void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        submit("deleting chunk " + chunk, executor, deleted, () -> {
            delete(ChunkName.of(chunk));
            return Done.DONE;
        });
    }

    @Override
    public final void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        submit("listing chunks under " + prefix, executor, listed, () -> {
            if (limit < 1 || limit > MAX_PAGE_SIZE) {
                throw badRequest("page size must be between 1 and " + MAX_PAGE_SIZE + ", got " + limit);
            }
            return list(ChunkName.ofPrefix(prefix), from, limit);
        });
    }

    @Override
    public final void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        long total = sources.stream().mapToLong(ChunkSlice::length).sum();
        submit(
                "merging " + sources.size() + " chunks into " + target,
                new OperationWeight(Math.max(0, Math.min(total, MAX_MERGE_BYTES)), Math.max(0, total)),
                executor,
                merged,
                () -> {
                    merge(target, List.copyOf(sources), labels);
                    return total;
                },
                length -> {},
                () -> {});
    }

    private void merge(String target, List<ChunkSlice> sources, List<ChunkLabel> labels) throws IOException {
        ChunkName into = ChunkName.of(target);
        Set<ChunkSlice> seen = new HashSet<>();
        for (ChunkSlice source : sources) {
            ChunkName name = ChunkName.of(source.chunk());
            if (!seen.add(source)
                    || name.equals(into)
                    || source.offset() < 0
                    || !name.directory().equals(into.directory())
                    || source.length() < 0) {
                throw badRequest(
                        "cannot merge chunk " + source.chunk() + " into " + target
                                + ": slices must be distinct and of other chunks in the same directory, and offsets and lengths must not be negative");
            }
            if (!name.hasChecksums() || !into.hasChecksums()) {
                throw badRequest(
                        "cannot merge chunk " + source.chunk() + " into " + target + ": both must have checksums");
            }
        }
        if (sources.isEmpty()) {
            throw badRequest("merge into " + target + " requires at least one source chunk");
        }
        records.merge(into, sources, labels);
    }

    @Override
    public final void close() {
        operations.close();
        handles.forEach(OpenChunkHandle::closeNow);
        closeBackend();
    }

    private <T> void submit(
            String operation, CallbackExecutor executor, Callback<T> callback, StorageOperation.Work<T> work) {
        submit(operation, OperationWeight.NONE, executor, callback, work, value -> {}, () -> {});
    }

    final <T> void submit(
            String operation,
            OperationWeight weight,
            CallbackExecutor executor,
            Callback<T> callback,
            StorageOperation.Work<T> work,
            Consumer<? super T> discard,
            Runnable release) {
        StorageOperation.Work<T> translated = () -> {
            try {
                return work.run();
            } catch (IOException e) {
                throw translateException(operation, e);
            }
        };
        operations.submit(new StorageOperation<>(operation, weight, executor, callback, translated, discard, release));
    }

    /** A task for {@link #runInBackground}. */
    protected interface Task {
        void run() throws IOException;
    }

    /** Submits a best-effort background task, subject to the same limits as other operations. */
    protected final void runInBackground(String operation, Task task) {
        Callback<Done> logFailure =
                Callback.of(done -> {}, failure -> LOG.debug("Background task failed: {}", failure.getMessage()));
        submit(operation, Runnable::run, logFailure, () -> {
            task.run();
            return Done.DONE;
        });
    }

    private static StorageException badRequest(String message) {
        return new StorageException(Kind.BAD_REQUEST, message);
    }

    /** The subclass's operations, on which checksummed chunks are built. */
    private final class RawStoreAdapter implements RawChunkStore {
        @Override
        public StorageTraits traits() {
            return BlockingChunkStorage.this.traits();
        }

        @Override
        public ReferenceStore references() {
            return BlockingChunkStorage.this.references();
        }

        @Override
        public boolean supportsScatteringReads() {
            return BlockingChunkStorage.this.supportsScatteringReads();
        }

        @Override
        public void put(ChunkName chunk, ByteBuf bytes) throws IOException {
            BlockingChunkStorage.this.put(chunk, bytes);
        }

        @Override
        public OpenChunk create(ChunkName chunk) throws IOException {
            return BlockingChunkStorage.this.create(chunk);
        }

        @Override
        public void read(ChunkName chunk, long position, ByteBuf into) {
            try {
                BlockingChunkStorage.this.read(chunk, position, into);
            } catch (IOException e) {
                throw translateException("reading chunk " + chunk.name(), e);
            }
        }

        @Override
        public long readTail(ChunkName chunk, ByteBuf into) {
            try {
                return BlockingChunkStorage.this.readTail(chunk, into);
            } catch (IOException e) {
                throw translateException("reading chunk " + chunk.name(), e);
            }
        }

        @Override
        public long length(ChunkName chunk) throws IOException {
            return BlockingChunkStorage.this.length(chunk);
        }
    }
}
