/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.LogException;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and loads checkpoint files as chunks, keeping two copies of each. Methods block, bounded by the storage
 * timeouts. They throw a {@link LogException} of kind CORRUPT if a chunk is definitely corrupt or missing, LOCAL if a
 * local file cannot be read or written, and UNAVAILABLE otherwise.
 */
final class CheckpointChunks {
    /** Maximum number of bytes transferred and buffered at a time. */
    static final int PIECE_BYTES = 20 << 20;

    private static final CallbackExecutor AT_ONCE = Runnable::run;
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointChunks.class);

    private final ChunkStorage storage;

    CheckpointChunks(ChunkStorage storage) {
        this.storage = storage;
    }

    /** Supplies the bytes to be stored. */
    private interface Source {
        /** Reads {@code length} bytes at {@code offset}. */
        ByteBuf read(long offset, int length) throws IOException;
    }

    String identity() {
        return await("storage identity", callback -> storage.identity(AT_ONCE, callback));
    }

    /** Uploads a file to a new chunk. */
    StoredFile store(String chunk, Path file) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return store(fileName(file), chunk, channel.size(), (offset, length) -> read(channel, offset, length));
        } catch (IOException e) {
            throw new LogException(LogException.Kind.LOCAL, "failed to read " + file + ": " + e, e);
        }
    }

    static String fileName(Path file) {
        return String.valueOf(file.getFileName());
    }

    /** Uploads a buffer to a new chunk. The caller retains ownership of the buffer. */
    StoredFile store(String chunk, ByteBuf bytes) {
        int start = bytes.readerIndex();
        return store(
                "",
                chunk,
                bytes.readableBytes(),
                (offset, length) -> bytes.retainedSlice(start + (int) offset, length));
    }

    private StoredFile store(String name, String chunk, long length, Source source) {
        StoredFile file = storeOnce(name, chunk, length, source);
        if (!storeOnce(name, file.copy().chunk(), length, source).equals(file.copy())) {
            throw new LogException(LogException.Kind.LOCAL, "two reads of " + name + " returned different bytes");
        }
        return file;
    }

    /** Replaces a corrupt or missing copy of a file with the intact one. */
    void repair(StoredFile corrupt, StoredFile intact) {
        delete(corrupt.chunk());
        StoredFile written = storeOnce(
                corrupt.name(),
                corrupt.chunk(),
                intact.length(),
                (offset, length) -> length == 0 ? Unpooled.EMPTY_BUFFER : piece(intact.chunk(), offset, length));
        if (!written.equals(corrupt)) {
            throw damaged(intact.chunk(), "content changed during copy");
        }
    }

    /**
     * Reads one copy of a file and verifies its length and checksum.
     *
     * @param bytesRead called after each read
     */
    boolean isIntact(StoredFile file, LongConsumer bytesRead) {
        CRC32C crc = new CRC32C();
        try {
            if (!isThere(file)) {
                return false;
            }
            pieces(file.chunk(), file.length(), piece -> {
                update(crc, piece);
                bytesRead.accept(piece.readableBytes());
            });
        } catch (LogException e) {
            throwUnlessCorrupt(e);
            return false;
        }
        return (int) crc.getValue() == file.crc();
    }

    /** Reads a chunk with the given function, falling back to the second copy if the first is corrupt or missing. */
    static <T> T fromEitherCopy(String chunk, Function<String, T> read) {
        try {
            return read.apply(chunk);
        } catch (LogException first) {
            throwUnlessCorrupt(first);
            LOG.warn("Falling back to the second copy: {}", first.getMessage());
            try {
                return read.apply(chunk + StoredFile.COPY_SUFFIX);
            } catch (LogException second) {
                throwUnlessCorrupt(second);
                throw new LogException(
                        LogException.Kind.CORRUPT, first.getMessage() + "; the second copy is also unusable", second);
            }
        }
    }

    static void throwUnlessCorrupt(LogException e) {
        if (e.kind() != LogException.Kind.CORRUPT) {
            throw e;
        }
    }

    private StoredFile storeOnce(String name, String chunk, long length, Source source) {
        CRC32C crc = new CRC32C();
        try {
            if (length <= PIECE_BYTES) {
                ByteBuf all = source.read(0, (int) length);
                update(crc, all);
                await(chunk, (Callback<Done> callback) -> storage.put(chunk, all, AT_ONCE, callback));
            } else {
                write(chunk, length, source, crc);
            }
        } catch (IOException e) {
            throw new LogException(LogException.Kind.LOCAL, "failed to read " + name + ": " + e, e);
        }
        return new StoredFile(name, chunk, length, (int) crc.getValue());
    }

    private void write(String chunk, long length, Source source, CRC32C crc) throws IOException {
        ChunkWriter writer = await(chunk, callback -> storage.create(chunk, AT_ONCE, callback));
        try {
            for (long offset = 0; offset < length; offset += PIECE_BYTES) {
                long at = offset;
                ByteBuf piece = source.read(at, (int) Math.min(PIECE_BYTES, length - at));
                update(crc, piece);
                await(chunk, (Callback<Long> callback) -> writer.write(at, piece, callback));
            }
            await(chunk, writer::seal);
        } finally {
            writer.close();
        }
    }

    /** Returns whether the chunk exists and has the expected length. Does not verify its content. */
    boolean isThere(StoredFile file) {
        try {
            long length =
                    await(file.chunk(), (Callback<Long> callback) -> storage.length(file.chunk(), AT_ONCE, callback));
            return length == file.length();
        } catch (LogException e) {
            throwUnlessCorrupt(e);
            return false;
        }
    }

    /** Reads an entire chunk of unknown length into memory. The caller must release the buffer. */
    ByteBuf load(String chunk) {
        long length = await(chunk, (Callback<Long> callback) -> storage.length(chunk, AT_ONCE, callback));
        if (length > Integer.MAX_VALUE) {
            throw damaged(chunk, "invalid length " + length);
        }
        return load(chunk, length, null);
    }

    /** Reads a stored file into memory and verifies its checksum. The caller must release the buffer. */
    ByteBuf load(StoredFile file) {
        return fromEitherCopy(file.chunk(), chunk -> {
            CRC32C crc = new CRC32C();
            ByteBuf bytes = load(chunk, file.length(), crc);
            if ((int) crc.getValue() != file.crc()) {
                bytes.release();
                throw damaged(chunk, "checksum mismatch");
            }
            return bytes;
        });
    }

    private ByteBuf load(String chunk, long length, @Nullable CRC32C crc) {
        ByteBuf all = PooledByteBufAllocator.DEFAULT.buffer((int) length, (int) length);
        boolean complete = false;
        try {
            pieces(chunk, length, piece -> {
                if (crc != null) {
                    update(crc, piece);
                }
                all.writeBytes(piece);
            });
            complete = true;
            return all;

        } finally {
            if (!complete) {
                all.release();
            }
        }
    }

    /** Downloads a stored file to {@code target} and verifies its checksum. */
    void load(StoredFile file, Path target) {
        fromEitherCopy(file.chunk(), chunk -> download(chunk, file, target));
    }

    private Path download(String chunk, StoredFile file, Path target) {
        CRC32C crc = new CRC32C();
        try (FileChannel channel = FileChannel.open(
                target, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            pieces(chunk, file.length(), piece -> {
                update(crc, piece);
                while (piece.isReadable()) {
                    piece.readBytes(channel, piece.readableBytes());
                }
            });
        } catch (IOException e) {
            throw new LogException(LogException.Kind.LOCAL, "failed to write " + target + ": " + e, e);
        }
        if ((int) crc.getValue() != file.crc()) {
            throw damaged(chunk, "checksum mismatch");
        }
        return target;
    }

    private interface Sink<E extends Exception> {
        void take(ByteBuf piece) throws E;
    }

    private ByteBuf piece(String chunk, long offset, int length) {
        ByteBuf into = PooledByteBufAllocator.DEFAULT.directBuffer(length, length);
        return await(chunk, callback -> storage.read(chunk, offset, into, AT_ONCE, callback));
    }

    private <E extends Exception> void pieces(String chunk, long length, Sink<E> sink) throws E {
        for (long offset = 0; offset < length; offset += PIECE_BYTES) {
            ByteBuf piece = piece(chunk, offset, (int) Math.min(PIECE_BYTES, length - offset));
            try {
                sink.take(piece);
            } finally {
                piece.release();
            }
        }
    }

    void delete(String chunk) {
        await(chunk, (Callback<Done> callback) -> storage.delete(chunk, AT_ONCE, callback));
    }

    /** Returns the names of all chunks that start with {@code prefix}, which must end with a slash. */
    List<String> list(String prefix) {
        try {
            return new SyncChunkClient(storage)
                    .list(prefix).stream().map(prefix::concat).toList();
        } catch (StorageException e) {
            throw failure(prefix, e);
        }
    }

    static LogException damaged(String chunk, String what) {
        return new LogException(
                LogException.Kind.CORRUPT, "checkpoint file " + chunk + " is corrupt or missing: " + what);
    }

    /** Computes the CRC32C of a local file. */
    static int crc(Path file) throws IOException {
        CRC32C crc = new CRC32C();
        ByteBuffer piece = ByteBuffer.allocate(1 << 16);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            while (channel.read(piece) >= 0) {
                crc.update(piece.flip());
                piece.clear();
            }
        }
        return (int) crc.getValue();
    }

    /** Returns the {@link StoredFile} for a chunk with the given content. */
    static StoredFile describe(String chunk, ByteBuf bytes) {
        CRC32C crc = new CRC32C();
        update(crc, bytes);
        return new StoredFile("", chunk, bytes.readableBytes(), (int) crc.getValue());
    }

    private static void update(CRC32C crc, ByteBuf bytes) {
        for (ByteBuffer part : bytes.nioBuffers()) {
            crc.update(part);
        }
    }

    private static ByteBuf read(FileChannel channel, long offset, int length) throws IOException {
        ByteBuf piece = PooledByteBufAllocator.DEFAULT.directBuffer(length, length);
        boolean complete = false;
        try {
            while (piece.isWritable()) {
                if (piece.writeBytes(channel, offset + piece.writerIndex(), piece.writableBytes()) < 0) {
                    throw new IOException("unexpected end of file");
                }
            }
            complete = true;
            return piece;
        } finally {
            if (!complete) {
                piece.release();
            }
        }
    }

    private static <T> T await(String chunk, Consumer<Callback<T>> operation) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        operation.accept(Callback.of(answer::complete, answer::completeExceptionally));
        try {
            return answer.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LogException(LogException.Kind.UNAVAILABLE, "interrupted while accessing " + chunk, e);
        } catch (ExecutionException e) {
            throw failure(chunk, e.getCause());
        }
    }

    private static LogException failure(String chunk, @Nullable Throwable cause) {
        if (cause instanceof StorageException failure) {
            return switch (failure.kind()) {
                case NOT_FOUND, INVALID_OFFSET, CORRUPT -> damaged(chunk, String.valueOf(failure.getMessage()));
                default ->
                    new LogException(LogException.Kind.UNAVAILABLE, chunk + ": " + failure.getMessage(), failure);
            };
        }
        throw new IllegalStateException("request for " + chunk + " failed unexpectedly", cause);
    }
}
