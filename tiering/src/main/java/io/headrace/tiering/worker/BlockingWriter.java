/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A writer backed by an {@link OpenChunk}. Its fields are confined to the caller's executor; only workers access the
 * chunk.
 */
final class BlockingWriter implements ChunkWriter {
    private final BlockingChunkStorage storage;
    private final String chunk;
    private final OpenChunkHandle handle;
    private final CallbackExecutor executor;

    private long length;
    private boolean busy;

    /** The error reported for all further calls, or null while the writer is usable. */
    private @Nullable StorageException terminalFailure;

    BlockingWriter(BlockingChunkStorage storage, String chunk, OpenChunkHandle handle, CallbackExecutor executor) {
        this.storage = storage;
        this.chunk = chunk;
        this.handle = handle;
        this.executor = executor;
    }

    @Override
    public String chunk() {
        return chunk;
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public void write(long offset, ByteBuf bytes, Callback<Long> written) {
        submitWrite(offset, bytes, open -> open.append(offset, bytes), written);
    }

    @Override
    public void write(long offset, ByteBuf bytes, LogRanges origin, List<ChunkLabel> labels, Callback<Long> written) {
        submitWrite(offset, bytes, open -> open.append(offset, bytes, origin, labels), written);
    }

    private void submitWrite(long offset, ByteBuf bytes, OpenChunkHandle.ChunkAction append, Callback<Long> written) {
        int count = bytes.readableBytes();
        String operation = "writing " + count + " bytes at offset " + offset + " to chunk " + chunk;
        StorageException rejection = checkState(operation);
        if (rejection == null && offset != length) {
            rejection = new StorageException(
                    Kind.INVALID_OFFSET, operation + " failed: offset must equal the chunk length " + length);
        }
        if (rejection == null && count == 0) {
            rejection = new StorageException(Kind.BAD_REQUEST, operation + " failed: buffer must not be empty");
        }
        if (rejection != null) {
            bytes.release();
            fail(written, rejection);
            return;
        }
        busy = true;
        long end = offset + count;
        storage.submit(
                operation,
                OperationWeight.of(count),
                executor,
                Callback.of(
                        done -> {
                            busy = false;
                            length = end;
                            written.done(end);
                        },
                        failure -> {
                            busy = false;
                            if (failure.kind() != Kind.BAD_REQUEST) {
                                terminate(failure);
                            }
                            written.failed(failure);
                        }),
                () -> {
                    handle.use(append);
                    return end;
                },
                lateResult -> handle.retire(),
                bytes::release);
    }

    @Override
    public void seal(Callback<Long> sealed) {
        String operation = "sealing chunk " + chunk;
        StorageException rejection = checkState(operation);
        if (rejection != null) {
            fail(sealed, rejection);
            return;
        }
        busy = true;
        long end = length;
        storage.submit(
                operation,
                OperationWeight.NONE,
                executor,
                Callback.of(
                        done -> {
                            busy = false;
                            terminate(new StorageException(
                                    Kind.BAD_REQUEST, "chunk " + chunk + " is sealed; write to another one"));
                            sealed.done(end);
                        },
                        failure -> {
                            busy = false;
                            terminate(failure);
                            sealed.failed(failure);
                        }),
                () -> {
                    handle.use(open -> open.seal(end));
                    return end;
                },
                lateResult -> handle.retire(),
                () -> {});
    }

    @Override
    public void close() {
        terminate(new StorageException(
                Kind.BAD_REQUEST, "writer for chunk " + chunk + " is closed; write to another chunk"));
    }

    private void terminate(StorageException failure) {
        if (terminalFailure == null) {
            terminalFailure = failure;
            handle.retire();
        }
    }

    private @Nullable StorageException checkState(String operation) {
        if (busy) {
            return new StorageException(
                    Kind.BAD_REQUEST, operation + " was rejected: the previous call is still in progress");
        }
        if (terminalFailure == null) {
            return null;
        }
        return terminalFailure.kind() == Kind.BAD_REQUEST
                ? terminalFailure
                : new StorageException(
                        terminalFailure.kind(),
                        operation + " was not attempted because of an earlier failure (" + terminalFailure.getMessage()
                                + "); write the remaining data to another chunk",
                        terminalFailure);
    }

    private <T> void fail(Callback<T> callback, StorageException failure) {
        executor.execute(() -> callback.failed(failure));
    }
}
